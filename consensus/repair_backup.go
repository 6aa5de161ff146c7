package consensus

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/edri-io/edri/consensus/backup"
	"github.com/edri-io/edri/consensus/internal/snapshot"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/pace"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/store"
)

// BackupRequest configures a backup.
type BackupRequest struct {
	// Have makes the backup incremental. It maps the digests of completed journal segments to the earlier backups that
	// hold them. The new backup omits these segments.
	Have map[[32]byte]backup.Ancestor
	// Stale allows a backup without a leader. If it is true, the backup has only the commits that this node has
	// applied. Otherwise the backup has every commit that was acknowledged before the call.
	Stale bool
	// Rate limits reading, in bytes per second. 0 means no limit.
	Rate int64
}

// maxBackupTries limits the attempts to collect a backup's files. An attempt fails if retention or a snapshot replaces
// the files meanwhile. No output has been written at that point.
const maxBackupTries = 5

// Backup writes a backup of this node's state and journal at one position, while writes continue. It works on any node.
// A node makes only one backup at a time.
//
// The state and the last journal segment are first copied to a temporary directory, so that a slow destination keeps no
// transaction open. The earlier segments never change. They are hard-linked into that directory, so that retention
// cannot delete them during the backup.
func (rp *repair) Backup(ctx context.Context, r BackupRequest, w io.Writer) error {
	if !rp.env.BeginTask() {
		return event.Errorf(event.CodeUnavailable, "the node is stopping")
	}
	defer rp.env.Tasks.Done()
	if !rp.backingUp.CompareAndSwap(false, true) {
		return event.Errorf(event.CodeOverloaded, "another backup is being made by this node; wait for it, or use another node")
	}
	defer rp.backingUp.Store(false)
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer context.AfterFunc(rp.env.Lifetime, func() {
		cancel(event.Errorf(event.CodeUnavailable, "the node is stopping"))
	})()
	err := rp.takeBackup(ctx, r, w)
	if cause := context.Cause(ctx); err != nil && cause != nil {
		return cause
	}
	return err
}

func (rp *repair) takeBackup(ctx context.Context, r BackupRequest, w io.Writer) error {
	began := time.Now()
	if !r.Stale {
		if err := rp.await(ctx, true, 0); err != nil {
			return err
		}
	}
	s, err := rp.flushAndStage(ctx, r)
	if err != nil {
		return err
	}
	defer s.remove()
	counted := &countingWriter{w: w}
	if err := s.write(ctx, r, counted); err != nil {
		return err
	}
	rp.env.Logger.Info("wrote a backup", "id", s.head.ID, "position", s.head.Last, "index", s.head.Index,
		"bytes", counted.n, "took", time.Since(began))
	return nil
}

// flushAndStage writes all applied changes to the disk, and then collects the files for a backup in a temporary
// directory. It retries if the files are replaced meanwhile.
func (rp *repair) flushAndStage(ctx context.Context, r BackupRequest) (*stagedBackup, error) {
	for try := 1; ; try++ {
		if err := rp.flush(); err != nil {
			rp.env.Fail(err)
			return nil, err
		}
		s, err := rp.stageBackup(ctx, r)
		if err == nil {
			return s, nil
		}
		if !errors.Is(err, errMoved) || try == maxBackupTries {
			return nil, fmt.Errorf("stage backup: %w", err)
		}
	}
}

// errMoved means that retention or a snapshot removed files that the backup needed.
var errMoved = event.Errorf(event.CodeUnavailable, "the journal's files were replaced during the backup; try again")

// stagedBackup is a backup whose files are copied or linked into a temporary directory, where retention cannot delete
// them.
type stagedBackup struct {
	dir      string
	head     backup.Head
	stamp    int64 // commit time of the last entry
	segments []backup.Segment
}

func (rp *repair) stageBackup(ctx context.Context, r BackupRequest) (_ *stagedBackup, err error) {
	state := rp.env.Core.Load()
	dir, err := os.MkdirTemp(rp.env.Data.Staging(), "backup-")
	if err != nil {
		return nil, rp.moved(state, fmt.Errorf("create staging directory: %w", err))
	}
	s := &stagedBackup{dir: dir}
	defer func() {
		if err != nil {
			err = errors.Join(rp.moved(state, err), os.RemoveAll(dir))
		}
	}()
	defer state.Journal().Hold()()
	pin, err := state.PinDurable()
	if err != nil {
		return nil, err
	}
	defer pin.Close()
	if pin.Meta.Index == 0 || pin.Meta.Epoch.IsZero() {
		return nil, event.Errorf(event.CodeUnavailable, "this node has nothing to back up yet")
	}
	if err := rp.roomToStage(state, pin); err != nil {
		return nil, err
	}
	s.head = backup.Head{
		ID: backup.NewID(), Created: time.Now().UTC(), Node: string(rp.env.ServerID), Epoch: pin.Meta.Epoch.String(),
		Index: pin.Meta.Index, Term: pin.Meta.Term, First: pin.Meta.Mark.First, Last: pin.Meta.Mark.Last,
	}
	s.stamp = pin.Meta.Stamp
	// Abort the copy if a snapshot replaces the state. The copy holds a transaction, which keeps the old state from
	// closing.
	p := pace.New(ctx, r.Rate, func() error {
		if rp.env.Core.Load() != state {
			return errMoved
		}
		return nil
	})
	if err := s.stage(snapshot.StateFile, func(w io.Writer) (int64, error) { return pin.State.WriteTo(p.Writer(w)) }); err != nil {
		return nil, err
	}
	return s, s.stageSegments(state, pin.Meta.Mark, r, p)
}

// roomToStage checks that the disk has room for a backup's temporary copies. The copies must not use the space that the
// node keeps free, because a full disk stops the node.
func (rp *repair) roomToStage(state *core.State, pin *core.DurablePin) error {
	need := uint64(pin.State.Size())
	if mark := pin.Meta.Mark; mark.Segment > 0 {
		generation := filepath.Dir(state.Store().Path())
		info, err := os.Stat(filepath.Join(generation, filepath.FromSlash(snapshot.SegmentFile(mark.Segment))))
		if err != nil {
			return fmt.Errorf("stat segment: %w", err)
		}
		need += uint64(info.Size())
	}
	if d := rp.room(rp.env.ServerID); d.Total > 0 && d.Free < d.Reserve+need {
		e := event.Errorf(event.CodeQuotaExceeded, "a backup needs %d bytes of temporary space, but the node's disk has %d free, %d of them in reserve; free some space, or use another node", need, d.Free, d.Reserve)
		e.Size, e.Max = int64(need), int64(d.Free)
		return e
	}
	return nil
}

// stageSegments copies or links the journal segments with the positions mark.First to mark.Last into the backup's
// temporary directory. If an earlier backup holds a segment, the segment is listed but not copied.
func (s *stagedBackup) stageSegments(state *core.State, mark log.Mark, r BackupRequest, p *pace.Pace) error {
	used := map[string]bool{}
	infos, err := state.Journal().Settle() // finalizes full segments, since only a backup's last segment may be open
	if err != nil {
		return err
	}
	for _, info := range infos {
		if info.First > mark.Last {
			break
		}
		if info.Last < mark.First && info.First != mark.Segment {
			continue // the segment has expired, and only awaits deletion
		}
		entry := backup.Segment{First: info.First, Last: info.Last, Bytes: info.Bytes, Sealed: info.Sealed}
		var err error
		if have, ok := r.Have[info.Digest]; ok && info.Sealed {
			entry.In = have.ID
			if !used[have.ID] {
				used[have.ID] = true
				s.head.Since = append(s.head.Since, have)
			}
		} else {
			err = s.stageSegment(state, info, p)
		}
		if info.Sealed {
			entry.Digest = hex.EncodeToString(info.Digest[:])
		} else {
			// Leave out the events that are newer than the backup's copy of the state.
			entry.Last = min(info.Last, mark.Last)
			if entry.First == mark.Segment {
				entry.Bytes = mark.SegmentBytes
			}
		}
		if err != nil {
			return err
		}
		s.segments = append(s.segments, entry)
	}
	if n := len(s.segments); mark.Last > 0 && (n == 0 || s.segments[0].First > max(mark.First, 1) || s.segments[n-1].Last < mark.Last) {
		return errMoved
	}
	return nil
}

func (s *stagedBackup) stageSegment(state *core.State, info log.SegmentInfo, p *pace.Pace) error {
	name := snapshot.SegmentFile(info.First)
	if !info.Sealed {
		return s.stage(name, func(w io.Writer) (int64, error) { return state.Journal().CopySegment(info.First, p.Writer(w)) })
	}
	generation := filepath.Dir(state.Store().Path())
	if err := os.Link(filepath.Join(generation, filepath.FromSlash(name)), s.path(name)); err != nil {
		return fmt.Errorf("link %s: %w", name, err)
	}
	return nil
}

func (s *stagedBackup) path(name string) string { return filepath.Join(s.dir, filepath.Base(name)) }

// stage creates one temporary file of the backup, and fills it with the write callback. It does not sync the file,
// which need not survive a crash.
func (s *stagedBackup) stage(name string, write func(io.Writer) (int64, error)) error {
	file, err := os.OpenFile(s.path(name), os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return fmt.Errorf("create staged file: %w", err)
	}
	_, err = write(file)
	if err := errors.Join(err, file.Close()); err != nil {
		return fmt.Errorf("copy %s: %w", name, err)
	}
	return nil
}

// moved returns errMoved if err was caused by a replaced state or a deleted segment. Otherwise it returns err.
func (rp *repair) moved(state *core.State, err error) error {
	if rp.env.Core.Load() != state || errors.Is(err, fs.ErrNotExist) || event.CodeOf(err) == event.CodeNotFound {
		return errMoved
	}
	return err
}

// check verifies the backup's temporary files, because copying does not detect corruption.
func (s *stagedBackup) check(ctx context.Context) error {
	for _, entry := range s.segments {
		if entry.In != "" {
			continue
		}
		if _, err := log.CheckSegmentFile(ctx, s.path(snapshot.SegmentFile(entry.First))); err != nil {
			return err
		}
	}
	return store.CheckFile(ctx, s.path(snapshot.StateFile))
}

// remove deletes the backup's temporary files. If it fails, the node's next start deletes them.
func (s *stagedBackup) remove() { _ = os.RemoveAll(s.dir) }

// write builds the backup from its temporary files, and sends it to the writer. The writer may be slow.
func (s *stagedBackup) write(ctx context.Context, r BackupRequest, w io.Writer) error {
	b, err := backup.NewWriter(w, s.head)
	if err != nil {
		return err
	}
	p := pace.New(ctx, r.Rate, nil)
	if err := s.read(snapshot.StateFile, p, b.State); err != nil {
		return err
	}
	for _, entry := range s.segments {
		if entry.In != "" {
			err = b.Segment(entry, nil)
		} else {
			err = s.read(snapshot.SegmentFile(entry.First), p, func(r io.Reader) error { return b.Segment(entry, r) })
		}
		if err != nil {
			return err
		}
	}
	return b.Close()
}

// read passes the content of one of the backup's temporary files to the callback, and then removes the file.
func (s *stagedBackup) read(name string, p *pace.Pace, use func(io.Reader) error) error {
	file, err := os.Open(s.path(name))
	if errors.Is(err, fs.ErrNotExist) {
		return errMoved // the file was removed from the staging directory
	}
	if err != nil {
		return fmt.Errorf("open staged file: %w", err)
	}
	if err := use(p.Reader(file)); err != nil {
		return errors.Join(err, file.Close())
	}
	return errors.Join(file.Close(), os.Remove(s.path(name)))
}

// countingWriter counts the bytes written.
type countingWriter struct {
	w io.Writer
	n int64
}

func (c *countingWriter) Write(p []byte) (int, error) {
	n, err := c.w.Write(p)
	c.n += int64(n)
	return n, err
}
