package push

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/cehttp"
	"github.com/edri-io/edri/managers"
)

// effectsOf returns the events in a receiver's answer as effects. For a request, the first one is the response.
func effectsOf(d *managers.Delivery, header http.Header, body []byte) (effects managers.Effects, _ error) {
	events, err := eventsOf(header, body)
	if err != nil {
		return effects, err
	}
	for i := range events {
		e := &events[i].Event
		setCause(e, d)
		if i == 0 && d.Extensions[event.AttrKind].String() == event.KindRequest {
			e.Extensions[event.AttrKind] = event.String(event.KindResponse)
			effects.Response = e
		} else {
			effects.Appends = append(effects.Appends, managers.Append{Stream: events[i].Stream, Expected: event.ExpectAny, Event: *e})
		}
	}
	return effects, nil
}

// eventsOf reads an answer in any mode of CloudEvents, with the streams that its events name in edristream.
// An answer of another content type has no events.
func eventsOf(header http.Header, body []byte) ([]event.Recorded, error) {
	media, _, _ := strings.Cut(header.Get("Content-Type"), ";")
	var texts []json.RawMessage
	switch media = strings.ToLower(strings.TrimSpace(media)); {
	case media == cehttp.MediaEvent && len(body) > 0:
		texts = []json.RawMessage{body}
	case media == cehttp.MediaBatch && len(body) > 0:
		if err := json.Unmarshal(body, &texts); err != nil {
			return nil, fmt.Errorf("a batch must be a JSON array: %w", err)
		}
	case strings.HasPrefix(media, "application/cloudevents") && len(body) > 0:
		return nil, fmt.Errorf("content type %q: only %s and %s are supported", media, cehttp.MediaEvent, cehttp.MediaBatch)
	case len(header["Ce-Specversion"]) > 0:
		e, err := cehttp.DecodeBinary(header, body)
		if err != nil {
			return nil, err
		}
		for _, name := range cehttp.HiddenExtensions { // as in the structured mode
			delete(e.Extensions, name)
		}
		stream, err := cehttp.DecodeHeader(event.AttrStream, header.Get("Ce-"+event.AttrStream))
		return []event.Recorded{{Event: e, Stream: stream}}, err
	}
	if most := event.DefaultLimits().Ops - 1; len(texts) > most { // the acknowledgement is an operation too
		return nil, event.TooLarge("events of a batch", int64(len(texts)), int64(most))
	}
	events := make([]event.Recorded, len(texts))
	for i, text := range texts {
		var err error
		if events[i], err = event.DecodeExportedJSON(text); err != nil {
			return nil, fmt.Errorf("event %d: %w", i+1, err)
		}
	}
	return events, nil
}

// setCause gives an event the ids and the trace of the delivered event, as a manager does, unless it has its own.
func setCause(e *event.Event, d *managers.Delivery) {
	if e.Extensions == nil {
		e.Extensions = make(map[string]event.Value, 4)
	}
	if e.ID == d.ID && e.Source == d.Source {
		return // an echo must stay a duplicate
	}
	set := func(name string, v event.Value, ok bool) {
		if _, own := e.Extensions[name]; ok && !own {
			e.Extensions[name] = v
		}
	}
	inherit := func(name string) {
		v, ok := d.Extensions[name]
		set(name, v, ok)
	}
	inherit(event.AttrCorrelation)
	set(event.AttrCorrelation, event.String(d.ID), true)
	set(event.AttrCausation, event.String(d.ID), true)
	if _, own := e.Extensions[event.AttrTraceParent]; !own {
		inherit(event.AttrTraceParent)
		inherit(event.AttrTraceState)
	}
}
