package events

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
	"github.com/edri-io/edri/server/console/internal/search"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/console/internal/ui"
)

// consoleSource is the default source of the events that a person appends.
const consoleSource = "/edri/console"

// Add adds the section's pages and actions to a catalog.
func Add(catalog *ui.Catalog, kept *search.Table) {
	catalog.AddPage(ui.Page{Path: "events", Template: "events", Section: "events", Load: func(v *ui.Visit) (any, error) { return loadEvents(v, kept) }})
	catalog.AddDownload("events", downloadEvents)
	catalog.AddAction(ui.Action{
		Name: "events.append", Label: "Append", Main: true,
		Needs: func(url.Values) []core.Right { return ui.Rights(core.Append, core.Streams, "") },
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
func selection(v *ui.Visit) url.Values {
	s := url.Values{}
	named := false
	for _, f := range eventFilters {
		name, value := f.Name, v.Params.Get(f.Name)
		if begin, cut := strings.CutSuffix(value, "*"); cut && f.prefix {
			name, value = name+"_prefix", begin
		}
		show.SetPairs(s, []any{name, value})
		named = named || value != "" && !f.isTime && f.Name != "where"
	}
	if own := v.Params.Get("own"); own == "hide" || own == "" && !named {
		s.Set(hideOwn, "true")
		show.SetPairs(s, []any{"where", search.WithoutOutput(v, s.Get("where"))})
	}
	return s
}

func queryOf(s url.Values) (q client.Query, err error) {
	q = client.Query{
		Type: s.Get("type"), TypePrefix: s.Get("type_prefix"), Stream: s.Get("stream"), StreamPrefix: s.Get("stream_prefix"),
		Subject: s.Get("subject"), Source: s.Get("source"), Correlation: s.Get("correlation"), Actor: s.Get("actor"),
		EventID: s.Get("event_id"), Where: s.Get("where"), HideOwn: s.Has(hideOwn),
	}
	if q.Since, err = ui.CommitTime(s.Get("since")); err == nil {
		q.Until, err = ui.CommitTime(s.Get("until"))
	}
	return q, cmp.Or(err, event.CheckUpperBound(s.Get("until")))
}

type eventsPage struct {
	search.Page
	Count search.Result
	// Later is the search for the rows of a later page, while it is not done.
	Later   *search.Result
	GoOn    string // the address that gives the searches another round
	Mistake *show.Mistake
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

func loadEvents(v *ui.Visit, kept *search.Table) (any, error) {
	s := selection(v)
	p := eventsPage{Cursor: "to"}
	if v.OldestFirst() {
		p.Cursor = "from"
	}
	p.describe(v.Params, s)
	p.Err = p.search(v, kept, s)
	switch event.CodeOf(p.Err) {
	case event.CodeUnavailable, event.CodeNotLeader:
		return nil, p.Err
	}
	return p, nil
}

// search counts the selection's events, and finds the page's rows.
func (p *eventsPage) search(v *ui.Visit, kept *search.Table, s url.Values) error {
	q, err := queryOf(s)
	if err != nil {
		return err
	}
	q.Reverse = !v.OldestFirst()
	where := v.Params.Get("where") // as the reader wrote it
	if _, err := filter.ParseWhere(where, time.Now()); err != nil {
		p.Mistake = show.NewMistake("where", where, err)
		return nil
	}
	groupBy := strings.TrimSpace(v.Params.Get("group"))
	counts, err := search.NewTally(v.Params.Get("by") == "time", groupBy)
	if err != nil {
		p.Mistake = show.NewMistake("group", groupBy, err)
		return nil
	}
	rounds, _ := ui.NumberOf(v.Params, "rounds") // a wrong number gives the default
	if p.Filtered || groupBy != "" || counts.OwnTime {
		rounds = max(rounds, 1)
	}
	// The hits of these conditions may be far apart, so only a search finds a page of them.
	lists := where != "" || q.Actor != "" || q.EventID != ""
	name := fmt.Sprintf("%s %t %q", s.Encode(), q.Reverse, v.Params.Get("again"))
	p.Count, err = kept.Run(v, fmt.Sprintf("count %s %t %s", name, counts.OwnTime, groupBy), search.Spec{Query: q, Tally: counts, Lists: lists}, rounds)
	if err != nil {
		return err
	}
	if p.Count.Refusal != nil {
		p.Mistake = show.NewMistake("where", where, p.Count.Refusal)
		return nil
	}
	p.GoOn = v.With("rounds", p.Count.Rounds+1)
	switch cursor := v.Params.Get(p.Cursor); {
	case !lists:
		p.Page, err = readPage(v, q, cursor)
	case cursor == "":
		p.Page = p.Count.Page
	default:
		err = p.searchLaterPage(v, kept, name, q, cursor)
	}
	v.Unfinished = err == nil && (p.Count.Running || p.Later != nil && p.Later.Running)
	return err
}

func (p *eventsPage) searchLaterPage(v *ui.Visit, kept *search.Table, name string, q client.Query, cursor string) (err error) {
	if *search.NearEnd(&q), err = ui.ParsePosition(cursor); err != nil {
		return err
	}
	later, err := kept.Run(v, "page "+name+cursor, search.Spec{Query: q, Lists: true}, p.Count.Rounds)
	p.Page = later.Page
	if !later.Done {
		p.Later = &later
		p.GoOn = v.With("rounds", later.Rounds+1)
	}
	return err
}

// readPage reads the page of a query that begins at a position; empty: the first page.
func readPage(v *ui.Visit, q client.Query, cursor string) (_ search.Page, err error) {
	span := event.Position(search.FirstSpan)
	if cursor != "" {
		*search.NearEnd(&q), err = ui.ParsePosition(cursor)
		v.Still = search.LacksIndex(q)
		span = search.NextSpan
	}
	if err != nil {
		return search.Page{}, err
	}
	return search.Events(v, q, ui.PageSize, span)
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
		show.SetPairs(download, []any{f.Name, f.Value})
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
	p.Curl = `curl -sS "$EDRI_URL` + show.Address("/v1/events", s) + `"`
	p.Command, p.Download = c.Switch("hide-own", p.HidesOwn).String(), show.Address(show.Base+"download/events", download)
}

// downloadEvents writes all events of the search, oldest first, as 'edri events import' reads them.
func downloadEvents(v *ui.Visit, w http.ResponseWriter) error {
	q, err := queryOf(selection(v))
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", "application/x-ndjson")
	w.Header().Set("Content-Disposition", `attachment; filename="events.ndjson"`)
	out := bufio.NewWriterSize(w, 64<<10)
	for e, err := range v.ReadEvents(q) {
		if err == nil {
			_, err = out.Write(append(e.AppendJSON(out.AvailableBuffer()), '\n'))
		}
		if err != nil {
			return err
		}
	}
	return out.Flush()
}

func askAppend(_ *ui.Visit, a url.Values) (ui.Dialog, error) {
	exactly := func(name string) string {
		if strings.HasSuffix(a.Get(name), "*") {
			return ""
		}
		return a.Get(name)
	}
	return ui.Dialog{
		Title: "Append an event", Text: "Subscriptions get the event at once. It cannot be taken back.",
		Fields: []ui.Field{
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

func doAppend(v *ui.Visit, a url.Values) (ui.Outcome, error) {
	// With the action's key as its id, the cluster also knows a repeat that reaches another node.
	e := event.Event{ID: v.Once, Type: a.Get("type"), Subject: a.Get("subject"), Source: cmp.Or(a.Get("source"), consoleSource)}
	if data := strings.TrimSpace(a.Get("data")); data != "" {
		if err := json.Unmarshal([]byte(data), new(json.RawMessage)); err != nil {
			return ui.Outcome{}, event.Errorf(event.CodeInvalid, "the data is not JSON: %v", err)
		}
		e.Data, e.DataContentType = []byte(data), "application/json"
	}
	if id := a.Get("correlation"); id != "" {
		e.Extensions = map[string]event.Value{event.AttrCorrelation: event.String(id)}
	}
	done, err := v.Client.Append(v.Ctx, a.Get("stream"), event.ExpectAny, e)
	return ui.Outcome{Text: fmt.Sprintf("Appended %s at position %s.", e.Type, show.Number(done.Position))}, err
}
