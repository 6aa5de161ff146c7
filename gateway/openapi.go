package gateway

import (
	"cmp"
	_ "embed"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
)

// docsPage is a page to try each route. It needs nothing from other servers.
//
//go:embed docs.html
var docsPage []byte

// handleDocs serves the description of the routes, to those whom the guard lets in.
func (s *served) handleDocs() {
	serve := func(path, media string, text func(*exchange) []byte) {
		s.handle("GET "+ownPath+path, false, nil, never, func(x *exchange) error {
			x.w.Header().Set("Content-Type", media)
			x.w.Header()["Cache-Control"] = privateNoCache
			_, _ = x.w.Write(text(x)) // fails only if the client has left
			return nil
		})
	}
	description := s.site.openAPI()
	serve("{$}", contentHTML, func(*exchange) []byte { return docsPage })
	serve("openapi.json", contentJSON, func(x *exchange) []byte {
		here := maps.Clone(description)
		here["servers"] = []any{object{"url": cmp.Or(x.prefix, "/")}}
		return encoded(here)
	})
}

// object is one in JSON.
type object = map[string]any

// problemSchema describes an error as RFC 9457 has it.
var problemSchema = object{"type": "object", "properties": object{
	"type": textSchema, "title": textSchema, "status": object{"type": "integer"}, "detail": textSchema,
	"errors": object{"type": "array", "items": object{"type": "object", "properties": object{"pointer": textSchema, "detail": textSchema}}},
}}

var notInID = regexp.MustCompile(`[^A-Za-z0-9]+`)

// openAPI describes the routes by OpenAPI 3.1, except for the server's URL.
func (s *definition) openAPI() object {
	paths, schemas := object{}, components{}
	parts := object{"schemas": schemas}
	first := map[string]*route{} // by the path without names: OpenAPI allows one spelling of a path
	ids := map[string]bool{}
	for _, rt := range s.routes {
		pattern := wildcard.ReplaceAllString(rt.describedPath(), "{}")
		if first[pattern] == nil {
			first[pattern], paths[rt.describedPath()] = rt, object{}
		}
		operation := rt.describe(schemas, first[pattern].wildcards)
		id := strings.Trim(notInID.ReplaceAllString(strings.ToLower(rt.method)+rt.path, "_"), "_")
		for ids[id] {
			id += "_"
		}
		ids[id], operation["operationId"], operation["security"] = true, id, []any{}
		if s.guard != nil && !rt.open || rt.allow != nil {
			// Only the guard knows its credentials. It may read a token, or anything else that the request has.
			parts["securitySchemes"] = object{"token": object{"type": "http", "scheme": "bearer"}}
			operation["security"] = []any{object{"token": []any{}}, object{}}
			if s.accounts != nil {
				parts["securitySchemes"] = object{"token": object{"type": "apiKey", "in": "cookie", "name": hostOnly + s.accounts.cookie()}}
			}
		}
		parts["responses"] = object{"problem": content("a problem (RFC 9457)", contentProblem, problemSchema)}
		paths[first[pattern].describedPath()].(object)[strings.ToLower(rt.method)] = operation
	}
	return object{"openapi": "3.1.0", "info": object{"title": s.name, "version": s.version[:12]}, "paths": paths, "components": parts}
}

func (rt *route) describedPath() string {
	return strings.ReplaceAll(strings.ReplaceAll(rt.path, "{$}", ""), "...}", "}")
}

// describe returns the route's operation. pathNames are the names of its wildcards in the description.
func (rt *route) describe(c components, pathNames []string) object {
	if rt.webhook != nil {
		return rt.webhook.describe(rt.responses(c))
	}
	about := object{"summary": "a page", "responses": rt.responses(c)}
	t := rt.sends()
	if rt.account != "" {
		t = accountForms()[rt.account]
	}
	parameters := []any{}
	for i, name := range rt.wildcards {
		parameters = append(parameters, object{"name": pathNames[i], "in": "path", "required": true, "schema": c.field(t, name)})
	}
	switch {
	case t != nil:
		about["summary"] = t.name
	case rt.socket != nil:
		about["summary"] = "WebSocket for " + strings.Join(slices.Sorted(maps.Keys(rt.socket)), ", ")
	case rt.events != nil:
		about["summary"] = "events"
	case rt.output != nil:
		about["summary"] = "output"
	case rt.page == nil:
		about["summary"] = "data"
	}
	if rt.method == http.MethodGet {
		parameters = append(parameters, rt.describeQuery(c)...)
		parameters = rt.describeChoices(parameters)
	} else if rt.framesOf == nil {
		data := object{"schema": c.data(t, rt.ownNames())}
		required := slices.ContainsFunc(t.required(), func(name string) bool { return !slices.Contains(rt.ownNames(), name) })
		about["requestBody"] = object{"required": required, "content": object{contentJSON: data, contentForm: data}}
	}
	about["parameters"] = parameters
	switch {
	case rt.tunnel != nil || rt.framesOf != nil:
		rt.describeTunnel(about)
	case rt.maxBody > 0:
		about["requestBody"] = rt.describeUpload(c)
	}
	return about
}

// describeQuery returns the fields of the requests that a GET route makes.
func (rt *route) describeQuery(c components) (parameters []any) {
	var types []*eventType
	for _, r := range append([]read{{request: rt.sends()}}, rt.with...) {
		if r.request != nil {
			types = append(types, r.request)
		}
	}
	done := rt.ownNames()
	for _, t := range types {
		for _, name := range slices.Sorted(maps.Keys(t.properties)) {
			if !slices.Contains(done, name) {
				done = append(done, name)
				required := slices.ContainsFunc(types, func(t *eventType) bool { return slices.Contains(t.required(), name) })
				parameters = append(parameters, object{"name": name, "in": "query", "required": required, "schema": c.field(t, name)})
			}
		}
	}
	return parameters
}

func content(description, media string, schema any) object {
	return object{"description": description, "content": object{media: object{"schema": schema}}}
}

// responses describes the answers of a route by their statuses.
func (rt *route) responses(c components) object {
	problem := object{"$ref": "#/components/responses/problem"}
	all := object{"4XX": problem, "default": problem}
	switch {
	case rt.socket != nil:
		all["101"] = object{"description": "a WebSocket with messages in JSON"}
	case rt.events != nil:
		all["200"] = content("events as they happen", "text/event-stream", textSchema)
	case rt.output != nil:
		all["200"] = content("the output of a run", "text/event-stream", textSchema)
	case rt.then != nil:
		all["303"] = object{"description": "redirects to " + rt.then.text}
	case rt.account != "":
		all["204"] = object{"description": "done; a login sets the session's cookie"}
	case rt.notify != nil || rt.webhook != nil:
		all["202"] = object{"description": "the event is recorded"}
	case rt.request != nil:
		all["200"] = content("the response", contentJSON, c.schema(rt.request, rt.request.response))
	case rt.page == nil:
		all["200"] = content("the data", contentJSON, rt.dataSchema(c))
	default:
		all["200"] = content("a page", "text/html", textSchema)
	}
	if rt.wait > 0 {
		all["202"] = object{"description": "Location will have the response"}
	}
	return all
}
