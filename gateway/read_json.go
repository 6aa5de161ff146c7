package gateway

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway/internal/headers"
	"github.com/edri-io/edri/gateway/internal/sitedef"
)

// decoder makes a value of stored data.
type decoder func(contentType string, data []byte) any

// decoderOf returns valueOf for a page. A route without a page passes JSON on as it is, with all digits.
func decoderOf(rt *sitedef.Route) decoder {
	if rt.Page != nil {
		return valueOf
	}
	return func(contentType string, data []byte) any {
		if event.IsJSONType(contentType) && json.Valid(data) {
			return json.RawMessage(data)
		}
		return valueOf(contentType, data)
	}
}

// The answer of a route without a page. It leaves out what only the site's author should know, such as the
// principals of events and the workers of runs.
type (
	jsonList struct {
		Items    []any  `json:"items"`
		More     bool   `json:"more"`
		Next     string `json:"next,omitempty"`
		Previous string `json:"previous,omitempty"`
	}
	jsonKey struct {
		Key   string `json:"key"`
		Value any    `json:"value"`
	}
	jsonEvent struct {
		Position string    `json:"position"`
		Type     string    `json:"type"`
		Stamp    time.Time `json:"stamp"`
		Data     any       `json:"data"`
	}
	jsonRun struct {
		ID      string    `json:"id"`
		Status  string    `json:"status"`
		Started time.Time `json:"started"`
		Ended   time.Time `json:"ended,omitzero"`
		Result  any       `json:"result"`
	}
)

// sendData answers with the data under with, as a JSON object.
func (x *exchange) sendData(rt *sitedef.Route) error {
	data, lists, err := x.data().readAll(rt, x.fields)
	if err != nil {
		return err
	}
	for name, v := range data {
		data[name] = asJSON(v, lists[name])
	}
	body, err := json.Marshal(data)
	if err != nil {
		return fmt.Errorf("encode data: %w", err)
	}
	h := x.w.Header()
	h["Content-Type"], h["Cache-Control"] = headers.TypeJSON, headers.NoStore
	_, _ = x.w.Write(append(body, '\n')) // fails only if the client has left
	return nil
}

func asJSON(v any, p paging) any {
	l := jsonList{Items: []any{}, More: p.More, Next: p.Next, Previous: p.Previous}
	switch v := v.(type) {
	case []Entry:
		for _, e := range v {
			l.Items = append(l.Items, jsonKey(e))
		}
		return l
	case []Happened:
		for _, e := range v {
			l.Items = append(l.Items, jsonEvent{e.Position.String(), e.Type, e.Stamp.UTC(), e.Data})
		}
		return l
	case ShownRun:
		return jsonRun{v.ID, string(v.Status), v.Started.UTC(), v.Ended.UTC(), v.Result}
	}
	return v
}
