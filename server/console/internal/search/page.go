package search

import (
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/runoutput"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/console/internal/ui"
)

// A page that no index helps searches only so many positions. The first page is read again and again,
// and the others seldom.
const (
	FirstSpan = 20_000
	NextSpan  = 2_000_000
)

// Row is what a list keeps of an event, so that fifty large events need little memory.
type Row struct {
	Position              event.Position
	Stamp                 time.Time
	Type, Stream, Preview string
}

func newEventRow(e *event.Recorded) Row {
	return Row{e.Position, e.Stamp, strings.Clone(e.Type), strings.Clone(e.Stream), strings.Clone(show.Preview(e.Data))}
}

// Page is one page of a search.
type Page struct {
	Rows []Row
	Next event.Position // begins the next page; 0: none follows
	// StoppedAt is the position at which the search stopped before the page was full; 0: it did not.
	StoppedAt event.Position
}

// readRows returns the first n events of a query, and the position of the next one; 0: none follows.
func readRows(v *ui.Visit, q client.Query, n int) (rows []Row, next event.Position, err error) {
	q.Limit = uint64(n) + 1
	for e, err := range v.ReadEvents(q) {
		if err != nil {
			return nil, 0, err
		}
		if len(rows) == n {
			return rows, e.Position, nil
		}
		rows = append(rows, newEventRow(&e))
	}
	return rows, 0, nil
}

// indexedPart returns a query without the conditions that no index has.
func indexedPart(q client.Query) client.Query {
	q.Actor, q.EventID, q.Where = "", "", ""
	q.HideOwn = false
	return q
}

// LacksIndex reports whether a query has a condition that no index has.
func LacksIndex(q client.Query) bool { return q != indexedPart(q) }

// NearEnd returns the bound at which a query begins to read.
func NearEnd(q *client.Query) *event.Position {
	if q.Reverse {
		return &q.To
	}
	return &q.From
}

// Events is readRows, but looks at no more than span positions if no index helps.
func Events(v *ui.Visit, q client.Query, n int, span event.Position) (found Page, err error) {
	beyond, last, err := limitToSpan(v, &q, span)
	if err != nil {
		return found, err
	}
	found.Rows, found.Next, err = readRows(v, q, n)
	if found.Next == 0 && err == nil {
		found.Next, found.StoppedAt = beyond, last
	}
	return found, err
}

// limitToSpan ends a query after span positions if no index helps. It returns the first position that is
// left out and the last that is not, or zeros if it leaves out nothing.
func limitToSpan(v *ui.Visit, q *client.Query, span event.Position) (beyond, last event.Position, err error) {
	if !LacksIndex(*q) {
		return 0, 0, nil
	}
	beyond, err = beyondSpan(v, indexedPart(*q), span)
	if beyond == 0 {
		return 0, 0, err
	}
	if q.Reverse {
		q.From = beyond + 1
		return beyond, q.From, nil
	}
	q.To = beyond - 1
	return beyond, q.To, nil
}

// Latest returns the user's newest events. It returns edri's own if they fill the searched span.
func Latest(v *ui.Visit, n int) ([]Row, error) {
	found, err := Events(v, client.Query{Reverse: true, HideOwn: true, Where: WithoutOutput(v, "")}, n, FirstSpan)
	if len(found.Rows) == 0 && found.StoppedAt != 0 {
		found, err = Events(v, client.Query{Reverse: true}, n, FirstSpan)
	}
	return found.Rows, err
}

// beyondSpan returns the position that is span away from a query's first event, or 0 if no event is that far away.
func beyondSpan(v *ui.Visit, q client.Query, span event.Position) (event.Position, error) {
	first, found, err := v.OneEvent(q)
	if !found || q.Reverse && first.Position <= span {
		return 0, err
	}
	beyond := first.Position + span
	if q.Reverse {
		beyond = first.Position - span
	}
	*NearEnd(&q) = beyond
	if _, found, _ := v.OneEvent(q); !found { // the search itself reports an error
		return 0, nil
	}
	return beyond, nil
}

// notOutput is the condition that leaves out the output of runs. For the API, that output is not edri's own.
const notOutput = `not (source = "` + runoutput.Source + `" and stream prefix "` + runoutput.StreamPrefix + `")`

// WithoutOutput adds notOutput to a condition, if the cluster has any output.
func WithoutOutput(v *ui.Visit, where string) string {
	streams, _, _ := v.Client.StreamPage(v.Ctx, runoutput.StreamPrefix, "", 1) // the user may lack the right, and then sees no output
	switch {
	case len(streams) == 0:
		return where
	case strings.TrimSpace(where) == "":
		return notOutput
	}
	return "(" + where + ") and " + notOutput
}
