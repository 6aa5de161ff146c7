package gateway

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/edri-io/edri/event"
)

// decoder makes a value of stored data.
type decoder func(contentType string, data []byte) any

// decoder returns valueOf for a page. A route without a page passes JSON on as it is, with all digits.
func (rt *route) decoder() decoder {
	if rt.page != nil {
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
func (x *exchange) sendData(rt *route) error {
	data, lists, err := x.readAll(rt, x.fields)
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
	h["Content-Type"], h["Cache-Control"] = typeJSON, noStore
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

// dataSchema describes the answer of sendData.
func (rt *route) dataSchema(c components) object {
	with := func(properties object) object { return object{"type": "object", "properties": properties} }
	listOf := func(item object) object {
		return with(object{"items": object{"type": "array", "items": with(item)}, "more": object{"type": "boolean"}, "next": textSchema, "previous": textSchema})
	}
	anything, all := object{}, object{}
	for _, r := range rt.with {
		switch {
		case r.kind == "keys":
			all[r.name] = listOf(object{"key": textSchema, "value": anything})
		case r.kind == "events":
			all[r.name] = listOf(object{"position": textSchema, "type": textSchema, "stamp": textSchema, "data": anything})
		case r.optional || r.kind == "key":
			all[r.name] = anything
		case r.kind == "run":
			all[r.name] = with(object{"id": textSchema, "status": textSchema, "started": textSchema, "ended": textSchema, "result": anything})
		default:
			all[r.name] = c.schema(r.request, r.request.response)
		}
	}
	return with(all)
}

// describeChoices adds the parameters of pagers, and those under from, unless their names are taken.
func (rt *route) describeChoices(parameters []any) []any {
	add := func(name string, required bool, schema object) {
		if !slices.ContainsFunc(parameters, func(p any) bool { return p.(object)["name"] == name && p.(object)["in"] == "query" }) {
			parameters = append(parameters, object{"name": name, "in": "query", "required": required, "schema": schema})
		}
	}
	for _, s := range rt.from {
		if s.kind == "query" {
			add(s.name, s.fallback == "", textSchema)
		}
	}
	for _, r := range rt.with {
		if p := r.pager; p != nil {
			add(p.scope+"after", false, textSchema)
			add(p.scope+"before", false, textSchema)
			add(p.scope+"limit", false, object{"type": "integer", "minimum": 1, "maximum": p.maxLimit, "default": p.limit})
			add(p.scope+"order", false, object{"type": "string", "enum": []string{ascending, descending}, "default": p.order})
		}
	}
	return parameters
}
