package router

import (
	"bytes"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
)

// matches reports whether a subscription selects an event of a stream. It selects events that
// edri makes itself, such as dead letters, only if its filter names their type: else a handler
// could cause its own events without end.
func matches(s *event.Subscription, h *event.Header, stream string) bool {
	if prefix := reserved(h.Type); prefix != "" && !names(&s.Filter, prefix) {
		return false
	}
	return s.Selects(h, stream)
}

var reservedPrefixes = [...]string{"edri.", "io.serverlessworkflow."}

// reserved returns the prefix of a type that edri itself gives to events.
func reserved(typ []byte) string {
	for _, prefix := range reservedPrefixes {
		if bytes.HasPrefix(typ, []byte(prefix)) {
			return prefix
		}
	}
	return ""
}

// queryOf returns a query of the journal's indexes that selects at least the events of a
// subscription.
func queryOf(s *event.Subscription) log.Query {
	q := log.Query{Stream: s.Stream, StreamPrefix: s.StreamPrefix}
	narrow(&q, &s.Filter)
	return q
}

func narrow(q *log.Query, f *event.Filter) {
	for name, field := range map[string]*string{
		"source": &q.Source, "subject": &q.Subject, event.AttrCorrelation: &q.Correlation,
	} {
		if want, ok := f.Exact[name]; ok && *field == "" {
			*field = want
		}
	}
	if want, ok := f.Exact["type"]; ok && q.Types == nil {
		q.Types = []string{want}
	}
	if want, ok := f.Prefix["type"]; ok && q.TypePrefix == "" {
		q.TypePrefix = want
	}
	for i := range f.All {
		narrow(q, &f.All[i])
	}
}

func selects(s *Subscription, rec log.Record) (bool, error) {
	h, err := event.ScanHeader(rec.Event)
	return err == nil && matches(&s.Config, &h, rec.Stream), err
}
