package sse

import (
	"strconv"
	"strings"

	"github.com/edri-io/edri/event"
)

// ID is a place in the history of a cluster: everything up to the position. As text it is
// EPOCH-POSITION, which browsers send back as Last-Event-ID.
type ID struct {
	Epoch    event.Epoch
	Position event.Position
}

// String returns the text that ParseID reads.
func (id ID) String() string { return string(id.append(nil)) }

func (id ID) append(b []byte) []byte {
	b = append(append(b, id.Epoch.String()...), '-')
	return strconv.AppendUint(b, uint64(id.Position), 10)
}

// ParseID reads the text of ID.String, and nothing else: any other text is an *event.Error
// invalid.
func ParseID(s string) (ID, error) {
	epoch, position, _ := strings.Cut(s, "-")
	e, err := event.ParseEpoch(epoch)
	n, wrong := strconv.ParseUint(position, 10, 64)
	id := ID{e, event.Position(n)}
	if err != nil || wrong != nil || e.IsZero() || id.String() != s {
		return ID{}, event.Errorf(event.CodeInvalid, "id %.60q: is not of the form EPOCH-POSITION; send the id of the last event that you got", s)
	}
	return id, nil
}
