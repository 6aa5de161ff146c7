package wake

import (
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
)

// attribute is a name of a record.
type attribute uint8

const (
	stream attribute = iota
	subject
	correlation
	eventType
	source
	actor
	streamAndSubject // with separator between them
	attributes
)

const separator = "\x00"

// term holds for the records whose attribute is a text, or begins with it.
type term struct {
	attribute attribute
	prefix    bool
	text      string
}

// clause holds if one of its terms holds.
type clause []term

// Filter selects the records that wake a sleeper. The zero Filter selects all records.
type Filter struct {
	clauses []clause // all must hold
}

// everything holds for each record.
var everything = clause{{attribute: stream, prefix: true}}

// OfQuery selects the records that have the names which a query asks for.
func OfQuery(q *log.Query) Filter {
	var f Filter
	f.require(stream, false, q.Stream)
	f.require(subject, false, q.Subject)
	f.require(correlation, false, q.Correlation)
	f.require(stream, true, q.StreamPrefix)
	f.require(stream, true, q.StreamPrefixes...)
	f.require(eventType, false, q.Types...)
	f.require(eventType, true, q.TypePrefix)
	f.require(source, false, q.Source)
	f.require(actor, false, q.Actor)
	return f
}

// OfSubject selects the records of a stream that have a subject, or a subject with that prefix. It also
// selects the stream's records that have no subject.
func OfSubject(inStream, text string, prefix bool) Filter {
	return Filter{[]clause{{
		{streamAndSubject, prefix, inStream + separator + text},
		{streamAndSubject, false, inStream + separator},
	}}}
}

// OfPatterns selects the records in the streams with a prefix whose type matches a pattern: a type, or its
// beginning and a star. Without patterns it selects none.
func OfPatterns(streamPrefix string, patterns []string) Filter {
	types := make(clause, len(patterns))
	for i, pattern := range patterns {
		text, prefix := strings.CutSuffix(pattern, "*")
		types[i] = term{eventType, prefix, text}
	}
	f := Filter{[]clause{types}}
	f.require(stream, true, streamPrefix)
	return f
}

// require adds a clause with a term for each text. An empty text does not restrict, as in a query.
func (f *Filter) require(a attribute, prefix bool, texts ...string) {
	if len(texts) == 0 || slices.Contains(texts, "") {
		return
	}
	c := make(clause, len(texts))
	for i, text := range texts {
		c[i] = term{a, prefix, text}
	}
	f.clauses = append(f.clauses, c)
}

func (f *Filter) matches(n *names) bool {
	for _, c := range f.clauses {
		if !slices.ContainsFunc(c, n.have) {
			return false
		}
	}
	return true
}

// names are the attributes of one record. They are valid as long as the record.
type names [attributes][]byte

// read replaces the names, and reuses their memory.
func (n *names) read(r *log.Record) {
	scanned := event.ScanNames(r.Event)
	n[subject], n[correlation], n[eventType], n[source] = scanned.Subject, scanned.Correlation, scanned.Type, scanned.Source
	n[actor] = append(n[actor][:0], r.Actor...)
	both := append(n[streamAndSubject][:0], r.Stream...)
	both = append(append(both, separator...), scanned.Subject...)
	n[streamAndSubject], n[stream] = both, both[:len(r.Stream)]
}

func (n *names) have(t term) bool {
	name := n[t.attribute]
	if t.prefix && len(name) > len(t.text) {
		name = name[:len(t.text)]
	}
	return string(name) == t.text
}
