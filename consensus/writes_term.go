package consensus

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/hashicorp/raft"
)

// errOtherTerm says that Raft took none of the entries that it was about to store together.
var errOtherTerm = errors.New("an entry was proposed in another term")

// inTerm returns an entry that stands in the log as one of this term, or never.
//
// Raft takes an entry whenever this node leads. One that was on its way while the node lost
// the leadership and won it again would get into the log in the later term, when others may have
// concluded from an entry of a term in between that it never will. So the entry names its
// term on its way to the log, where the name is removed (Raft's Extensions are made for that).
func inTerm(entry []byte, term uint64) raft.Log {
	return raft.Log{Data: entry, Extensions: binary.BigEndian.AppendUint64(nil, term)}
}

// checkTerms refuses entries that Raft is about to store in another term than they name. Raft
// then steps down, which costs an election: it cannot leave out a single entry.
func checkTerms(entries []*raft.Log) error {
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
