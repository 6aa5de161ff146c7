package archived

import (
	"encoding/binary"
	"time"

	"github.com/edri-io/edri/core/internal/rows"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// The rows about the archive are in the table "meta". The stored layout is:
//
//	archive/owner          the epoch that may write | the epochs that it took over: 16 bytes each
//	archive/segment/FIRST  a Segment; FIRST has 8 bytes, big-endian
//	archive/note/NAME      a value that a leader stores for later leaders
const (
	allKeys     = "archive/"
	ownerKey    = allKeys + "owner"
	segmentKeys = allKeys + "segment/"
	noteKeys    = allKeys + "note/"

	segmentVersion = 1
	defaultKeep    = 7 * 24 * time.Hour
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

// Segment describes a finished journal file (a segment) that was uploaded to the archive, read back
// and checked.
type Segment struct {
	First, Last event.Position
	Digest      [32]byte
	Bytes       int64  // total size of the segment's records
	Object      string // its name in the archive
	Size        int64  // size of the file in bytes
	// Erased is a lower bound on the number of bytes that were erased from the file; see log.Journal.ErasedBytes.
	Erased int64
}

// appendRow appends the encoded row to dst. The stored layout is: a version byte, then First, Last, Bytes, Size and
// Erased as uvarints, then Digest and Object with length prefixes.
func (s *Segment) appendRow(dst []byte) []byte {
	dst = append(dst, segmentVersion)
	for _, n := range [...]uint64{uint64(s.First), uint64(s.Last), uint64(s.Bytes), uint64(s.Size), uint64(s.Erased)} {
		dst = binary.AppendUvarint(dst, n)
	}
	return wire.AppendText(wire.AppendText(dst, s.Digest[:]), s.Object)
}

func decodeSegment(row []byte) (s Segment, err error) {
	r := wire.ReadRow(row)
	r.Version(segmentVersion)
	s.First, s.Last = event.Position(r.Uvarint()), event.Position(r.Uvarint())
	s.Bytes, s.Size = int64(r.Uvarint()), int64(r.Uvarint())
	s.Erased = int64(r.Uvarint())
	if copy(s.Digest[:], r.Text()) != len(s.Digest) {
		r.Fail()
	}
	s.Object = string(r.Text())
	return s, r.Done(rows.ErrCorrupt, "archived segment")
}
