package rows

import (
	"bytes"
	"encoding/binary"
	"fmt"

	"github.com/edri-io/edri/core/internal/codec"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
)

const metaVersion = 2

// These are the keys of a Meta and of Raft's configuration in the table "meta".
var (
	MetaKey          = []byte("core")
	ConfigurationKey = []byte("configuration")
)

// Meta records the last Raft entry that was applied to the state, and holds the counters that belong to no table.
type Meta struct {
	Index, Term uint64         // last Raft entry that was applied
	Epoch       event.Epoch    // zero until the cluster has had its first leader
	Stamp       int64          // stamp of the last entry, in nanoseconds since 1970
	Incarnation uint64         // last unique number that was issued, see core.Tx.Incarnation
	Floor       uint64         // oldest position that duplicate detection covers
	Trimmed     uint64         // oldest position whose hashes for duplicate detection are still stored
	Leader      string         // server id of the last leader that began its term
	Feature     uint32         // the cluster's feature level
	Hash        uint64         // hash of all changes up to Index, which nodes compare; see hash.go
	Checkpoint  Checkpoint     // newest value of Hash that was saved for comparison between nodes
	Mark        log.Mark       // the extent of the journal, such as its first and last position
	Editions    codec.Editions // version numbers of the permissions and event types; stored in a separate row
}

// AppendMeta appends the encoded metadata to dst. The stored layout is:
//
//	offset  bytes
//	     0      1  version, 2
//	     1     80  index, term, stamp, incarnation, floor, trimmed, feature level,
//	               hash, index and hash of the checkpoint: big-endian
//	    81     16  epoch
//	    97      n  uvarint length, leader
//	               then the extent of the journal, see log.Mark
func AppendMeta(dst []byte, m *Meta) []byte {
	dst = append(dst, metaVersion)
	for _, v := range [...]uint64{m.Index, m.Term, uint64(m.Stamp), m.Incarnation, m.Floor, m.Trimmed,
		uint64(m.Feature), m.Hash, m.Checkpoint.Index, m.Checkpoint.Hash} {
		dst = binary.BigEndian.AppendUint64(dst, v)
	}
	dst = append(dst, m.Epoch[:]...)
	dst = binary.AppendUvarint(dst, uint64(len(m.Leader)))
	dst = append(dst, m.Leader...)
	return m.Mark.AppendTo(dst)
}

// DecodeMeta is the inverse of AppendMeta.
func DecodeMeta(b []byte) (Meta, error) {
	const epochAt, fixed = 81, 97
	if len(b) <= fixed || b[0] != metaVersion {
		return Meta{}, fmt.Errorf("%w: meta: version or length", ErrCorrupt)
	}
	var m Meta
	var stamp, feature uint64
	for i, v := range []*uint64{&m.Index, &m.Term, &stamp, &m.Incarnation, &m.Floor, &m.Trimmed,
		&feature, &m.Hash, &m.Checkpoint.Index, &m.Checkpoint.Hash} {
		*v = binary.BigEndian.Uint64(b[1+8*i:])
	}
	m.Stamp, m.Feature = int64(stamp), uint32(feature)
	if feature == 0 || feature != uint64(m.Feature) {
		return Meta{}, fmt.Errorf("%w: meta: feature level %d", ErrCorrupt, feature)
	}
	m.Epoch = event.Epoch(b[epochAt:fixed])
	size, n := binary.Uvarint(b[fixed:])
	rest := b[fixed+max(n, 0):]
	if n <= 0 || size > uint64(len(rest)) {
		return Meta{}, fmt.Errorf("%w: meta: leader", ErrCorrupt)
	}
	m.Leader = string(rest[:size])
	mark, err := log.ParseMark(rest[size:])
	if err != nil {
		return Meta{}, fmt.Errorf("%w: meta: %w", ErrCorrupt, err)
	}
	m.Mark = mark
	if m.Floor == 0 || m.Trimmed > m.Floor || m.Floor > uint64(m.Mark.Last)+1 {
		return Meta{}, fmt.Errorf("%w: meta: window %d-%d, rows from %d", ErrCorrupt, m.Floor, m.Mark.Last, m.Trimmed)
	}
	return m, nil
}

// Checkpoint is a hash of the state, which nodes compare to detect that their states differ. Index is a multiple of
// core.Config.HashInterval. Hash was taken after the first applied Raft entry at or above Index. For the same Index,
// all nodes must have the same Hash.
type Checkpoint struct {
	Index, Hash uint64
}

// DecodeConfiguration returns the index of Raft's configuration entry, and a copy of the configuration. The row may be
// nil.
func DecodeConfiguration(row []byte) (uint64, []byte, error) {
	if row == nil {
		return 0, nil, nil
	}
	if len(row) < 8 {
		return 0, nil, fmt.Errorf("%w: configuration of %d bytes", ErrCorrupt, len(row))
	}
	return Uint64(row), bytes.Clone(row[8:]), nil
}

// NextIncarnation issues the next number of the cluster's counter of unique ids.
func NextIncarnation(m *Meta) uint64 {
	m.Incarnation++
	return m.Incarnation
}
