package openapi

import (
	"slices"

	"github.com/edri-io/edri/gateway/internal/eventdata"
	"github.com/edri-io/edri/gateway/internal/sitedef"
)

// dataSchema describes the answer of sendData.
func dataSchema(rt *sitedef.Route, c eventdata.Components) eventdata.Object {
	with := func(properties eventdata.Object) eventdata.Object {
		return eventdata.Object{"type": "object", "properties": properties}
	}
	listOf := func(item eventdata.Object) eventdata.Object {
		return with(eventdata.Object{"items": eventdata.Object{"type": "array", "items": with(item)}, "more": eventdata.Object{"type": "boolean"}, "next": eventdata.TextSchema, "previous": eventdata.TextSchema})
	}
	anything, all := eventdata.Object{}, eventdata.Object{}
	for _, r := range rt.With {
		switch {
		case r.Kind == "keys":
			all[r.Name] = listOf(eventdata.Object{"key": eventdata.TextSchema, "value": anything})
		case r.Kind == "events":
			all[r.Name] = listOf(eventdata.Object{"position": eventdata.TextSchema, "type": eventdata.TextSchema, "stamp": eventdata.TextSchema, "data": anything})
		case r.Optional || r.Kind == "key":
			all[r.Name] = anything
		case r.Kind == "run":
			all[r.Name] = with(eventdata.Object{"id": eventdata.TextSchema, "status": eventdata.TextSchema, "started": eventdata.TextSchema, "ended": eventdata.TextSchema, "result": anything})
		default:
			all[r.Name] = c.Schema(r.Request, r.Request.Response)
		}
	}
	return with(all)
}

// describeChoices adds the parameters of pagers, and those under from, unless their names are taken.
func describeChoices(rt *sitedef.Route, parameters []any) []any {
	add := func(name string, required bool, schema eventdata.Object) {
		if !slices.ContainsFunc(parameters, func(p any) bool { return p.(eventdata.Object)["name"] == name && p.(eventdata.Object)["in"] == "query" }) {
			parameters = append(parameters, eventdata.Object{"name": name, "in": "query", "required": required, "schema": schema})
		}
	}
	for _, s := range rt.From {
		if s.Kind == "query" {
			add(s.Name, s.Fallback == "", eventdata.TextSchema)
		}
	}
	for _, r := range rt.With {
		if p := r.Pager; p != nil {
			add(p.Scope+"after", false, eventdata.TextSchema)
			add(p.Scope+"before", false, eventdata.TextSchema)
			add(p.Scope+"limit", false, eventdata.Object{"type": "integer", "minimum": 1, "maximum": p.MaxLimit, "default": p.Limit})
			add(p.Scope+"order", false, eventdata.Object{"type": "string", "enum": []string{sitedef.Ascending, sitedef.Descending}, "default": p.Order})
		}
	}
	return parameters
}
