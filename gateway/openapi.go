package gateway

import (
	_ "embed"
	"maps"
	"net/http"
	"slices"
	"strings"
)

// docsPage is a page to try each route. It needs nothing from other servers.
//
//go:embed docs.html
var docsPage []byte

// handleDocs serves the description of the routes, to those whom the guard lets in.
func (s *served) handleDocs() {
	description := encoded(s.site.openAPI())
	for path, of := range map[string]struct {
		media string
		text  []byte
	}{
		"{$}":          {contentHTML, docsPage},
		"openapi.json": {contentJSON, description},
	} {
		s.handle("GET "+ownPath+path, false, nil, never, func(x *exchange) error {
			x.w.Header().Set("Content-Type", of.media)
			x.w.Header().Set("Cache-Control", "no-cache")
			_, _ = x.w.Write(of.text) // fails only if the client has left
			return nil
		})
	}
}

// object is one in JSON.
type object = map[string]any

// openAPI describes the routes by OpenAPI 3.1.
func (s *Site) openAPI() object {
	paths, schemas := object{}, object{}
	for _, rt := range s.routes {
		path := strings.ReplaceAll(strings.ReplaceAll(rt.path, "{$}", ""), "...}", "}")
		if paths[path] == nil {
			paths[path] = object{}
		}
		paths[path].(object)[strings.ToLower(rt.method)] = rt.describe()
		for _, t := range []*eventType{rt.request, rt.notify} {
			if t != nil {
				maps.Copy(schemas, t.schemas)
			}
		}
	}
	return moved(object{
		"openapi":    "3.1.0",
		"info":       object{"title": s.name, "version": s.version[:12]},
		"paths":      paths,
		"components": object{"schemas": schemas},
	}).(object)
}

// moved returns a value whose references lead to the place of schemas in OpenAPI.
func moved(v any) any {
	switch v := v.(type) {
	case object:
		made := object{}
		for name, value := range v {
			if ref, ok := value.(string); ok && name == "$ref" {
				value = "#/components/schemas/" + strings.TrimPrefix(ref, refPrefix)
			}
			made[name] = moved(value)
		}
		return made
	case []any:
		made := make([]any, len(v))
		for i := range v {
			made[i] = moved(v[i])
		}
		return made
	}
	return v
}

func (rt *route) describe() object {
	t := rt.request
	if t == nil {
		t = rt.notify
	}
	about := object{"responses": rt.responses()}
	parameters := []any{}
	for _, name := range rt.wildcards {
		parameters = append(parameters, object{"name": name, "in": "path", "required": true, "schema": t.schemaOf(name)})
	}
	if t != nil {
		about["summary"] = t.name
		data := t.dataWithout(rt.ownNames())
		if rt.method == http.MethodGet {
			for _, name := range slices.Sorted(maps.Keys(t.properties)) {
				if !slices.Contains(rt.ownNames(), name) {
					parameters = append(parameters, object{"name": name, "in": "query", "schema": t.schemaOf(name)})
				}
			}
		} else {
			about["requestBody"] = object{"content": object{
				contentJSON: object{"schema": data}, "application/x-www-form-urlencoded": object{"schema": data},
			}}
		}
	}
	about["parameters"] = parameters
	return about
}

// schemaOf returns the schema of a field, that of a text if there is none.
func (t *eventType) schemaOf(name string) any {
	if t != nil && t.properties[name] != nil {
		return t.properties[name]
	}
	return object{"type": "string"}
}

// dataWithout returns the schema of the data that a client sends: without the fields that come from elsewhere.
func (t *eventType) dataWithout(names []string) any {
	data := maps.Clone(t.resolve(t.data))
	if data == nil {
		return object{"type": "object"}
	}
	isOther := func(name any) bool { return slices.Contains(names, name.(string)) }
	if properties, ok := data["properties"].(object); ok {
		properties = maps.Clone(properties)
		maps.DeleteFunc(properties, func(name string, _ any) bool { return isOther(name) })
		data["properties"] = properties
	}
	if required, ok := data["required"].([]any); ok {
		data["required"] = slices.DeleteFunc(slices.Clone(required), isOther)
	}
	return data
}

// responses describes the answers of a route by their statuses.
func (rt *route) responses() object {
	answer := func(description, media string, schema any) object {
		if schema == nil {
			schema = true
		}
		return object{"description": description, "content": object{media: object{"schema": schema}}}
	}
	all := object{"default": answer("a problem (RFC 9457)", contentProblem, nil)}
	switch {
	case rt.events != nil:
		all["200"] = answer("events as they happen", "text/event-stream", nil)
	case rt.then != nil:
		all["303"] = object{"description": "redirects to " + rt.then.text}
	case rt.notify != nil:
		all["202"] = object{"description": "the event is recorded"}
	case rt.request != nil:
		all["200"] = answer("the response", contentJSON, rt.request.response)
	default:
		all["200"] = answer("a page", "text/html", nil)
	}
	if rt.wait > 0 {
		all["202"] = object{"description": "Location will have the response"}
	}
	return all
}
