package core

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
)

// The rows about the archive are in the table "meta". The stored layout is:
//
//	archive/owner          the epoch that may write | the epochs that it took over: 16 bytes each
//	archive/segment/FIRST  an ArchivedSegment; FIRST has 8 bytes, big-endian
//	archive/note/NAME      a value that a leader stores for later leaders
const (
	archiveKeys        = "archive/"
	archiveOwnerKey    = archiveKeys + "owner"
	archiveSegmentKeys = archiveKeys + "segment/"
	archiveNoteKeys    = archiveKeys + "note/"

	archivedSegmentVersion = 1
	defaultArchiveKeep     = 7 * 24 * time.Hour
)

// Archive is the replicated state of the archive.
type Archive struct {
	Keep time.Duration // how far back a restore can go
	// Owner is the epoch in which the cluster may write to the archive. It is zero until a leader begins the archive.
	// After a restore, Owner remains an earlier epoch until a person resumes archiving.
	Owner event.Epoch
	// Earlier lists previous epochs. The archive's current owner has taken over their archived files, and may delete
	// them.
	Earlier []event.Epoch
}

// ArchivedSegment describes a finished journal file (a segment) that was uploaded to the archive, read back
// and checked.
type ArchivedSegment struct {
	First, Last event.Position
	Digest      [32]byte
	Bytes       int64  // total size of the segment's records
	Object      string // its name in the archive
	Size        int64  // size of the file in bytes
	// Erased is a lower bound on the number of bytes that were erased from the file; see log.Journal.ErasedBytes.
	Erased int64
}

// Archive returns the replicated state of the archive.
func (v *View) Archive() (Archive, error) {
	keep, _, err := v.Setting(SettingArchiveKeep)
	if err != nil {
		return Archive{}, err
	}
	row, err := v.state.Get(v.core.tables.meta, []byte(archiveOwnerKey))
	if err != nil {
		return Archive{}, fmt.Errorf("read the archive's owner: %w", err)
	}
	a := Archive{Keep: cmp.Or(time.Duration(keep), defaultArchiveKeep)}
	if len(row)%len(a.Owner) != 0 {
		return Archive{}, fmt.Errorf("%w: the archive's owner: %x", errRow, row)
	}
	for epoch := range slices.Chunk(row[copy(a.Owner[:], row):], len(a.Owner)) {
		a.Earlier = append(a.Earlier, event.Epoch(epoch))
	}
	return a, nil
}

// ArchivedSegments describes the journal files (segments) that are in the archive, oldest first.
func (v *View) ArchivedSegments() ([]ArchivedSegment, error) {
	it := v.state.Scan(v.core.tables.meta, []byte(archiveSegmentKeys), prefixEnd(archiveSegmentKeys), false)
	defer it.Close()
	var segments []ArchivedSegment
	for it.Next() {
		s, err := decodeArchivedSegment(it.Value())
		if err != nil {
			return nil, err
		}
		segments = append(segments, s)
	}
	return segments, it.Err()
}

// ArchiveNote returns the value that a leader stored under a name with ArchiveNoteCommit, or nil.
func (v *View) ArchiveNote(name string) ([]byte, error) {
	note, err := v.state.Get(v.core.tables.meta, []byte(archiveNoteKeys+name))
	return bytes.Clone(note), err
}

// OwnArchiveCommit returns the commit that lets the cluster write to the archive in its current epoch. If another epoch
// owned the archive, the commit deletes the values that ArchiveNoteCommit stored.
func OwnArchiveCommit(earlier []event.Epoch, waiter uint64) []byte {
	var list []byte
	for _, epoch := range earlier {
		list = append(list, epoch[:]...)
	}
	return InternalCommit(ops.OwnArchive, wire.AppendBytes(nil, 1, list), waiter)
}

// ArchiveSegmentCommit returns the commit that adds or replaces the record of an archived journal file. If s.Object is
// empty, the commit deletes the record.
func ArchiveSegmentCommit(s ArchivedSegment, waiter uint64) []byte {
	var row []byte
	if s.Object != "" {
		row = s.appendRow(nil)
	}
	return archiveRowCommit(archiveSegmentKeys+string(be8(uint64(s.First))), row, waiter)
}

// ArchiveNoteCommit returns the commit that stores a named value about the archive, for later leaders to read. An empty
// value deletes the stored value.
func ArchiveNoteCommit(name string, note []byte, waiter uint64) []byte {
	return archiveRowCommit(archiveNoteKeys+name, note, waiter)
}

func archiveRowCommit(key string, row []byte, waiter uint64) []byte {
	body := wire.AppendBytes(nil, 1, key)
	return InternalCommit(ops.ArchiveRow, wire.AppendBytes(body, 2, row), waiter)
}

func (c *State) setArchiveRow(in internalOp) error {
	switch {
	case !bytes.HasPrefix(in.text, []byte(archiveKeys)):
		return fmt.Errorf("%w: archive_row with the key %q", ErrUndecodable, in.text)
	case len(in.bytes) == 0:
		c.delete(c.tables.meta, in.text)
	default:
		c.put(c.tables.meta, in.text, in.bytes)
	}
	return nil
}

func (c *State) ownArchive(in internalOp) error {
	epoch := c.meta.Epoch[:]
	if len(in.text)%len(epoch) != 0 {
		return fmt.Errorf("%w: own_archive with epochs of %d bytes", ErrUndecodable, len(in.text))
	}
	owner, err := c.tx.Get(c.tables.meta, []byte(archiveOwnerKey))
	if err != nil {
		return fmt.Errorf("read the archive's owner: %w", err)
	}
	if !bytes.HasPrefix(owner, epoch) {
		if err := c.deleteArchiveRows(archiveNoteKeys); err != nil {
			return err
		}
	}
	c.put(c.tables.meta, []byte(archiveOwnerKey), slices.Concat(epoch, in.text))
	return c.auditOwn(typeArchiveResumed, new(jsonwrite.Object))
}

func (c *State) deleteArchiveRows(prefix string) error {
	keys, err := c.keys(c.tables.meta)
	if err != nil {
		return fmt.Errorf("read the archive's rows: %w", err)
	}
	for _, key := range keys {
		if bytes.HasPrefix(key, []byte(prefix)) {
			c.delete(c.tables.meta, key)
		}
	}
	return nil
}

// appendRow appends the encoded row to dst. The stored layout is: a version byte, then First, Last, Bytes, Size and
// Erased as uvarints, then Digest and Object with length prefixes.
func (s *ArchivedSegment) appendRow(dst []byte) []byte {
	dst = append(dst, archivedSegmentVersion)
	for _, n := range [...]uint64{uint64(s.First), uint64(s.Last), uint64(s.Bytes), uint64(s.Size), uint64(s.Erased)} {
		dst = binary.AppendUvarint(dst, n)
	}
	return wire.AppendText(wire.AppendText(dst, s.Digest[:]), s.Object)
}

func decodeArchivedSegment(row []byte) (s ArchivedSegment, err error) {
	r := wire.ReadRow(row)
	r.Version(archivedSegmentVersion)
	s.First, s.Last = event.Position(r.Uvarint()), event.Position(r.Uvarint())
	s.Bytes, s.Size = int64(r.Uvarint()), int64(r.Uvarint())
	s.Erased = int64(r.Uvarint())
	if copy(s.Digest[:], r.Text()) != len(s.Digest) {
		r.Fail()
	}
	s.Object = string(r.Text())
	return s, r.Done(errRow, "archived segment")
}
