package consensus

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/datadir"
	"github.com/edri-io/edri/consensus/internal/health"
	"github.com/edri-io/edri/consensus/internal/shared"
	"github.com/edri-io/edri/consensus/raftlog"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/store"
)

// Inspection describes the contents of a data directory, and any damage in it. Inspect returns it.
type Inspection struct {
	ServerID   string    // empty if no node has started in the directory yet
	Generation string    // the subdirectory with the current state and journal, such as data-000001
	Meta       core.Meta // the state's metadata, as last written to the disk
	Members    []InspectedMember
	Rows       map[string]int // number of rows in each table of the state
	Segments   []InspectedSegment
	RaftLog    raftlog.Report
	Damage     []FileDamage
}

// InspectedMember describes one node of the cluster, as the stored Raft configuration lists it.
type InspectedMember struct {
	ServerID    string
	RaftAddress string // the last address recorded in this state; may be outdated
	Voter       bool
}

// InspectedSegment is a file of the journal. If Err is not nil, the file is damaged and SegmentInfo is not valid.
type InspectedSegment struct {
	log.SegmentInfo
	File string // relative to the data directory
	// Outside is true if the file is a leftover. Its events are either older than the oldest event that the state
	// keeps, or newer than the state's last event. The node deletes the file at its next start. If anything is damaged,
	// no file counts as a leftover, because the journal may be all that remains of the events.
	Outside bool
	Err     error
}

// FileDamage names a damaged file, relative to the data directory.
type FileDamage struct {
	File string
	Err  error
}

// Inspect reads and checks the whole data directory, without changing anything. It returns store.ErrLocked if a node is
// running there. Damaged files are listed in Inspection.Damage, and do not cause an error. A file of a newer format
// is store.ErrFormat, because this version cannot judge it.
func Inspect(ctx context.Context, dir string) (_ *Inspection, err error) {
	lock, err := store.LockDirForReading(dir)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, lock.Unlock()) }()
	if err := refuseHalfRestored(dir); err != nil {
		return nil, err
	}
	i := &inspector{dir: dir, Inspection: &Inspection{Rows: map[string]int{}}, addresses: map[string]string{}}
	for _, step := range []func(context.Context) error{i.identity, i.generation, i.state, i.notes, i.journal, i.raftLog} {
		if err := step(ctx); err != nil {
			return nil, fmt.Errorf("inspect %s: %w", dir, err)
		}
	}
	for n, s := range i.Segments {
		i.Segments[n].Outside = len(i.Damage) == 0 && i.outsideMark(s.SegmentInfo)
	}
	return i.Inspection, nil
}

type inspector struct {
	*Inspection
	dir       string
	id        datadir.Identity
	addresses map[string]string // Raft addresses by server id
}

// note adds the error to i.Damage if the error means that the file is corrupt. It returns any other error.
func (i *inspector) note(path string, err error) error {
	if errors.Is(err, store.ErrCorrupt) {
		i.Damage = append(i.Damage, FileDamage{i.relative(path), err})
		return nil
	}
	return err
}

func (i *inspector) relative(path string) string {
	if name, err := filepath.Rel(i.dir, path); err == nil {
		return name
	}
	return path
}

func (i *inspector) identity(context.Context) error {
	id, err := datadir.ReadIdentity(i.dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	i.id = id
	if err == nil {
		i.ServerID = string(id.ServerID())
	}
	return i.note(filepath.Join(i.dir, datadir.IdentityFile), err)
}

func (i *inspector) generation(context.Context) error {
	gens := datadir.Directory{Dir: i.dir}
	path, err := gens.Named()
	if err != nil {
		return i.note(gens.CurrentPath(), err)
	}
	if path == "" {
		if i.ServerID == "" && len(i.Damage) == 0 {
			return errors.New("not a data directory: it has neither node.json nor CURRENT")
		}
		return nil
	}
	i.Generation = filepath.Base(path)
	// Report a DAMAGED marker file even if the data is intact, because the node never opens a marked directory again.
	// The data may be intact if the corruption was only in memory.
	why, err := gens.Marked(path)
	if err != nil || why == "" {
		return err
	}
	return i.note(filepath.Join(path, datadir.MarkFile), fmt.Errorf("%w: the node has marked this generation: %s", store.ErrCorrupt, why))
}

// notes reads the small metadata files of the data directory, and checks them against the state.
func (i *inspector) notes(context.Context) error {
	for _, file := range []struct {
		name string
		into any
	}{{rosterFile, &[]string{}}, {health.DisagreementFile, &map[raft.ServerID]health.VoteRow{}}} {
		path := filepath.Join(i.dir, file.name)
		_, err := datadir.ReadNote(path, file.into)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err := i.note(path, err); err != nil {
			return err
		}
	}
	if i.Meta.Index == 0 {
		return nil
	}
	var servers []raft.ServerID
	for id := range i.addresses {
		servers = append(servers, raft.ServerID(id))
	}
	for _, m := range i.Members {
		servers = append(servers, raft.ServerID(m.ServerID))
	}
	if i.ServerID != "" {
		_, err := i.id.Confirm(i.dir, servers)
		if err := i.note(filepath.Join(i.dir, datadir.IdentityFile), err); err != nil {
			return err
		}
	}
	generation := filepath.Join(i.dir, i.Generation)
	_, err := datadir.CheckOrigin(generation, i.Meta.Index, i.Meta.Term)
	return i.note(filepath.Join(generation, datadir.OriginFile), err)
}

// state reads and checks every row of the state file.
func (i *inspector) state(ctx context.Context) error {
	path := filepath.Join(i.dir, i.Generation, core.StateFile)
	if i.Generation == "" {
		return nil
	}
	err := withFile(path, func(r io.ReaderAt, size int64) error { return store.CheckStateIn(ctx, r, size, path, i.row) })
	if errors.Is(err, fs.ErrNotExist) {
		err = fmt.Errorf("%w: it is missing", store.ErrCorrupt)
	}
	for n := range i.Members {
		i.Members[n].RaftAddress = i.addresses[i.Members[n].ServerID]
	}
	return i.note(path, err)
}

func (i *inspector) row(table string, key, value []byte) error {
	i.Rows[table]++
	row, err := core.DecodeRow(table, key, value)
	if err != nil {
		return err
	}
	switch row := row.(type) {
	case core.Member:
		i.addresses[row.ServerID] = row.RaftAddress
	case core.Meta:
		i.Meta = row
	case core.Configuration:
		i.Members, err = decodeServers(row)
	}
	return err
}

// decodeServers returns the members of an encoded Raft configuration.
func decodeServers(b []byte) (members []InspectedMember, _ error) {
	servers, err := shared.DecodeConfiguration(b)
	if err != nil {
		return nil, err
	}
	for _, s := range servers {
		members = append(members, InspectedMember{ServerID: string(s.ID), Voter: s.Suffrage == raft.Voter})
	}
	return members, nil
}

// journal reads and checks every file (segment) of the journal.
func (i *inspector) journal(ctx context.Context) error {
	if i.Generation == "" {
		return nil
	}
	dir := filepath.Join(i.dir, i.Generation, core.JournalDir)
	paths, err := filepath.Glob(filepath.Join(dir, "*.seg"))
	if err != nil {
		return fmt.Errorf("list segments: %w", err)
	}
	for _, path := range paths {
		s := InspectedSegment{File: i.relative(path)}
		err := withFile(path, func(r io.ReaderAt, size int64) (err error) {
			s.SegmentInfo, err = log.CheckSegment(ctx, r, size, path)
			return err
		})
		noted := len(i.Damage)
		if err := i.note(path, err); err != nil {
			return err
		}
		if len(i.Damage) > noted {
			s.Err = i.Damage[noted].Err
		}
		i.Segments = append(i.Segments, s)
	}
	return i.complete(dir)
}

// outsideMark reports whether the segment lies before or after the part of the journal that the state refers to.
func (i *inspector) outsideMark(s log.SegmentInfo) bool {
	mark := i.Meta.Mark
	return s.First > mark.Segment || s.Last < mark.First && s.First != mark.Segment
}

// complete checks that the journal's files cover all positions that the state expects. It records a gap in i.Damage.
func (i *inspector) complete(dir string) error {
	mark := i.Meta.Mark
	if mark.Segment == 0 {
		return nil
	}
	next := max(mark.First, 1)
	for _, s := range i.Segments {
		switch {
		case s.Err != nil:
			return nil // the positions of a damaged segment are unknown, so the check cannot continue
		case i.outsideMark(s.SegmentInfo):
		case s.First > next:
			return i.note(dir, fmt.Errorf("%w: positions %d to %d are missing", store.ErrCorrupt, next, s.First-1))
		default:
			next = s.Last + 1
		}
	}
	if next <= mark.Last {
		return i.note(dir, fmt.Errorf("%w: it ends at %d, the state at %d", store.ErrCorrupt, next-1, mark.Last))
	}
	return nil
}

func (i *inspector) raftLog(context.Context) (err error) {
	dir := filepath.Join(i.dir, datadir.RaftDir)
	if i.RaftLog, err = raftlog.Inspect(dir); err != nil {
		return err
	}
	for _, err := range i.RaftLog.Damage {
		path := dir
		if damage, ok := errors.AsType[*raftlog.CorruptError](err); ok {
			path = damage.File
		}
		i.Damage = append(i.Damage, FileDamage{i.relative(path), err})
	}
	return nil
}

func withFile(path string, use func(r io.ReaderAt, size int64) error) (err error) {
	file, err := os.Open(path)
	if err != nil {
		return fmt.Errorf("open: %w", err)
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	info, err := file.Stat()
	if err != nil {
		return fmt.Errorf("stat: %w", err)
	}
	return use(file, info.Size())
}
