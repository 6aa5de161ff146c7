package core

const (
	// defaultHashInterval is the default number of Raft entries between the points at which nodes compare
	// the hashes of their states.
	defaultHashInterval = 10_000
	keptCheckpoints     = 16
)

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
func (c *State) Checkpoints() []Checkpoint { return *c.applier.checkpoints.Load() }

// advance finishes the hash of a Raft entry's effects, and records the entry as applied.
func (c *applier) advance(index, term uint64) {
	m := &c.meta
	m.Floor = c.recent.Floor()
	m.Hash = c.hash.End(index, term, m, c.results, c.recent.OfEntry())
	if at := index / c.hashInterval * c.hashInterval; at > m.Checkpoint.Index {
		m.Checkpoint = Checkpoint{Index: at, Hash: m.Hash}
		kept := AddCheckpoint(*c.checkpoints.Load(), m.Checkpoint)
		c.checkpoints.Store(&kept)
	}
	m.Index, m.Term = index, term
	c.changed = true
}
