package core

import (
	"encoding/binary"

	"github.com/edri-io/edri/store"
)

const (
	// defaultHashInterval is the default number of Raft entries between the points at which nodes compare
	// the hashes of their states.
	defaultHashInterval = 10_000
	keptCheckpoints     = 16
)

// Checkpoint is a hash of the state, which nodes compare to detect that their states differ. Index is a multiple of
// Config.HashInterval. Hash was taken after the first applied Raft entry at or above Index. For the same Index, all
// nodes must have the same Hash.
type Checkpoint struct {
	Index, Hash uint64
}

// Nodes compare a running hash to detect that their states differ. The hash after a Raft entry covers the previous hash
// and all effects of the entry:
//
//	hash before ┊ rows written ┊ counters and the journal's extent ┊ results ┊ fingerprints
//
// So if a node applies one entry differently, its hash differs from then on. The rows that Publish writes (streams and
// sessions) are not hashed. They follow from the hashed values, and nodes write them in different batches. See
// docs/adr/0016.

// beginHash starts to hash the effects of one Raft entry. The previous entry's hash is the first input.
func (c *State) beginHash() {
	c.digest.Reset()
	c.hashNumbers(c.meta.Hash)
}

func (c *State) hashNumbers(numbers ...uint64) {
	c.scratch = c.scratch[:0]
	for _, v := range numbers {
		c.scratch = binary.BigEndian.AppendUint64(c.scratch, v)
	}
	_, _ = c.digest.Write(c.scratch) // never fails
}

// hashRow adds a written or deleted row to the hash by which nodes compare their states. A rollback does not undo this.
// The hash still reflects that the commit failed, because it also covers the commit's result.
func (c *State) hashRow(table store.Table, key, value []byte, deleted bool) {
	kind := uint64(table) << 1
	if deleted {
		kind |= 1
	}
	c.hashNumbers(kind, uint64(len(key)), uint64(len(value)))
	_, _ = c.digest.Write(key)
	_, _ = c.digest.Write(value)
}

// put writes a row to one of this package's tables, and adds the change to the hash that nodes compare.
func (c *State) put(table store.Table, key, value []byte) {
	c.hashRow(table, key, value, false)
	c.tx.Put(table, key, value)
}

// delete deletes a row from one of this package's tables, and adds the change to the hash that nodes compare.
func (c *State) delete(table store.Table, key []byte) {
	c.hashRow(table, key, nil, true)
	c.tx.Delete(table, key)
}

// endHash finishes hashing the effects of the Raft entry with the given index. Call it before the entry is
// recorded as applied.
func (c *State) endHash(index, term uint64) {
	m := &c.meta
	c.hashNumbers(index, term, uint64(m.Stamp), m.Incarnation, c.window.floor, m.Trimmed, uint64(m.Feature))
	c.scratch = m.Mark.AppendTo(c.scratch[:0])
	_, _ = c.digest.Write(c.scratch)
	_, _ = c.digest.Write(c.results)
	_, _ = c.digest.Write(c.fingerprints)
	m.Hash = c.digest.Sum64()
	if at := index / c.hashInterval * c.hashInterval; at > m.Checkpoint.Index {
		m.Checkpoint = Checkpoint{Index: at, Hash: m.Hash}
		c.keepCheckpoint()
	}
}

// keepCheckpoint adds the newest saved hash of the state to the list that Checkpoints returns.
func (c *State) keepCheckpoint() {
	kept := AddCheckpoint(*c.checkpoints.Load(), c.meta.Checkpoint)
	c.checkpoints.Store(&kept)
}

// AddCheckpoint returns the given list of state hashes with one more appended. It drops the oldest hash if the list is
// full. It does not modify the given list.
func AddCheckpoint(kept []Checkpoint, newest Checkpoint) []Checkpoint {
	if newest.Index == 0 || len(kept) > 0 && kept[len(kept)-1] == newest {
		return kept
	}
	drop := max(0, len(kept)+1-keptCheckpoints)
	return append(append([]Checkpoint(nil), kept[drop:]...), newest)
}

// Checkpoints returns the recently saved hashes of the state, oldest first, for comparison with other nodes. Any
// goroutine may call it.
func (c *State) Checkpoints() []Checkpoint { return *c.checkpoints.Load() }

// hashConfiguration adds a Raft configuration entry to the hash by which nodes compare their states.
func (c *State) hashConfiguration(configuration []byte) {
	c.beginHash()
	c.results, c.fingerprints = nil, c.fingerprints[:0] // drop the values of the previous entry
	c.hashRow(c.tables.meta, configurationKey, configuration, false)
}
