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

// SearchID is an ID in a stream whose filter may have relative times, and whose reader may have lost a permission.
type SearchID struct {
	ID ID
	// Began is the time from which these times count, in nanoseconds since 1970. Unless it is 0, it follows
	// the ID after a tilde.
	Began int64
	// Accepted is the position up to which the stream does without the permissions that its reader has lost. Unless it
	// is 0, it comes last, after an underscore.
	Accepted event.Position
}

// ParseSearchID is ParseID for a SearchID.
func ParseSearchID(s string) (SearchID, error) {
	rest, suffix, _ := strings.Cut(s, "_")
	accepted, err := strconv.ParseUint(suffix, 10, 64)
	if err != nil || accepted == 0 {
		rest, accepted = s, 0
	}
	place, suffix, _ := strings.Cut(rest, "~")
	began, err := strconv.ParseInt(suffix, 10, 64)
	if err != nil || began <= 0 {
		place, began = rest, 0
	}
	id, err := ParseID(place)
	return SearchID{id, began, event.Position(accepted)}, err
}

func (id SearchID) append(b []byte) []byte {
	b = id.ID.append(b)
	if id.Began != 0 {
		b = strconv.AppendInt(append(b, '~'), id.Began, 10)
	}
	if id.Accepted != 0 {
		b = strconv.AppendUint(append(b, '_'), uint64(id.Accepted), 10)
	}
	return b
}

func (id SearchID) isKnown() bool { return id.ID.isKnown() }

// AnyID is the id of a message.
type AnyID interface {
	ID | SearchID
	append(b []byte) []byte
	isKnown() bool
}
