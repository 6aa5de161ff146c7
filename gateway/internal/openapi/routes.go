package openapi

import (
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway/internal/eventdata"
	"github.com/edri-io/edri/gateway/internal/headers"
	"github.com/edri-io/edri/gateway/internal/sitedef"
	"github.com/edri-io/edri/gateway/internal/tunnelwire"
)

// problemSchema describes an error as RFC 9457 has it.
var problemSchema = eventdata.Object{"type": "object", "properties": eventdata.Object{
	"type": eventdata.TextSchema, "title": eventdata.TextSchema, "status": eventdata.Object{"type": "integer"}, "detail": eventdata.TextSchema,
	"errors": eventdata.Object{"type": "array", "items": eventdata.Object{"type": "object", "properties": eventdata.Object{"pointer": eventdata.TextSchema, "detail": eventdata.TextSchema}}},
}}

var notInID = regexp.MustCompile(`[^A-Za-z0-9]+`)

// Describe describes the routes by OpenAPI 3.1, except for the server's URL.
func Describe(s *sitedef.Site) eventdata.Object {
	paths, schemas := eventdata.Object{}, eventdata.Components{}
	parts := eventdata.Object{"schemas": schemas}
	first := map[string]*sitedef.Route{} // by the path without names: OpenAPI allows one spelling of a path
	ids := map[string]bool{}
	for _, rt := range s.Routes {
		pattern := sitedef.Wildcard.ReplaceAllString(rt.DescribedPath(), "{}")
		if first[pattern] == nil {
			first[pattern], paths[rt.DescribedPath()] = rt, eventdata.Object{}
		}
		operation := describeRoute(rt, schemas, first[pattern].Wildcards)
		id := strings.Trim(notInID.ReplaceAllString(strings.ToLower(rt.Method)+rt.Path, "_"), "_")
		for ids[id] {
			id += "_"
		}
		ids[id], operation["operationId"], operation["security"] = true, id, []any{}
		if s.Guard != nil && !rt.Open || rt.Allow != nil {
			// Only the guard knows its credentials. It may read a token, or anything else that the request has.
			parts["securitySchemes"] = eventdata.Object{"token": eventdata.Object{"type": "http", "scheme": "bearer"}}
			operation["security"] = []any{eventdata.Object{"token": []any{}}, eventdata.Object{}}
			if s.Accounts != nil {
				parts["securitySchemes"] = eventdata.Object{"token": eventdata.Object{"type": "apiKey", "in": "cookie", "name": sitedef.HostOnly + s.Accounts.Cookie()}}
			}
		}
		parts["responses"] = eventdata.Object{"problem": content("a problem (RFC 9457)", headers.ContentProblem, problemSchema)}
		paths[first[pattern].DescribedPath()].(eventdata.Object)[strings.ToLower(rt.Method)] = operation
	}
	return eventdata.Object{"openapi": "3.1.0", "info": eventdata.Object{"title": s.Name, "version": s.Version[:12]}, "paths": paths, "components": parts}
}

// describeRoute returns the route's operation. pathNames are the names of its wildcards in the description.
func describeRoute(rt *sitedef.Route, c eventdata.Components, pathNames []string) eventdata.Object {
	if rt.Webhook != nil {
		return describeWebhook(rt.Webhook, responsesOf(rt, c))
	}
	about := eventdata.Object{"summary": "a page", "responses": responsesOf(rt, c)}
	t := rt.Sends()
	if rt.Account != "" {
		t = sitedef.AccountForms()[rt.Account]
	}
	parameters := []any{}
	for i, name := range rt.Wildcards {
		parameters = append(parameters, eventdata.Object{"name": pathNames[i], "in": "path", "required": true, "schema": c.Field(t, name)})
	}
	switch {
	case t != nil:
		about["summary"] = t.Name
	case rt.Socket != nil:
		about["summary"] = "WebSocket for " + strings.Join(slices.Sorted(maps.Keys(rt.Socket)), ", ")
	case rt.Events != nil:
		about["summary"] = "events"
	case rt.Output != nil:
		about["summary"] = "output"
	case rt.Blob != nil:
		about["summary"] = "a download"
	case rt.Page == nil:
		about["summary"] = "data"
	}
	if rt.Method == http.MethodGet {
		parameters = append(parameters, describeQuery(rt, c)...)
		parameters = describeChoices(rt, parameters)
	} else if rt.FramesOf == nil {
		data := eventdata.Object{"schema": c.Data(t, rt.OwnNames())}
		required := slices.ContainsFunc(t.Required(), func(name string) bool { return !slices.Contains(rt.OwnNames(), name) })
		about["requestBody"] = eventdata.Object{"required": required, "content": eventdata.Object{headers.ContentJSON: data, headers.ContentForm: data}}
	}
	about["parameters"] = parameters
	switch {
	case rt.Tunnel != nil || rt.FramesOf != nil:
		describeTunnel(rt, about)
	case rt.MaxBody > 0:
		about["requestBody"] = describeUpload(rt, c)
	}
	return about
}

// describeQuery returns the fields of the requests that a GET route makes.
func describeQuery(rt *sitedef.Route, c eventdata.Components) (parameters []any) {
	var types []*eventdata.Type
	for _, r := range append([]sitedef.Read{{Request: rt.Sends()}}, rt.With...) {
		if r.Request != nil {
			types = append(types, r.Request)
		}
	}
	done := rt.OwnNames()
	for _, t := range types {
		for _, name := range slices.Sorted(maps.Keys(t.Properties)) {
			if !slices.Contains(done, name) {
				done = append(done, name)
				required := slices.ContainsFunc(types, func(t *eventdata.Type) bool { return slices.Contains(t.Required(), name) })
				parameters = append(parameters, eventdata.Object{"name": name, "in": "query", "required": required, "schema": c.Field(t, name)})
			}
		}
	}
	return parameters
}

func content(description, media string, schema any) eventdata.Object {
	return eventdata.Object{"description": description, "content": eventdata.Object{media: eventdata.Object{"schema": schema}}}
}

// responsesOf describes the answers of a route by their statuses.
func responsesOf(rt *sitedef.Route, c eventdata.Components) eventdata.Object {
	problem := eventdata.Object{"$ref": "#/components/responses/problem"}
	all := eventdata.Object{"4XX": problem, "default": problem}
	switch {
	case rt.Socket != nil:
		all["101"] = eventdata.Object{"description": "a WebSocket with messages in JSON"}
	case rt.Events != nil:
		all["200"] = content("events as they happen", "text/event-stream", eventdata.TextSchema)
	case rt.Output != nil:
		all["200"] = content("the output of a run", "text/event-stream", eventdata.TextSchema)
	case rt.Blob != nil:
		all["200"] = content("the bytes of a blob", "*/*", eventdata.Object{"type": "string", "format": "binary"})
	case rt.Then != nil:
		all["303"] = eventdata.Object{"description": "redirects to " + rt.Then.Text}
	case rt.Account != "":
		all["204"] = eventdata.Object{"description": "done; a login sets the session's cookie"}
	case rt.Notify != nil || rt.Webhook != nil:
		all["202"] = eventdata.Object{"description": "the event is recorded"}
	case rt.Request != nil:
		all["200"] = content("the response", headers.ContentJSON, c.Schema(rt.Request, rt.Request.Response))
	case rt.Page == nil:
		all["200"] = content("the data", headers.ContentJSON, dataSchema(rt, c))
	default:
		all["200"] = content("a page", "text/html", eventdata.TextSchema)
	}
	if rt.Wait > 0 {
		all["202"] = eventdata.Object{"description": "Location will have the response"}
	}
	return all
}

// describeTunnel completes the description of a tunnel's GET or POST in OpenAPI.
func describeTunnel(rt *sitedef.Route, about eventdata.Object) {
	parameters := append(about["parameters"].([]any), eventdata.Object{"name": headers.IdempotencyKey, "in": "query", "required": rt.FramesOf != nil, "schema": eventdata.TextSchema})
	responses := about["responses"].(eventdata.Object)
	delete(responses, "200")
	anyBody := eventdata.Object{"*/*": eventdata.Object{}}
	if rt.FramesOf != nil {
		about["summary"] = "input of " + rt.FramesOf.Tunnel.Name
		about["requestBody"] = eventdata.Object{"content": anyBody}
		parameters = append(parameters, eventdata.Object{"name": tunnelwire.FrameHeader, "in": "header", "required": true, "schema": eventdata.TextSchema})
		responses["204"] = eventdata.Object{"description": "the tunnel has the message"}
	} else {
		parameters = append(parameters, eventdata.Object{"name": tunnelwire.LastField, "in": "query", "schema": eventdata.Object{"type": "integer", "minimum": 0}})
		anyBody["text/event-stream"] = eventdata.Object{"schema": eventdata.TextSchema}
		maps.Copy(responses, eventdata.Object{
			"101": eventdata.Object{"description": "a WebSocket, with or without the subprotocol " + tunnelwire.Protocol + " or " + tunnelwire.RestartProtocol},
			"200": eventdata.Object{"description": "the handler's output, as events or as a download", "content": anyBody},
		})
	}
	about["parameters"] = parameters
}

// describeWebhook returns the route's operation in OpenAPI.
func describeWebhook(w *sitedef.Webhook, responses eventdata.Object) eventdata.Object {
	return eventdata.Object{
		"summary": "a signed webhook (" + w.Sender + ")", "parameters": []any{}, "responses": responses,
		"requestBody": eventdata.Object{"required": true, "content": eventdata.Object{headers.ContentJSON: eventdata.Object{"schema": eventdata.Object{"type": "object"}}}},
	}
}

// describeUpload describes the body of a route with files in OpenAPI: a form, or one file.
func describeUpload(rt *sitedef.Route, c eventdata.Components) eventdata.Object {
	t, own := rt.Request, rt.OwnNames()
	file := eventdata.Object{"type": "string", "format": "binary"}
	if rt.Raw {
		return eventdata.Object{"required": true, "content": eventdata.Object{headers.ContentBytes: eventdata.Object{"schema": file}}}
	}
	properties, required := eventdata.Object{}, []string{}
	for name, s := range t.Properties {
		switch {
		case slices.Contains(own, name):
			continue
		case s.Kinds.Has(eventdata.KindObject):
			properties[name] = file
		case s.Items.Has(eventdata.KindObject):
			properties[name] = eventdata.Object{"type": "array", "items": file}
		default:
			properties[name] = c.Field(t, name)
		}
		if slices.Contains(t.Required(), name) {
			required = append(required, name)
		}
	}
	if len(t.FileFields()) == 0 && t.Open {
		properties[eventdata.DefaultFileField] = file
	}
	slices.Sort(required)
	return eventdata.Object{"required": true, "description": "up to " + event.FormatSize(rt.MaxBody), "content": eventdata.Object{
		headers.ContentParts: eventdata.Object{"schema": eventdata.Object{"type": "object", "properties": properties, "required": required}},
		headers.ContentBytes: eventdata.Object{"schema": file},
	}}
}
