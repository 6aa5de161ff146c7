package subconfig

import (
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
)

// Query returns an index query that finds all events of a subscription. It may find other events too.
func Query(s *event.Subscription) log.Query {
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
