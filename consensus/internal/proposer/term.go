package proposer

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/hashicorp/raft"
)

// errOtherTerm means that a whole batch of entries was rejected, because one entry was proposed for another term.
var errOtherTerm = errors.New("an entry was proposed in another term")

// InTerm returns a log entry that can be stored only in the given term.
//
// Raft accepts an entry whenever this node leads. If the node lost and regained the leadership while the entry was
// queued, the entry would be stored in the later term. By then, other nodes may have seen a term in between and
// concluded that the entry is lost. So the entry carries its term in Extensions, and CheckTerms checks and removes it.
func InTerm(entry []byte, term uint64) raft.Log {
	return raft.Log{Data: entry, Extensions: binary.BigEndian.AppendUint64(nil, term)}
}

// CheckTerms fails if Raft is about to store an entry in a term other than the term for which the entry was proposed
// (see InTerm). Raft cannot skip a single entry, so the leader then steps down, which costs an election.
func CheckTerms(entries []*raft.Log) error {
	for _, l := range entries {
		if len(l.Extensions) == 8 && binary.BigEndian.Uint64(l.Extensions) != l.Term {
			return fmt.Errorf("%w: %d, not %d", errOtherTerm, binary.BigEndian.Uint64(l.Extensions), l.Term)
		}
	}
	for _, l := range entries {
		l.Extensions = nil
	}
	return nil
}
