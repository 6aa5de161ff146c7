package log

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"strconv"
	"strings"

	"github.com/edri-io/edri/event"
)

// Query selects records. A record must match every field that is set; an empty field or
// 0 does not restrict.
type Query struct {
	Stream       string   // events of this stream
	StreamPrefix string   // such as "account/" for all accounts
	Types        []string // of which a record has one
	TypePrefix   string   // events whose type starts with this prefix
	Subject      string   // events with this subject
	Source       string   // events with this source
	Correlation  string   // events with this correlation id
	Actor        string   // principal; no list has it, since few principals write most events
	// StreamPrefixes select the streams that begin with one of them. No list is searched for it: it
	// is for reads at the end of the journal.
	StreamPrefixes []string
	// EventID is the event's id. HideOwn leaves out edri's own events. No list is searched for either.
	EventID string
	HideOwn bool
	// WithBlobChunks includes the parts of blobs, which nobody may be given. It is for readers that count positions.
	WithBlobChunks bool
	// From and To are positions, both included.
	From, To event.Position
	// Since and Until bound the stamp in nanoseconds since 1970, both included.
	Since, Until int64
	// Reverse reads from the newest to the oldest.
	Reverse bool
}

// names returns the exact filters in the order of names.of.
func (q *Query) names() [numNames]string {
	return [numNames]string{q.Stream, q.Subject, q.Source, q.Correlation}
}

// filtered reports whether anything but positions and stamps restricts q.
func (q *Query) filtered() bool {
	return q.typed() || q.StreamPrefix != "" || q.names() != [numNames]string{}
}

// typed reports whether the type restricts q.
func (q *Query) typed() bool { return len(q.Types) > 0 || q.TypePrefix != "" }

// Matches reports whether q selects r.
func (q Query) Matches(r Record) bool {
	switch {
	case r.Position < q.From, q.To != 0 && r.Position > q.To:
		return false
	case q.Since != 0 && r.Stamp < q.Since, q.Until != 0 && r.Stamp > q.Until:
		return false
	case q.Stream != "" && r.Stream != q.Stream, !q.matchesUnlisted(&r):
		return false
	}
	return q.matchesNames(&r)
}

// matchesUnlisted reports whether q selects r by all that is in no list.
func (q *Query) matchesUnlisted(r *Record) bool {
	if q.HideOwn && bytes.HasPrefix(event.ScanNames(r.Event).Type, []byte(event.OwnTypePrefix)) {
		return false
	}
	if q.EventID != "" && !hasID(r, q.EventID) {
		return false
	}
	begins := func(prefix string) bool { return strings.HasPrefix(r.Stream, prefix) }
	return (q.Actor == "" || q.Actor == r.Actor) &&
		(len(q.StreamPrefixes) == 0 || slices.ContainsFunc(q.StreamPrefixes, begins))
}

func hasID(r *Record, id string) bool {
	header, err := event.ScanHeader(r.Event)
	return err == nil && string(header.ID) == id
}

func (q *Query) matchesNames(r *Record) bool {
	if !q.filtered() {
		return true
	}
	if !strings.HasPrefix(r.Stream, q.StreamPrefix) {
		return false
	}
	n := namesOf(r)
	for i, want := range q.names() {
		if want != "" && string(n.of[i]) != want {
			return false
		}
	}
	return q.matchesType(n.typ)
}

func (q *Query) matchesType(typ []byte) bool {
	is := func(want string) bool { return want == string(typ) }
	return (len(q.Types) == 0 || slices.ContainsFunc(q.Types, is)) && bytes.HasPrefix(typ, []byte(q.TypePrefix))
}

// Hash identifies the filter of q, without the bounds of positions and stamps: a cursor is
// good for another read of the same filter, whatever the order of its types. Cursors outlive
// releases, so that of one type stays as it is; several types follow the rest, and then the
// prefix of streams, after an empty text, which is no type, the actor after two, several
// prefixes after three, and HideOwn with the id after four.
func (q Query) Hash() [8]byte {
	types := slices.Compact(slices.Sorted(slices.Values(q.Types)))
	typ := ""
	if len(types) == 1 {
		typ, types = types[0], nil
	}
	texts := append([]string{q.Stream, typ, q.TypePrefix, q.Subject, q.Source, q.Correlation}, types...)
	if q.StreamPrefix != "" {
		texts = append(texts, "", q.StreamPrefix)
	}
	if q.Actor != "" {
		texts = append(texts, "", "", q.Actor)
	}
	if len(q.StreamPrefixes) > 0 {
		texts = append(append(texts, "", "", ""), slices.Compact(slices.Sorted(slices.Values(q.StreamPrefixes)))...)
	}
	if q.HideOwn || q.EventID != "" {
		texts = append(texts, "", "", "", "", strconv.FormatBool(q.HideOwn), q.EventID)
	}
	h := sha256.New()
	for _, s := range texts {
		h.Write(binary.AppendUvarint(nil, uint64(len(s))))
		h.Write([]byte(s))
	}
	return [8]byte(h.Sum(nil))
}
