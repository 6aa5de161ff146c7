package cloudevents

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	origins "github.com/edri-io/edri/internal/origin"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/server/api/internal/apierror"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/reading"
)

// The cursor that goes on after an answer: a header of a batch, a trailer of
// newline-delimited JSON.
const CursorHeader = "Edri-Cursor"

// Events in a batch answer, which is put together in memory.
const (
	defaultBatch = 100
	maxBatch     = 1000
)

var (
	// selectingParameters must not be empty, since a variable that is not set would then select every event.
	selectingParameters = []string{"stream", "stream_prefix", "type", "type_prefix", "subject", "source", "correlation", "actor", "event_id", "where"}
	readParameters      = slices.Concat(selectingParameters, []string{
		"from", "to", "since", "until", "reverse", "limit", "cursor", "consistency", "min_position", "follow", "cursors", "last", "hide_own",
	})
)

// parameters returns the query of a request that has no others than the named,
// and each once but type: one that is misspelt must not be left out in silence.
func parameters(r *http.Request, names ...string) (url.Values, error) {
	query, err := url.ParseQuery(r.URL.RawQuery)
	if err != nil {
		return nil, event.Errorf(event.CodeInvalid, "query: %v", err)
	}
	for name, values := range query {
		if !slices.Contains(names, name) {
			return nil, event.Errorf(event.CodeInvalid, "unknown parameter %q; use one of %s", name, strings.Join(names, ", "))
		}
		if len(values) > 1 && name != "type" {
			return nil, event.Errorf(event.CodeInvalid, "parameter %s: given %d times; give it once", name, len(values))
		}
		if slices.Contains(selectingParameters, name) && slices.Contains(values, "") {
			return nil, event.Errorf(event.CodeInvalid, "parameter %s: is empty; give it a value, or leave it out", name)
		}
	}
	return query, nil
}

// getEvent answers with the event at a position, in structured mode.
func (s *Routes) getEvent(w http.ResponseWriter, r *http.Request) error {
	query, err := parameters(r, "consistency", "min_position")
	if err != nil {
		return err
	}
	p := parser{query: query}
	position, err := strconv.ParseUint(r.PathValue("position"), 10, 64)
	if err != nil {
		return event.Errorf(event.CodeInvalid, "position %q: is not a number", r.PathValue("position"))
	}
	fresh, err := backend.NewFreshness(p.consistency(), p.number("min_position"))
	if p.err != nil {
		return p.err
	}
	if err != nil {
		return err
	}
	record, err := reading.RecordAt(r.Context(), s.Service, event.Position(position), fresh)
	if err = cmp.Or(auth.CallerOf(r.Context()).StillNeeds(), err); err != nil {
		return err
	}
	body, err := appendJSON(nil, &record)
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", MediaEvent)
	_, _ = w.Write(append(body, '\n')) // a caller who is gone needs no answer
	return nil
}

// getEvents answers with the events that match: one a line, or as a batch or server-sent events
// if the caller accepts those. With `follow` it does not end.
func (s *Routes) getEvents(w http.ResponseWriter, r *http.Request) error {
	query, err := parameters(r, readParameters...)
	if err != nil {
		return err
	}
	p := parser{query: query, now: time.Unix(0, s.Config.Node.Now())}
	request, follow, cursors := p.request(), p.boolean("follow"), p.boolean("cursors")
	if p.err != nil {
		return p.err
	}
	w.Header().Add("Vary", "Accept")
	batch := strings.Contains(r.Header.Get("Accept"), MediaBatch)
	switch {
	case cursors && (batch || apierror.WantsEventStream(r)):
		return event.Errorf(event.CodeInvalid, "cursors: only lines of JSON have them; a batch has the header %s, and server-sent events have ids", CursorHeader)
	case apierror.WantsEventStream(r):
		return s.writeEventStream(w, r, request)
	case query.Has("last"):
		return event.Errorf(event.CodeInvalid, "last: needs follow=true and the header Accept: text/event-stream")
	case batch && follow:
		return event.Errorf(event.CodeInvalid, "follow: a batch cannot follow; accept application/x-ndjson or text/event-stream")
	case batch && request.Limit == 0:
		request.Limit = defaultBatch
	case batch && request.Limit > maxBatch:
		return event.Errorf(event.CodeInvalid, "limit %d: at most %d events in a batch", request.Limit, maxBatch)
	}
	scan, err := reading.BeginScan(r.Context(), s.Service, auth.CallerOf(r.Context()), request, follow)
	if err == nil {
		err = scan.CheckTail()
	}
	if err != nil {
		return err
	}
	if scan.Warning != "" {
		w.Header().Set(warningHeader, scan.Warning)
	}
	if batch {
		return s.writeBatch(r.Context(), w, scan)
	}
	return s.writeLines(w, r, scan, cursors)
}

func (s *Routes) writeBatch(ctx context.Context, w http.ResponseWriter, scan *reading.Scan) error {
	ctx, cancel := s.UntilStop(ctx)
	defer cancel()
	body := []byte{'['}
	for !scan.Over() {
		// A filter that matches little goes through much of the history.
		if err := ctx.Err(); err != nil {
			return s.WhyEnded(err)
		}
		events, _, err := reading.NextBatch(ctx, s.Service, scan, func(r *log.Record) (n int, err error) {
			if len(body) > 1 {
				body = append(body, ',')
			}
			body, err = appendJSON(body, r)
			return len(r.Event), err
		})
		if err != nil {
			return err
		}
		s.Metrics.EventsRead.Add(float64(events))
		if len(body) > s.MaxMessage() {
			break // the cursor goes on
		}
	}
	if err := scan.WarnAtEnd(); err != nil {
		return err
	}
	if err := auth.CallerOf(ctx).StillNeeds(); err != nil {
		return err
	}
	if scan.Warning != "" {
		w.Header().Set(warningHeader, scan.Warning)
	}
	w.Header()[WhereWarningHeader] = scan.TakeWhereWarnings()
	w.Header().Set("Content-Type", MediaBatch)
	w.Header().Set(CursorHeader, scan.Cursor())
	body = append(body, ']', '\n')
	_ = s.Readers.Send(http.NewResponseController(w), cap(body), func() error { // a caller who is gone needs no answer
		_, err := w.Write(body)
		return err
	})
	return nil
}

// appendJSON appends a record as a CloudEvent in structured mode, with its place
// in edri's attributes.
func appendJSON(dst []byte, r *log.Record) ([]byte, error) {
	recorded, err := decodeRecord(r)
	if err != nil {
		return dst, err
	}
	return recorded.AppendJSON(dst), nil
}

func decodeRecord(r *log.Record) (event.Recorded, error) {
	e, err := event.DecodeEvent(r.Event)
	if err != nil {
		// Not the caller's fault, so not with the code that it carries.
		return event.Recorded{}, fmt.Errorf("decode event at position %d: %v", r.Position, err)
	}
	return event.Recorded{
		Event: e, Position: r.Position, Revision: r.Revision,
		Stream: r.Stream, Stamp: time.Unix(0, r.Stamp).UTC(), Actor: r.Actor, Cause: r.Cause,
		Origin: origins.Text(r.Origin), Route: origins.Route(r.Origin),
	}, nil
}

// parser reads parameters and keeps the first error.
type parser struct {
	query url.Values
	now   time.Time // from which it is counted how long ago a time is
	err   error
}

func (p *parser) request() *edriv1.ReadRequest {
	return &edriv1.ReadRequest{
		Stream: p.query.Get("stream"), StreamPrefix: p.query.Get("stream_prefix"),
		Types: p.types(), TypePrefix: p.query.Get("type_prefix"),
		Subject: p.query.Get("subject"), Source: p.query.Get("source"), Correlation: p.query.Get("correlation"), Actor: p.query.Get("actor"),
		EventId: p.query.Get("event_id"), HideOwn: p.boolean("hide_own"), Where: p.query.Get("where"),
		From: p.number("from"), To: p.number("to"), Since: p.time("since"), Until: p.upperBound("until"),
		Reverse: p.boolean("reverse"), Limit: p.number("limit"), Cursor: p.query.Get("cursor"),
		Consistency: p.consistency(), MinPosition: p.number("min_position"),
	}
}

// types returns the types of all parameters of that name, which may have commas between
// them. A type can have a comma itself, so the whole counts as well.
func (p *parser) types() []string {
	var types []string
	for _, value := range p.query["type"] {
		types = append(types, value)
		if list := strings.Split(value, ","); len(list) > 1 {
			types = append(types, list...)
		}
	}
	return types
}

func (p *parser) fail(name, want string) {
	if p.err == nil {
		p.err = event.Errorf(event.CodeInvalid, "parameter %s %q: is not %s", name, p.query.Get(name), want)
	}
}

func (p *parser) number(name string) uint64 {
	if !p.query.Has(name) {
		return 0
	}
	n, err := strconv.ParseUint(p.query.Get(name), 10, 64)
	if err != nil {
		p.fail(name, "a number")
	}
	return n
}

func (p *parser) time(name string) int64 {
	if !p.query.Has(name) {
		return 0
	}
	text := p.query.Get(name)
	// A + that stands in a URL as it is, before the offset of a zone, arrives as a space.
	if i := strings.LastIndexByte(text, ' '); i > len(time.DateOnly) {
		text = text[:i] + "+" + text[i+1:]
	}
	t, err := event.ParsePast(text, p.now)
	if err != nil || t.Before(time.Unix(0, 1)) || t.Year() > 2261 {
		p.fail(name, "a time from 1970 on, such as 2026-12-18 or 2026-12-18T10:00:00Z, or an age, such as 1d")
		return 0
	}
	return t.UnixNano()
}

func (p *parser) upperBound(name string) int64 {
	if err := event.CheckUpperBound(p.query.Get(name)); err != nil && p.err == nil {
		p.err = event.Errorf(event.CodeInvalid, "parameter %s: %s", name, event.AsError(err).Message)
	}
	return p.time(name)
}

func (p *parser) boolean(name string) bool {
	if !p.query.Has(name) {
		return false
	}
	b, err := strconv.ParseBool(p.query.Get(name))
	if err != nil {
		p.fail(name, "true or false")
	}
	return b
}

func (p *parser) consistency() edriv1.Consistency {
	switch p.query.Get("consistency") {
	case "":
		return edriv1.Consistency_CONSISTENCY_UNSPECIFIED
	case "stale":
		return edriv1.Consistency_CONSISTENCY_STALE
	case "linearizable":
		return edriv1.Consistency_CONSISTENCY_LINEARIZABLE
	}
	p.fail("consistency", "linearizable or stale")
	return edriv1.Consistency_CONSISTENCY_UNSPECIFIED
}
