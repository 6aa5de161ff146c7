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
