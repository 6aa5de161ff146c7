package workflowstest

import (
	"context"
	"iter"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/log"
)

// Read returns the events that match, like [client.Client.Read]. Let a step read through an interface with this
// method, and give it the client in the program and the Cluster in a test.
//
// Every read is linearizable. Read refuses a Query with a Cursor, and gives no warnings.
func (c *Cluster) Read(ctx context.Context, q client.Query) iter.Seq2[event.Recorded, error] {
	return func(yield func(event.Recorded, error) bool) {
		found, err := c.search(ctx, &q)
		if err != nil {
			yield(event.Recorded{}, err)
			return
		}
		for _, e := range found {
			if !yield(e, nil) {
				return
			}
		}
	}
}

func (c *Cluster) search(ctx context.Context, q *client.Query) ([]event.Recorded, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if q.Cursor != "" {
		return nil, event.Errorf(event.CodeInvalid, "the test cluster has no cursors: continue a read with Query.From")
	}
	where, err := filter.ParseWhere(q.Where, time.Now())
	if err != nil {
		return nil, err
	}
	if q.StrictWhere {
		where = where.Strict()
	}
	var found []event.Recorded
	err = c.scan(journalQuery(q), where, func(e event.Recorded) bool {
		found = append(found, e)
		return uint64(len(found)) != q.Limit
	})
	return found, err
}

// journalQuery returns the part of a query that the journal evaluates.
func journalQuery(q *client.Query) log.Query {
	types := q.Types.List()
	if q.Type != "" {
		types = append(types, q.Type)
	}
	return log.Query{
		Stream: q.Stream, StreamPrefix: q.StreamPrefix, StreamPrefixes: q.StreamPrefixes.List(), Types: types, TypePrefix: q.TypePrefix,
		Subject: q.Subject, Source: q.Source, Correlation: q.Correlation, Actor: q.Actor, EventID: q.EventID, HideOwn: q.HideOwn,
		From: q.From, To: q.To, Since: stampOf(q.Since), Until: stampOf(q.Until), Reverse: q.Reverse,
	}
}

// stampOf returns a bound of a query in nanoseconds since 1970, or 0 for no bound.
func stampOf(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return max(int64(t.Sub(time.Unix(0, 0))), 1) // unlike UnixNano, Sub does not overflow
}

// read returns the events that a query selects.
func (c *Cluster) read(q log.Query) (found []event.Recorded, err error) {
	err = c.scan(q, nil, func(e event.Recorded) bool {
		found = append(found, e)
		return true
	})
	return found, err
}

// scan passes the events that a query and a condition select to yield, until it returns false. The condition may be nil.
func (c *Cluster) scan(q log.Query, where *filter.Where, yield func(event.Recorded) bool) error {
	v := c.state.View()
	defer v.Close()
	records := v.Journal().Read(q)
	defer records.Close()
	for records.Next() {
		r := records.Record().Clone()
		header, err := event.ScanHeader(r.Event)
		if err != nil {
			return err
		}
		if !where.Matches(&header, r.Stream, r.Stamp, new(filter.Cache)) {
			continue
		}
		e, err := event.DecodeEvent(r.Event)
		if err != nil {
			return err
		}
		if !yield(event.Recorded{Event: e, Position: r.Position, Revision: r.Revision, Stream: r.Stream, Stamp: time.Unix(0, r.Stamp).UTC()}) {
			break
		}
	}
	return records.Err()
}
