package raftlog

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"
)

// Report describes the contents of a Raft log, and any damage in it. Inspect returns it.
type Report struct {
	// First and Last are the indexes of the oldest and the newest entry. Both are 0 if the log is empty.
	First, Last uint64
	Segments    int
	Bytes       int64 // total size of the entries, rounded up by at most 32 KiB
	Term        uint64
	Torn        bool // the last batch was being written when the machine stopped
	// Damage lists the corruption that would make Open fail.
	Damage []error
}

// Inspect checks the log in dir without changing it. The log must not be open.
func Inspect(dir string) (Report, error) {
	i := inspection{dir: dir, count: recovery{sizes: &sizes{}}}
	if _, err := os.Stat(dir); errors.Is(err, os.ErrNotExist) {
		return i.Report, nil
	}
	meta, found, err := openMeta(dir, nil)
	if err == nil {
		i.state = &meta.state
		err = i.note(i.names(meta, found))
	}
	if err == nil {
		err = i.segments()
	}
	if err == nil {
		err = i.stable(found)
	}
	if err := i.note(err); err != nil {
		return i.Report, fmt.Errorf("inspect raft log: %w", err)
	}
	return i.Report, nil
}

type inspection struct {
	Report
	dir   string
	state *metaState
	count recovery // used only to add up the entries' sizes
}

// note adds the error to i.Damage if the error reports corruption. It returns any other error.
func (i *inspection) note(err error) error {
	if errors.Is(err, ErrCorrupt) {
		i.Damage = append(i.Damage, err)
		return nil
	}
	return err
}

// names checks that all segment files belong to this log. The flag is true if the meta file exists.
func (i *inspection) names(meta *metaStore, found bool) error {
	entries, err := os.ReadDir(i.dir)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if err := meta.checkName(filepath.Join(i.dir, e.Name()), found); err != nil {
			return err
		}
	}
	return nil
}

// segments checks every listed file of the Raft log, and continues after a damaged file.
func (i *inspection) segments() error {
	list := i.state.State.Segments
	for n, info := range list {
		tail := n == len(list)-1
		if tail && !i.state.isCreated(info.ID) {
			break // the segment is listed, but its file was not created yet
		}
		i.Segments++
		path := filepath.Join(i.dir, segment.FileName(info))
		err := mapSegment(path, info, func(b []byte) error { return i.segment(path, b, info, tail) })
		if err := i.note(err); err != nil {
			return err
		}
	}
	i.Bytes = i.count.sizes.since(0)
	return nil
}

func (i *inspection) segment(path string, b []byte, info types.SegmentInfo, tail bool) error {
	s, err := scanSegment(path, b, info)
	if err != nil {
		return err
	}
	last, clean := s.last(info), i.state.Clean
	switch {
	case !tail:
		if err := checkSealedEnd(path, info, &s); err != nil {
			return err
		}
		last = info.MaxIndex
	case clean != nil && (clean.Segment != info.ID || clean.End != s.end || s.rest):
		return corruptf(path, s.end, "log was closed with segment %d ending at %d", clean.Segment, clean.End)
	case s.rest:
		if err := checkTornTail(path, b, info, &s); err != nil {
			return err
		}
		i.Torn = true
	}
	if last > 0 && last >= info.MinIndex {
		i.First = cmp.Or(i.First, info.MinIndex)
		i.Last = last
	}
	i.count.count(b, info, s.offsets, last)
	return nil
}

// stable checks the file that stores Raft's term and vote, and reads the term into the report.
func (i *inspection) stable(found bool) error {
	path := filepath.Join(i.dir, stableName)
	if _, err := os.Stat(path); errors.Is(err, os.ErrNotExist) {
		if found {
			return corruptf(path, 0, "stable store is missing, though the log is there")
		}
		return nil
	}
	values, err := readStable(path)
	if term := values["CurrentTerm"]; err == nil && len(term) == 8 {
		i.Term = binary.BigEndian.Uint64(term)
	}
	if !found && len(values) > 0 && len(i.Damage) == 0 {
		return votesWithoutLog(i.dir)
	}
	return err
}
