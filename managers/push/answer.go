package push

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/cehttp"
	"github.com/edri-io/edri/managers"
)

// mediaPrefix begins the content type of each structured format of CloudEvents.
const mediaPrefix = "application/cloudevents"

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
	var texts []json.RawMessage
	switch media := mediaOf(header); {
	case media == cehttp.MediaEvent && len(body) > 0:
		texts = []json.RawMessage{body}
	case media == cehttp.MediaBatch && len(body) > 0:
		var err error
		if texts, err = splitBatch(body); err != nil {
			return nil, err
		}
	case strings.HasPrefix(media, mediaPrefix) && len(body) > 0:
		return nil, fmt.Errorf("content type %q: only %s and %s are supported", media, cehttp.MediaEvent, cehttp.MediaBatch)
	case isBinary(header):
		e, err := cehttp.DecodeBinary(header, body)
		if err != nil {
			return nil, err
		}
		for _, name := range cehttp.HiddenExtensions(&e, false) { // as in the structured mode
			delete(e.Extensions, name)
		}
		stream, err := cehttp.DecodeHeader(event.AttrStream, header.Get("Ce-"+event.AttrStream))
		return []event.Recorded{{Event: e, Stream: stream}}, err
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

// splitBatch returns the elements of a batch. It stops at the limit: 4 MiB have room for millions of elements.
func splitBatch(body []byte) (texts []json.RawMessage, _ error) {
	decoder := json.NewDecoder(bytes.NewReader(body))
	if first, _ := decoder.Token(); first != json.Delim('[') || !json.Valid(body) {
		return nil, errors.New("a batch must be a JSON array")
	}
	for most := event.DefaultLimits().Ops - 1; decoder.More(); { // the acknowledgement is an operation too
		if len(texts) == most {
			return nil, fmt.Errorf("a batch may have at most %d events", most)
		}
		var text json.RawMessage
		if err := decoder.Decode(&text); err != nil {
			return nil, err
		}
		texts = append(texts, text)
	}
	return texts, nil
}

// mayHaveEvents reports whether eventsOf looks at the body of an answer.
func mayHaveEvents(header http.Header) bool {
	return strings.HasPrefix(mediaOf(header), mediaPrefix) || isBinary(header)
}

// isBinary reports whether an answer's headers describe an event. Receivers forget ce-specversion, which has only one
// valid value, so the other required attributes are enough.
func isBinary(header http.Header) bool {
	has := func(name string) bool { return len(header[name]) > 0 }
	return has("Ce-Specversion") || has("Ce-Type") && has("Ce-Source") && has("Ce-Id")
}

func mediaOf(header http.Header) string {
	media, _, _ := strings.Cut(header.Get("Content-Type"), ";")
	return strings.ToLower(strings.TrimSpace(media))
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
