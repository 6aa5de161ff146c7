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

func (id ID) isKnown() bool { return !id.Epoch.IsZero() }

// SearchID is an ID in a stream whose filter may have relative times.
type SearchID struct {
	ID ID
	// Began is the time from which these times count, in nanoseconds since 1970. Unless it is 0, it follows
	// the ID after a tilde.
	Began int64
}

// ParseSearchID is ParseID for a SearchID.
func ParseSearchID(s string) (SearchID, error) {
	place, suffix, _ := strings.Cut(s, "~")
	began, err := strconv.ParseInt(suffix, 10, 64)
	if err != nil || began <= 0 {
		place, began = s, 0
	}
	id, err := ParseID(place)
	return SearchID{id, began}, err
}

func (id SearchID) append(b []byte) []byte {
	b = id.ID.append(b)
	if id.Began == 0 {
		return b
	}
	return strconv.AppendInt(append(b, '~'), id.Began, 10)
}

func (id SearchID) isKnown() bool { return id.ID.isKnown() }

// AnyID is the id of a message.
type AnyID interface {
	ID | SearchID
	append(b []byte) []byte
	isKnown() bool
}
