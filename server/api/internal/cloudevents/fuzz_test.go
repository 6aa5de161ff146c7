package cloudevents

import (
	"bytes"
	"net/http"
	"net/url"
	"testing"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/api/internal/reading"
)

func FuzzDecodePosted(f *testing.F) {
	const ceEvent = `{"specversion":"1.0","id":"1","source":"/s","type":"t","subject":"order/1","data":{"total":7}}`
	f.Add(MediaEvent, "", []byte(ceEvent))
	f.Add(MediaBatch, "", []byte("["+ceEvent+"]"))
	f.Add("text/plain", "1", []byte("hello"))
	f.Fuzz(func(t *testing.T, contentType, id string, body []byte) {
		h := http.Header{}
		h.Set("Content-Type", contentType)
		if id != "" {
			h.Set("ce-specversion", "1.0")
			h.Set("ce-id", id)
			h.Set("ce-source", "/s")
			h.Set("ce-type", "t")
			h.Set("ce-subject", id)
		}
		events, err := decodePosted(h, body)
		if err != nil {
			if code := event.CodeOf(err); code != event.CodeInvalid && code != event.CodeTooLarge {
				t.Errorf("got %v of code %s", err, code)
			}
			return
		}
		for i := range events {
			encoded := event.AppendEvent(nil, &events[i])
			if _, err := event.CheckEncoded(encoded, event.MaxDataBytes); err != nil {
				t.Errorf("what was decoded is refused: %v", err)
			}
			if decoded, err := event.DecodeEvent(encoded); err != nil || !bytes.Equal(decoded.Data, events[i].Data) {
				t.Errorf("data %q came back as %q, %v", events[i].Data, decoded.Data, err)
			}
		}
	})
}

func FuzzReadParameters(f *testing.F) {
	f.Add("stream=s&from=1&limit=2&since=2026-01-01T00:00:00Z&reverse=true&consistency=stale")
	f.Add("cursor=abc&follow=1")
	f.Fuzz(func(t *testing.T, raw string) {
		query, err := parameters(&http.Request{URL: &url.URL{RawQuery: raw}}, readParameters...)
		if err != nil {
			return
		}
		p := parser{query: query}
		request := p.request()
		if p.err == nil {
			if _, err := reading.NewQuery(request); err != nil && event.CodeOf(err) == event.CodeInternal {
				t.Errorf("got %v", err)
			}
		}
	})
}
