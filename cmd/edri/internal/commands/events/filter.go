package events

import (
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
)

// filterFlags are the flags that select events.
type filterFlags struct {
	query        client.Query
	types        []string
	since, until string
	consistency  string
}

func (f *filterFlags) register(flags *pflag.FlagSet) {
	q := &f.query
	flagvalue.SelectVar(flags, &q.Stream, "stream", "only this stream")
	flagvalue.SelectVar(flags, &q.StreamPrefix, "stream-prefix", "only streams with this prefix, such as account/")
	flags.StringSliceVar(&f.types, "type", nil, "only these types, separated by commas; may be repeated")
	flagvalue.SelectVar(flags, &q.TypePrefix, "type-prefix", "only types with this prefix")
	flagvalue.SelectVar(flags, &q.Subject, "subject", "only this subject")
	flagvalue.SelectVar(flags, &q.Source, "source", "only this source")
	flagvalue.SelectVar(flags, &q.Correlation, "correlation", "only this correlation id")
	flagvalue.SelectVar(flags, &q.Actor, "actor", "only events appended by this principal, such as token/billing")
	flagvalue.SelectVar(flags, &q.EventID, "event-id", "only events with this id; this filter uses no index")
	flagvalue.SelectVar(flags, &q.Where, "where", "only events that meet this condition, such as data.total > 100; see 'edri events query --help'")
	flags.BoolVar(&q.HideOwn, "hide-own", false, "leave out edri's own events, such as the histories of runs")
	flags.Uint64Var((*uint64)(&q.From), "from", 0, "first position")
	flags.Uint64Var((*uint64)(&q.To), "to", 0, "last position")
	flagvalue.SelectVar(flags, &f.since, "since", "committed at or after this time, such as 2026-12-18 or 2026-12-18 10:00 in UTC, or how long ago, such as 1d")
	flagvalue.SelectVar(flags, &f.until, "until", "committed at or before this time, in the format of --since; a date needs a time")
	flags.Uint64Var(&q.Limit, "limit", 0, "maximum number of events; 0 for all")
	flags.StringVar(&q.Cursor, "cursor", "", "resume at this cursor from an earlier read with the same filter")
	flags.StringVar(&f.consistency, "consistency", "auto", flagvalue.EventConsistencyUsage)
	flags.Uint64Var((*uint64)(&q.MinPosition), "min-position", 0, "wait until the node has caught up to this event position, such as one that an append returned")
}

func (f *filterFlags) parse() (q client.Query, err error) {
	q = f.query
	if strings.Join(f.types, ",") != "" {
		q.Types = client.TypesOf(f.types...)
	}
	now := time.Now()
	if q.Since, err = flagvalue.ParseWhen("since", f.since, now); err != nil {
		return q, err
	}
	if err := flagvalue.CheckUpperBound("until", f.until); err != nil {
		return q, err
	}
	if q.Until, err = flagvalue.ParseWhen("until", f.until, now); err != nil {
		return q, err
	}
	q.Consistency, err = flagvalue.ParseEventConsistency(f.consistency)
	return q, err
}
