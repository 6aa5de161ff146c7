package core

import (
	"encoding/binary"

	"github.com/edri-io/edri/store"
)

const (
	// defaultHashInterval is the default number of entries between checkpoints of the state hash.
	defaultHashInterval = 10_000
	keptCheckpoints     = 16
)

// Checkpoint is the state's hash as of the first applied entry at or above an
// index that is a multiple of the interval. Nodes that have the same index must
// have the same hash.
type Checkpoint struct {
	Index, Hash uint64
}

// The state hash is a chain. The hash after an entry covers the previous hash and all effects of the entry:
//
//	hash before ┊ rows written ┊ counters and the journal's mark ┊ results ┊ fingerprints
//
// So if a node applies one entry differently, its hash differs from then on. The rows that Publish writes (streams and
// sessions) are not hashed. They follow from the hashed values, and nodes write them in different batches. See
// docs/adr/0016.

// beginHash begins the hash of one entry.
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

// hashRow adds a written or deleted row to the entry's hash. A rollback does not undo this. The hash covers the failure
// through the commit's result.
func (c *State) hashRow(table store.Table, key, value []byte, deleted bool) {
	kind := uint64(table) << 1
	if deleted {
		kind |= 1
	}
	c.hashNumbers(kind, uint64(len(key)), uint64(len(value)))
	_, _ = c.digest.Write(key)
	_, _ = c.digest.Write(value)
}

// put writes a row of the core's own tables.
func (c *State) put(table store.Table, key, value []byte) {
	c.hashRow(table, key, value, false)
	c.tx.Put(table, key, value)
}

// delete deletes a row of the core's own tables.
func (c *State) delete(table store.Table, key []byte) {
	c.hashRow(table, key, nil, true)
	c.tx.Delete(table, key)
}

// endHash finishes the hash of the entry at index. It is called before the applied index advances.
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

// keepCheckpoint adds the newest checkpoint to the list that Checkpoints returns.
func (c *State) keepCheckpoint() {
	kept := AddCheckpoint(*c.checkpoints.Load(), c.meta.Checkpoint)
	c.checkpoints.Store(&kept)
}

// AddCheckpoint returns kept with newest appended, and drops the oldest checkpoint if the list is full. It does not
// modify kept.
func AddCheckpoint(kept []Checkpoint, newest Checkpoint) []Checkpoint {
	if newest.Index == 0 || len(kept) > 0 && kept[len(kept)-1] == newest {
		return kept
	}
	drop := max(0, len(kept)+1-keptCheckpoints)
	return append(append([]Checkpoint(nil), kept[drop:]...), newest)
}

// Checkpoints returns the newest hashes, oldest first. Any goroutine may call it.
func (c *State) Checkpoints() []Checkpoint { return *c.checkpoints.Load() }

// hashConfiguration makes a configuration part of the chain.
func (c *State) hashConfiguration(configuration []byte) {
	c.beginHash()
	c.results, c.fingerprints = nil, c.fingerprints[:0] // drop the values of the previous entry
	c.hashRow(c.tables.meta, configurationKey, configuration, false)
}
