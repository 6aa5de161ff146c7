package reading

import (
	"cmp"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/server/api/internal/lists"
)

// maxTypes bounds how many lists of positions a read has open.
const maxTypes = 1000

// maxPrefixes bounds the work for each event that a read looks at.
const maxPrefixes = 100

// NewQuery checks a request's selection and returns it as a query.
func NewQuery(r *edriv1.ReadRequest) (log.Query, error) {
	q := log.Query{
		Stream: r.Stream, StreamPrefix: r.StreamPrefix, Types: r.Types, TypePrefix: r.TypePrefix,
		Subject: r.Subject, Source: r.Source, Correlation: r.Correlation, Actor: r.Actor,
		From: event.Position(r.From), To: event.Position(r.To),
		Since: r.Since, Until: r.Until, Reverse: r.Reverse,
		EventID: r.EventId, HideOwn: r.HideOwn,
	}
	q.StreamPrefixes = r.StreamPrefixes
	if len(q.StreamPrefixes) > maxPrefixes {
		return q, event.TooLarge("stream_prefixes of a read", int64(len(q.StreamPrefixes)), maxPrefixes)
	}
	for _, prefix := range q.StreamPrefixes {
		if err := event.CheckStream("stream_prefixes", prefix); err != nil {
			return q, err
		}
	}
	if r.Type != "" {
		q.Types = append([]string{r.Type}, r.Types...)
	}
	if len(q.Types) > maxTypes {
		return q, event.TooLarge("types of a read", int64(len(q.Types)), maxTypes)
	}
	for _, typ := range q.Types {
		if err := cmp.Or(event.CheckName("type", typ), event.CheckSelectedType(typ, false)); err != nil {
			return q, err
		}
	}
	for _, name := range []struct{ what, value string }{
		{"stream", q.Stream}, {"stream_prefix", q.StreamPrefix}, {"subject", q.Subject},
		{"source", q.Source}, {"correlation", q.Correlation}, {"actor", q.Actor},
	} {
		if name.value == "" {
			continue
		}
		if err := event.CheckStream(name.what, name.value); err != nil {
			return q, err
		}
	}
	if err := cmp.Or(lists.CheckPrefix("type_prefix", q.TypePrefix), event.CheckSelectedType(q.TypePrefix, true)); err != nil {
		return q, err
	}
	switch {
	case q.From > q.To && q.To != 0:
		return q, event.Errorf(event.CodeInvalid, "from %d is after to %d", q.From, q.To)
	case q.Since < 0 || q.Until < 0:
		return q, event.Errorf(event.CodeInvalid, "since %d, until %d: times must not be before 1970", q.Since, q.Until)
	case q.Since > q.Until && q.Until != 0:
		return q, event.Errorf(event.CodeInvalid, "since %s is after until %s", ShownStamp(q.Since), ShownStamp(q.Until))
	}
	return q, nil
}

// ShownStamp formats nanoseconds since 1970 for a message.
func ShownStamp(t int64) string { return time.Unix(0, t).UTC().Format(time.RFC3339Nano) }
