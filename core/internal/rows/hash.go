package rows

import (
	"encoding/binary"

	"github.com/cespare/xxhash/v2"

	"github.com/edri-io/edri/store"
)

// Hash is the running hash of the state.
//
// Nodes compare a running hash to detect that their states differ. The hash after a Raft entry covers the previous hash
// and all effects of the entry:
//
//	hash before ┊ rows written ┊ counters and the journal's extent ┊ results ┊ fingerprints
//
// So if a node applies one entry differently, its hash differs from then on. The rows that Publish writes (streams and
// sessions) are not hashed. They follow from the hashed values, and nodes write them in different batches. See
// docs/adr/0016.
type Hash struct {
	digest  xxhash.Digest
	scratch []byte
}

// Begin starts to hash the effects of one Raft entry. The previous entry's hash is the first input.
func (h *Hash) Begin(m *Meta) {
	h.digest.Reset()
	h.numbers(m.Hash)
}

// Row adds a written or deleted row. A rollback does not undo this. The hash still reflects that the commit failed,
// because it also covers the commit's result.
func (h *Hash) Row(table store.Table, key, value []byte, deleted bool) {
	kind := uint64(table) << 1
	if deleted {
		kind |= 1
	}
	h.numbers(kind, uint64(len(key)), uint64(len(value)))
	h.write(key)
	h.write(value)
}

// End returns the hash after the Raft entry with the given index and term. It takes the results of the entry's commits,
// and the fingerprints of its events.
func (h *Hash) End(index, term uint64, m *Meta, results, fingerprints []byte) uint64 {
	h.numbers(index, term, uint64(m.Stamp), m.Incarnation, m.Floor, m.Trimmed, uint64(m.Feature))
	h.scratch = m.Mark.AppendTo(h.scratch[:0])
	h.write(h.scratch)
	h.write(results)
	h.write(fingerprints)
	return h.digest.Sum64()
}

func (h *Hash) numbers(numbers ...uint64) {
	h.scratch = h.scratch[:0]
	for _, v := range numbers {
		h.scratch = binary.BigEndian.AppendUint64(h.scratch, v)
	}
	h.write(h.scratch)
}

func (h *Hash) write(b []byte) { _, _ = h.digest.Write(b) } // never fails
