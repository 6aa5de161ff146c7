package events

import (
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/console/internal/ui"
)

// maxCommandData is the most data, in bytes, that a page puts into a command line.
const maxCommandData = 8 << 10

func addEventPage(catalog *ui.Catalog) {
	catalog.AddPage(ui.Page{Path: "event", Template: "event", Section: "events", Load: loadEvent})
	catalog.AddDownload("event", func(v *ui.Visit, w http.ResponseWriter) error {
		e, err := requestedEvent(v)
		if err != nil {
			return err
		}
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Content-Disposition", fmt.Sprintf(`attachment; filename="event-%d.json"`, e.Position))
		_, err = w.Write(append(e.AppendJSON(nil), '\n'))
		return err
	})
}

// attribute is a line of an event's description. Link may be empty.
type attribute struct{ Name, Value, Link string }

type eventPage struct {
	event.Recorded
	Attributes []attribute
	Story      storyCard
	// The event as JSON, and the commands that append it. They are empty if the event is large.
	JSON, Command, Curl string
}

// requestedEvent returns the event that the address names.
func requestedEvent(v *ui.Visit) (event.Recorded, error) {
	position, err := ui.ParsePosition(v.Params.Get("position"))
	if err != nil {
		return event.Recorded{}, err
	}
	e, err := v.Client.Get(v.Ctx, position, client.ReadOptions{Consistency: client.AllowStale})
	if event.CodeOf(err) == event.CodeNotFound { // this node may lag
		return v.Client.Get(v.Ctx, position, client.ReadOptions{Consistency: client.Linearizable})
	}
	return e, err
}

func loadEvent(v *ui.Visit) (any, error) {
	e, err := requestedEvent(v)
	if err != nil {
		return nil, err
	}
	v.Title = e.Type
	p := eventPage{Recorded: e, Attributes: attributesOf(&e), Story: loadStory(v, e.Position)}
	if len(e.Data) <= maxCommandData {
		p.JSON = string(e.AppendJSON(nil))
		if event.CheckUnreserved(e.Stream, e.Type) == nil {
			p.Command, p.Curl = commandOf(&e), curlOf(&e)
		}
	}
	return p, nil
}

func attributesOf(e *event.Recorded) (list []attribute) {
	add := func(name, value, link string) {
		if value != "" {
			list = append(list, attribute{name, show.Short(2000, value), link})
		}
	}
	searched := func(name, filter, value string) { add(name, value, show.Link("events", filter, value)) }
	add("Committed", show.Exact(e.Stamp), "")
	if !e.Time.IsZero() {
		add("Time", show.Exact(e.Time), "")
	}
	searched("Type", "type", e.Type)
	searched("Subject", "subject", e.Subject)
	searched("Source", "source", e.Source)
	add("Id", e.ID, "")
	if id, has := e.Extensions[event.AttrCorrelation]; has {
		searched("Correlation", "correlation", id.String())
	}
	searched("Actor", "actor", e.Actor)
	if e.Cause != 0 {
		add("Cause", show.Number(e.Cause), show.Link("event", "position", e.Cause))
	}
	add("Origin", e.Origin, "")
	add("Route", strings.Join(e.Route, " → "), "")
	add("Content type", e.DataContentType, "")
	add("Schema", e.DataSchema, "")
	for _, name := range slices.Sorted(maps.Keys(e.Extensions)) {
		if name != event.AttrCorrelation {
			add(name, e.Extensions[name].String(), "")
		}
	}
	return list
}

// commandOf returns the command that appends a new event like e. It is empty if no argument can hold the data.
func commandOf(e *event.Recorded) string {
	if !utf8.Valid(e.Data) || slices.Contains(e.Data, 0) {
		return ""
	}
	c := shell.Edri("events append").Flag("stream", e.Stream).Flag("type", e.Type).Flag("source", e.Source).
		Flag("subject", e.Subject).Flag("content-type", e.DataContentType).Flag("data", string(e.Data))
	for _, name := range slices.Sorted(maps.Keys(e.Extensions)) {
		c = c.Flag("extension", name+"="+e.Extensions[name].String())
	}
	return c.String()
}

// curlOf returns the command that appends e itself, with its id.
func curlOf(e *event.Recorded) string {
	return `curl -sS "$EDRI_URL` + show.Address("/v1/events", url.Values{"stream": {e.Stream}}) + `" ` +
		"-H 'Content-Type: application/cloudevents+json' -d " + shell.Word(string(e.Event.AppendJSON(nil)))
}
