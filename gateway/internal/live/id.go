package live

import (
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/sse"
)

// ID is a place in the history of a cluster: everything up to the position. As text it is
// EPOCH-POSITION, which browsers send back as Last-Event-ID.
type ID struct {
	Epoch    event.Epoch
	Position event.Position
}

// String returns the text that ParseID reads.
func (id ID) String() string { return sse.ID(id).String() }

// ParseID reads the text of ID.String, and nothing else: any other text is an *event.Error
// invalid.
func ParseID(s string) (ID, error) {
	id, err := sse.ParseID(s)
	return ID(id), err
}
