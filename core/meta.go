package core

import (
	"encoding/binary"
	"fmt"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
)

const metaVersion = 2

var (
	metaKey          = []byte("core")
	configurationKey = []byte("configuration")
)

// Meta records the last Raft entry that was applied to the state, and holds the counters that belong to no table.
type Meta struct {
	Index, Term uint64      // last Raft entry that was applied
	Epoch       event.Epoch // zero until the cluster has had its first leader
	Stamp       int64       // stamp of the last entry, in nanoseconds since 1970
	Incarnation uint64      // last unique number that was issued, see Tx.Incarnation
	Floor       uint64      // oldest position that duplicate detection covers
	Trimmed     uint64      // oldest position whose hashes for duplicate detection are still stored
	Leader      string      // server id of the last leader that began its term
	Feature     uint32      // the cluster's feature level
	Hash        uint64      // hash of all changes up to Index, which nodes compare; see statehash.go
	Checkpoint  Checkpoint  // newest value of Hash that was saved for comparison between nodes
	Mark        log.Mark    // the extent of the journal, such as its first and last position
	Editions    Editions    // version numbers of the permissions and event types; stored in a separate row
}

// append appends the encoded metadata to dst. The stored layout is:
//
//	offset  bytes
//	     0      1  version, 2
//	     1     80  index, term, stamp, incarnation, floor, trimmed, feature level,
//	               hash, index and hash of the checkpoint: big-endian
//	    81     16  epoch
//	    97      n  uvarint length, leader
//	               then the extent of the journal, see log.Mark
func (m *Meta) append(dst []byte) []byte {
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

func decodeMeta(b []byte) (Meta, error) {
	const epochAt, fixed = 81, 97
	if len(b) <= fixed || b[0] != metaVersion {
		return Meta{}, fmt.Errorf("%w: meta: version or length", errRow)
	}
	var m Meta
	var stamp, feature uint64
	for i, v := range []*uint64{&m.Index, &m.Term, &stamp, &m.Incarnation, &m.Floor, &m.Trimmed,
		&feature, &m.Hash, &m.Checkpoint.Index, &m.Checkpoint.Hash} {
		*v = binary.BigEndian.Uint64(b[1+8*i:])
	}
	m.Stamp, m.Feature = int64(stamp), uint32(feature)
	if feature == 0 || feature != uint64(m.Feature) {
		return Meta{}, fmt.Errorf("%w: meta: feature level %d", errRow, feature)
	}
	m.Epoch = event.Epoch(b[epochAt:fixed])
	size, n := binary.Uvarint(b[fixed:])
	rest := b[fixed+max(n, 0):]
	if n <= 0 || size > uint64(len(rest)) {
		return Meta{}, fmt.Errorf("%w: meta: leader", errRow)
	}
	m.Leader = string(rest[:size])
	mark, err := log.ParseMark(rest[size:])
	if err != nil {
		return Meta{}, fmt.Errorf("%w: meta: %w", errRow, err)
	}
	m.Mark = mark
	if m.Floor == 0 || m.Trimmed > m.Floor || m.Floor > uint64(m.Mark.Last)+1 {
		return Meta{}, fmt.Errorf("%w: meta: window %d-%d, rows from %d", errRow, m.Floor, m.Mark.Last, m.Trimmed)
	}
	return m, nil
}

// be8 returns v as 8 bytes, big-endian: the form of numbers in keys and rows.
func be8(v uint64) []byte { return binary.BigEndian.AppendUint64(make([]byte, 0, 8), v) }
