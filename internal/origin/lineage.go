package origin

import (
	"encoding/binary"
	"errors"
	"math"

	"github.com/edri-io/edri/event"
)

// MovedWarning is the message that a client logs when it finds another epoch.
const MovedWarning = "the client has moved to another epoch: the cluster was restored or replaced, or the addresses are of separate clusters"

// Lineage has the epochs of a cluster, oldest first. It is empty if the cluster is not known.
type Lineage []Branch

// Branch is an epoch, which shares the positions up to After with the epoch before it.
type Branch struct {
	Epoch event.Epoch
	After event.Position
}

// Cluster returns the cluster's id.
func (l Lineage) Cluster() event.Epoch {
	if len(l) == 0 {
		return event.Epoch{}
	}
	return l[0].Epoch
}

// Current returns the newest epoch.
func (l Lineage) Current() event.Epoch {
	if len(l) == 0 {
		return event.Epoch{}
	}
	return l[len(l)-1].Epoch
}

// At returns the epoch in which the event at a position was appended.
func (l Lineage) At(position event.Position) event.Epoch {
	for len(l) > 1 && position <= l[len(l)-1].After {
		l = l[:len(l)-1]
	}
	return l.Current()
}

// Shared returns the last position that has the same event in two lineages of one cluster.
func (l Lineage) Shared(other Lineage) event.Position {
	n := 0
	for n < len(l) && n < len(other) && l[n] == other[n] {
		n++
	}
	shared := event.Position(math.MaxUint64)
	if n < len(l) {
		shared = l[n].After
	}
	if n < len(other) {
		shared = min(shared, other[n].After)
	}
	return shared
}

// Append appends for each branch: 16 bytes of epoch | uvarint position.
func (l Lineage) Append(dst []byte) []byte {
	for _, b := range l {
		dst = binary.AppendUvarint(append(dst, b.Epoch[:]...), uint64(b.After))
	}
	return dst
}

// ParseLineage is the inverse of Lineage.Append.
func ParseLineage(b []byte) (l Lineage, err error) {
	for len(b) > 0 {
		after, n := binary.Uvarint(b[min(idBytes, len(b)):])
		if n <= 0 {
			return nil, errors.New("malformed lineage")
		}
		l = append(l, Branch{event.Epoch(b), event.Position(after)})
		b = b[idBytes+n:]
	}
	return l, nil
}
