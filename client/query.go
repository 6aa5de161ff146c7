package client

import (
	"math"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/event"
)

// Query selects recorded events. A zero field matches all events.
type Query struct {
	Stream       string // events of this stream
	StreamPrefix string // events of all streams with this prefix, such as "account/"
	// StreamPrefixes selects the events of all streams that begin with one of the prefixes. It uses no index, so it
	// is meant for Client.Tail, which follows new events.
	StreamPrefixes Prefixes
	Type           string // events of exactly this type
	Types          Types  // events of any of these types, or of the type in the field Type
	TypePrefix     string // events whose type starts with this prefix
	Subject        string // events with this subject
	Source         string // events with this source
	Correlation    string // events with this correlation id
	Actor          string // events that this principal appended
	// EventID selects the events with this id. It uses no index, so narrow the read in other ways too.
	EventID string
	// HideOwn leaves out edri's own events, such as the histories of runs and the changes of keys.
	HideOwn bool
	// From and To limit the read to a range of positions. Both ends are included.
	From, To event.Position
	// Since and Until limit the read to a range of commit times. Both ends are included.
	Since, Until time.Time
	// Reverse reads from the newest event to the oldest. Client.Tail does not support it.
	Reverse bool
	// Limit is the maximum number of events to read; 0 means all.
	Limit uint64
	// Cursor resumes an earlier read that had the same filter and direction. Take the value from Reader.Cursor.
	Cursor string
	// Epoch is the cluster epoch to which the positions belong. A cluster with another epoch
	// refuses the read with epoch_changed. Zero accepts any epoch. See Client.Epoch.
	Epoch event.Epoch

	Consistency Consistency // how fresh the answer must be
	// MinPosition makes the read wait until the node has applied the position, such as that of another client's write.
	MinPosition event.Position

	// The field Where is a condition that the node checks for each event that the other fields select. It uses no
	// index.
	//
	//	data.customer = "c-17" and data.items[*].price > 9.5 and time >= "2026-03-01"
	//
	// A condition can test paths into the JSON data, id, type, source, subject, stream, ext.NAME and the event's time.
	// The operators are =, !=, <, <=, >, >=, "in (a, b)", "prefix", "contains", "exists FIELD", "and", "or" and "not".
	// A missing value, or a value of another type, is neither equal, less nor greater. A relative time such as "1d"
	// counts from the beginning of the read, also after a Cursor.
	//
	// The operators <, <=, > and >= compare a number with a numeric string by value. They compare two strings
	// chronologically if both are times. An event without a time is compared by its stamp.
	//
	// A read fails with the code invalid if the condition misreads a value, as data.total = 1250 does with "1250.00". A
	// tail is refused only when it begins. To overrule this check, put the condition into unchecked(…).
	Where string
	// LenientWhere reports misread values to Reader.OnWhereWarnings, and lets the read go on. It is for a program that
	// follows the history with repeated reads, and must not stop at a later event.
	LenientWhere bool
	// StrictWhere evaluates the Where condition as clusters did before feature level 6. Comparisons then do not
	// convert strings to numbers or times, and do not use the stamp of an event that has no time.
	StrictWhere bool
}

// Types is a list of event types. It is not a slice, so that Query values can be compared with ==.
type Types struct {
	joined string
	empty  hiddenFlag // TypesOf got no type
}

// separator joins names in Types and Prefixes. No name contains it, because it is not valid UTF-8.
const separator = "\xff"

// TypesOf returns the given event types as a value for Query.Types. A read refuses an empty list.
func TypesOf(types ...string) Types {
	joined := strings.Join(types, separator)
	return Types{joined: joined, empty: hide(joined == "")}
}

// List returns the types.
func (t Types) List() []string { return split(t.joined) }

func split(joined string) []string {
	if joined == "" {
		return nil
	}
	return strings.Split(joined, separator)
}

// Prefixes is a list of name prefixes. Like Types, it can be compared with ==.
type Prefixes struct {
	joined string
	empty  hiddenFlag // PrefixesOf got no prefix, or an empty one
}

// PrefixesOf returns the given prefixes as a value for Query.StreamPrefixes. A read refuses an empty list or prefix.
func PrefixesOf(prefixes ...string) Prefixes {
	if len(prefixes) == 0 || slices.Contains(prefixes, "") {
		return Prefixes{empty: hide(true)}
	}
	return Prefixes{joined: strings.Join(prefixes, separator)}
}

// List returns the prefixes, or nil if they select all streams.
func (p Prefixes) List() []string { return split(p.joined) }

// hiddenFlag is a boolean that == ignores, because its two values are 0 and -0. Programs compare an empty list of a
// Query with the zero value, but Query.check must tell the two apart.
type hiddenFlag float64

func hide(set bool) hiddenFlag {
	if set {
		return hiddenFlag(math.Copysign(0, -1))
	}
	return 0
}

func (f hiddenFlag) isSet() bool { return math.Signbit(float64(f)) }

// check refuses an empty list, which would select all events.
func (q *Query) check() error {
	switch {
	case q.Types.empty.isSet():
		return event.Errorf(event.CodeInvalid, "Query.Types: TypesOf got no type; to read all types, leave the field unset")
	case q.StreamPrefixes.empty.isSet():
		return event.Errorf(event.CodeInvalid, "Query.StreamPrefixes: PrefixesOf got no prefix, or an empty one; to read all streams, leave the field unset")
	}
	return nil
}

func (q *Query) request(f nodes.Freshness) *edriv1.ReadRequest {
	request := &edriv1.ReadRequest{
		Stream: q.Stream, StreamPrefix: q.StreamPrefix, StreamPrefixes: q.StreamPrefixes.List(), Type: q.Type, Types: q.Types.List(), TypePrefix: q.TypePrefix,
		Subject: q.Subject, Source: q.Source, Correlation: q.Correlation, Actor: q.Actor,
		EventId: q.EventID, HideOwn: q.HideOwn, Where: q.Where,
		From: uint64(q.From), To: uint64(q.To),
		Since: max(nanoseconds(q.Since), 0), Until: nanoseconds(q.Until),
		Reverse: q.Reverse, Limit: q.Limit, Cursor: q.Cursor,
		Consistency: f.Wire(), MinPosition: uint64(f.Min),
	}
	if !q.Epoch.IsZero() {
		request.Epoch = q.Epoch[:]
	}
	return request
}

// nanoseconds converts a time for a request. The zero time becomes 0, and a time outside the range of int64 becomes the
// nearest value.
func nanoseconds(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return int64(t.Sub(time.Unix(0, 0))) // unlike UnixNano, Sub does not overflow
}

// Query must stay comparable, because programs compare queries and use them as map keys.
var _ = map[Query]struct{}{}
