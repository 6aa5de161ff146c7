package console

import (
	"bufio"
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/internal/base/shell"
)

// consoleSource is the default source of the events that a person appends.
const consoleSource = "/edri/console"

// addEvents adds the section's pages and actions to a catalog.
func addEvents(catalog *Catalog, kept *searches) {
	catalog.AddPage(page{Path: "events", Template: "events", Section: "events", Load: func(v *visit) (any, error) { return loadEvents(v, kept) }})
	catalog.AddDownload("events", downloadEvents)
	catalog.AddAction(action{
		Name: "events.append", Label: "Append", Main: true,
		Needs: func(url.Values) []core.Right { return rights(core.Append, core.Streams, "") },
		Ask:   askAppend, Command: appendCommand, Do: doAppend,
	})
	addEventPage(catalog)
}

// eventFilter is a field of the search. Its name is also a parameter of GET /v1/events, and a flag of
// 'edri events query'.
type eventFilter struct {
	Name, Label, Example string
	prefix               bool // a * at the end selects by prefix
	isTime               bool
	Value                string
}

var eventFilters = []eventFilter{
	{Name: "type", Label: "Type", Example: "order.*", prefix: true},
	{Name: "stream", Label: "Stream", Example: "order/*", prefix: true},
	{Name: "subject", Label: "Subject"},
	{Name: "source", Label: "Source"},
	{Name: "correlation", Label: "Correlation"},
	{Name: "actor", Label: "Actor"},
	{Name: "event_id", Label: "Id"},
	{Name: "where"},
	{Name: "since", isTime: true},
	{Name: "until", isTime: true},
}

// hideOwn is the API's parameter that leaves out edri's own events.
const hideOwn = "hide_own"

// selection is the search of the page, in the API's parameters. Unless the reader chooses, it hides
// edri's own events and the output of runs. But a search by a name finds all events with that name.
func selection(v *visit) url.Values {
	s := url.Values{}
	named := false
	for _, f := range eventFilters {
		name, value := f.Name, v.query.Get(f.Name)
		if begin, cut := strings.CutSuffix(value, "*"); cut && f.prefix {
			name, value = name+"_prefix", begin
		}
		setPairs(s, []any{name, value})
		named = named || value != "" && !f.isTime && f.Name != "where"
	}
	if own := v.query.Get("own"); own == "hide" || own == "" && !named {
		s.Set(hideOwn, "true")
		setPairs(s, []any{"where", withoutOutput(v, s.Get("where"))})
	}
	return s
}

func queryOf(s url.Values) (q client.Query, err error) {
	q = client.Query{
		Type: s.Get("type"), TypePrefix: s.Get("type_prefix"), Stream: s.Get("stream"), StreamPrefix: s.Get("stream_prefix"),
		Subject: s.Get("subject"), Source: s.Get("source"), Correlation: s.Get("correlation"), Actor: s.Get("actor"),
		EventID: s.Get("event_id"), Where: s.Get("where"), HideOwn: s.Has(hideOwn),
	}
	if q.Since, err = commitTime(s.Get("since")); err == nil {
		q.Until, err = commitTime(s.Get("until"))
	}
	return q, cmp.Or(err, event.CheckUpperBound(s.Get("until")))
}

type eventsPage struct {
	foundEvents
	Count searchResult
	// Later is the search for the rows of a later page, while it is not done.
	Later   *searchResult
	GoOn    string // the address that gives the searches another round
	Mistake *mistake
	Filters []eventFilter
	// Folded are the rarer filters. UsesFolded says that one of them has a value.
	Folded     []eventFilter
	UsesFolded bool
	Filtered   bool
	HidesOwn   bool
	Cursor     string // the parameter that takes Next
	// Err is shown under the search, so that the user can correct it.
	Err                     error
	Command, Curl, Download string
}

func loadEvents(v *visit, kept *searches) (any, error) {
	s := selection(v)
	p := eventsPage{Cursor: "to"}
	if v.OldestFirst() {
		p.Cursor = "from"
	}
	p.describe(v.query, s)
	p.Err = p.search(v, kept, s)
	switch event.CodeOf(p.Err) {
	case event.CodeUnavailable, event.CodeNotLeader:
		return nil, p.Err
	}
	return p, nil
}

// search counts the selection's events, and finds the page's rows.
func (p *eventsPage) search(v *visit, kept *searches, s url.Values) error {
	q, err := queryOf(s)
	if err != nil {
		return err
	}
	q.Reverse = !v.OldestFirst()
	where := v.query.Get("where") // as the reader wrote it
	if _, err := filter.ParseWhere(where, time.Now()); err != nil {
		p.Mistake = newMistake("where", where, err)
		return nil
	}
	groupBy := strings.TrimSpace(v.query.Get("group"))
	counts, err := newTally(v.query.Get("by") == "time", groupBy)
	if err != nil {
		p.Mistake = newMistake("group", groupBy, err)
		return nil
	}
	rounds, _ := numberOf(v.query, "rounds") // a wrong number gives the default
	if p.Filtered || groupBy != "" || counts.ownTime {
		rounds = max(rounds, 1)
	}
	// The hits of these conditions may be far apart, so only a search finds a page of them.
	lists := where != "" || q.Actor != "" || q.EventID != ""
	name := fmt.Sprintf("%s %t %q", s.Encode(), q.Reverse, v.query.Get("again"))
	p.Count, err = kept.run(v, fmt.Sprintf("count %s %t %s", name, counts.ownTime, groupBy), searchSpec{Query: q, Tally: counts, Lists: lists}, rounds)
	if err != nil {
		return err
	}
	if p.Count.refusal != nil {
		p.Mistake = newMistake("where", where, p.Count.refusal)
		return nil
	}
	p.GoOn = v.With("rounds", p.Count.Rounds+1)
	switch cursor := v.query.Get(p.Cursor); {
	case !lists:
		p.foundEvents, err = readPage(v, q, cursor)
	case cursor == "":
		p.foundEvents = p.Count.foundEvents
	default:
		err = p.searchLaterPage(v, kept, name, q, cursor)
	}
	v.Unfinished = err == nil && (p.Count.Running || p.Later != nil && p.Later.Running)
	return err
}

func (p *eventsPage) searchLaterPage(v *visit, kept *searches, name string, q client.Query, cursor string) (err error) {
	if *nearEnd(&q), err = parsePosition(cursor); err != nil {
		return err
	}
	later, err := kept.run(v, "page "+name+cursor, searchSpec{Query: q, Lists: true}, p.Count.Rounds)
	p.foundEvents = later.foundEvents
	if !later.Done {
		p.Later = &later
		p.GoOn = v.With("rounds", later.Rounds+1)
	}
	return err
}

// readPage reads the page of a query that begins at a position; empty: the first page.
func readPage(v *visit, q client.Query, cursor string) (_ foundEvents, err error) {
	span := event.Position(firstSpan)
	if cursor != "" {
		*nearEnd(&q), err = parsePosition(cursor)
		v.Still = lacksIndex(q)
		span = nextSpan
	}
	if err != nil {
		return foundEvents{}, err
	}
	return searchEvents(v, q, pageSize, span)
}

// describe fills the form, and writes the selection as commands and as a download.
func (p *eventsPage) describe(query, s url.Values) {
	c, download := shell.Edri("events query"), url.Values{"own": {"show"}}
	for _, f := range eventFilters {
		f.Value = query.Get(f.Name)
		p.Filtered = p.Filtered || f.Value != ""
		if f.prefix {
			p.Filters = append(p.Filters, f)
		} else if f.Label != "" {
			p.Folded = append(p.Folded, f)
			p.UsesFolded = p.UsesFolded || f.Value != ""
		}
		setPairs(download, []any{f.Name, f.Value})
		for _, name := range []string{f.Name, f.Name + "_prefix"} {
			if s.Has(name) {
				c = c.Flag(strings.ReplaceAll(name, "_", "-"), s.Get(name))
			}
		}
	}
	p.HidesOwn = s.Has(hideOwn)
	if p.HidesOwn {
		download.Set("own", "hide")
	}
	p.Curl = `curl -sS "$EDRI_URL` + address("/v1/events", s) + `"`
	p.Command, p.Download = c.Switch("hide-own", p.HidesOwn).String(), address(Base+"download/events", download)
}

// downloadEvents writes all events of the search, oldest first, as 'edri events import' reads them.
func downloadEvents(v *visit, w http.ResponseWriter) error {
	q, err := queryOf(selection(v))
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", "application/x-ndjson")
	w.Header().Set("Content-Disposition", `attachment; filename="events.ndjson"`)
	out := bufio.NewWriterSize(w, 64<<10)
	for e, err := range v.readEvents(q) {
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
	// With the action's key as its id, the cluster also knows a repeat that reaches another node.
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
