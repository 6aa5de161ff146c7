package console

import (
	"bufio"
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/shell"
)

// consoleSource is the default source of the events that a person appends.
const consoleSource = "/edri/console"

func init() {
	addPage(page{Path: "events", Template: "events", Section: "events", Load: loadEvents})
	addDownload("events", downloadEvents)
	addAction(action{
		Name: "events.append", Label: "Append", Main: true,
		Needs: func(url.Values) []core.Right { return rights(core.Append, core.Streams, "") },
		Ask:   askAppend, Command: appendCommand, Do: doAppend,
	})
}

// eventFilter is a field of the search. Its name is also a parameter of GET /v1/events, and a flag of
// 'edri events query'.
type eventFilter struct {
	Name, Label, Example string
	prefix               bool // a * at the end selects by prefix
	Value                string
}

var eventFilters = []eventFilter{
	{Name: "type", Label: "Type", Example: "order.*", prefix: true},
	{Name: "stream", Label: "Stream", Example: "order/*", prefix: true},
	{Name: "subject", Label: "Subject"},
	{Name: "source", Label: "Source"},
	{Name: "correlation", Label: "Correlation"},
	{Name: "actor", Label: "Actor"},
	{Name: "since", Label: "Since", Example: "15m"},
	{Name: "until", Label: "Until (UTC)", Example: "2026-12-18"},
}

// selection is the search of the page, in the API's parameters.
func (v *visit) selection() url.Values {
	s := url.Values{}
	for _, f := range eventFilters {
		name, value := f.Name, v.query.Get(f.Name)
		if begin, cut := strings.CutSuffix(value, "*"); cut && f.prefix {
			name, value = name+"_prefix", begin
		}
		setPairs(s, []any{name, value})
	}
	return s
}

func queryOf(s url.Values) (q client.Query, err error) {
	q = client.Query{
		Type: s.Get("type"), TypePrefix: s.Get("type_prefix"), Stream: s.Get("stream"), StreamPrefix: s.Get("stream_prefix"),
		Subject: s.Get("subject"), Source: s.Get("source"), Correlation: s.Get("correlation"), Actor: s.Get("actor"),
	}
	if q.Since, err = commitTime(s.Get("since")); err == nil {
		q.Until, err = commitTime(s.Get("until"))
	}
	return q, err
}

// commitTime reads a time or an age, and moves it into the range of commit times.
func commitTime(text string) (time.Time, error) {
	if text == "" {
		return time.Time{}, nil
	}
	t, err := event.ParsePast(text, time.Now())
	return time.Unix(0, int64(min(max(t.Sub(time.Unix(0, 0)), 1), math.MaxInt64))), err
}

func parsePosition(text string) (event.Position, error) {
	n, err := strconv.ParseUint(strings.ReplaceAll(text, ",", ""), 10, 64)
	if err != nil || n == 0 {
		return 0, event.Errorf(event.CodeInvalid, "%q is not a position: 1, 2, 3 and so on", short(40, text))
	}
	return event.Position(n), nil
}

// eventRow is what a list keeps of an event, so that fifty large events need little memory.
type eventRow struct {
	Position              event.Position
	Stamp                 time.Time
	Type, Stream, Preview string
}

// readRows returns the newest n events of a query, and the position of the next one; 0: none follows.
func (v *visit) readRows(q client.Query, n int) (rows []eventRow, next event.Position, err error) {
	q.Reverse, q.Limit = true, uint64(n)+1
	for e, err := range v.client.Read(v.ctx, q) {
		if err != nil {
			return nil, 0, err
		}
		if len(rows) == n {
			return rows, e.Position, nil
		}
		rows = append(rows, eventRow{e.Position, e.Stamp, e.Type, e.Stream, preview(e.Data)})
	}
	return rows, 0, nil
}

// No index has the actors, so a page searches only so many positions. The first page is read again
// and again, and the others only once.
const (
	actorFirstPage = 20_000
	actorNextPage  = 2_000_000
)

// searchActor is readRows for a query with an actor. from is where it stopped, if older events are left to search.
func (v *visit) searchActor(q client.Query) (rows []eventRow, next, from event.Position, err error) {
	others, span := q, event.Position(actorFirstPage)
	others.Actor = ""
	if v.Still = q.To != 0; v.Still {
		span = actorNextPage
	}
	newest, _, err := v.readRows(others, 1)
	if len(newest) == 0 {
		return nil, 0, 0, err
	}
	if last := newest[0].Position; last > span {
		others.To = last - span
		if older, _, _ := v.readRows(others, 1); len(older) > 0 { // an error comes again below
			q.From = others.To + 1
		}
	}
	if rows, next, err = v.readRows(q, pageSize); next == 0 && q.From != 0 {
		return rows, q.From - 1, q.From, err
	}
	return rows, next, 0, err
}

type eventsPage struct {
	Filters  []eventFilter
	Filtered bool
	Rows     []eventRow
	Next     event.Position
	// SearchedFrom is the position at which a search stopped before the page was full; 0: it did not.
	SearchedFrom event.Position
	// Err is shown under the search, so that the user can correct it.
	Err                     error
	Command, Curl, Download string
}

func loadEvents(v *visit) (any, error) {
	s := v.selection()
	p := eventsPage{Filtered: len(s) > 0, Curl: `curl -sS "$EDRI_URL` + address("/v1/events", s) + `"`}
	c, download := shell.Edri("events query"), url.Values{}
	for _, f := range eventFilters {
		f.Value = v.query.Get(f.Name)
		p.Filters = append(p.Filters, f)
		setPairs(download, []any{f.Name, f.Value})
		for _, name := range []string{f.Name, f.Name + "_prefix"} {
			if s.Has(name) {
				c = c.Flag(strings.ReplaceAll(name, "_", "-"), s.Get(name))
			}
		}
	}
	p.Command, p.Download = c.String(), address(Base+"download/events", download)
	q, err := queryOf(s)
	if to := v.query.Get("to"); err == nil && to != "" {
		q.To, err = parsePosition(to)
	}
	if err == nil && q.Actor != "" {
		p.Rows, p.Next, p.SearchedFrom, err = v.searchActor(q)
	} else if err == nil {
		p.Rows, p.Next, err = v.readRows(q, pageSize)
	}
	switch event.CodeOf(err) {
	case event.CodeUnavailable, event.CodeNotLeader:
		return nil, err
	}
	p.Err = err
	return p, nil
}

// downloadEvents writes all events of the search, oldest first, as 'edri events import' reads them.
func downloadEvents(v *visit, w http.ResponseWriter) error {
	q, err := queryOf(v.selection())
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", "application/x-ndjson")
	w.Header().Set("Content-Disposition", `attachment; filename="events.ndjson"`)
	out := bufio.NewWriterSize(w, 64<<10)
	for e, err := range v.client.Read(v.ctx, q) {
		if err == nil {
			_, err = out.Write(append(e.AppendJSON(out.AvailableBuffer()), '\n'))
		}
		if err != nil {
			return err
		}
	}
	return out.Flush()
}

func askAppend(_ *visit, a url.Values) (dialog, error) {
	exactly := func(name string) string {
		if strings.HasSuffix(a.Get(name), "*") {
			return ""
		}
		return a.Get(name)
	}
	return dialog{
		Title: "Append an event", Text: "Subscriptions get the event at once. It cannot be taken back.",
		Fields: []field{
			{Name: "type", Label: "Type", Value: exactly("type"), Required: true},
			{Name: "stream", Label: "Stream", Value: exactly("stream"), Required: true},
			{Name: "data", Label: "Data", Hint: "JSON, or nothing", Lines: 5},
			{Name: "subject", Label: "Subject"},
			{Name: "correlation", Label: "Correlation"},
			{Name: "source", Label: "Source", Value: consoleSource, Required: true},
		},
	}, nil
}

func appendCommand(a url.Values) string {
	c := shell.Edri("events append")
	for _, name := range []string{"type", "stream", "subject", "correlation", "source", "data"} {
		if value := a.Get(name); len(value) > maxCommandData {
			c = c.Flag(name+"-file", "FILE")
		} else if value != "" {
			c = c.Flag(name, value)
		}
	}
	return c.String()
}

func doAppend(v *visit, a url.Values) (outcome, error) {
	// With the click's id, the cluster also knows a repeat that reaches another node.
	e := event.Event{ID: v.once, Type: a.Get("type"), Subject: a.Get("subject"), Source: cmp.Or(a.Get("source"), consoleSource)}
	if data := strings.TrimSpace(a.Get("data")); data != "" {
		if err := json.Unmarshal([]byte(data), new(json.RawMessage)); err != nil {
			return outcome{}, event.Errorf(event.CodeInvalid, "the data is not JSON: %v", err)
		}
		e.Data, e.DataContentType = []byte(data), "application/json"
	}
	if id := a.Get("correlation"); id != "" {
		e.Extensions = map[string]event.Value{event.AttrCorrelation: event.String(id)}
	}
	done, err := v.client.Append(v.ctx, a.Get("stream"), event.ExpectAny, e)
	return outcome{Text: fmt.Sprintf("Appended %s at position %s.", e.Type, number(done.Position))}, err
}
