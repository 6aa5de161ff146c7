package gateway

import (
	"bytes"
	_ "embed"
	"html/template"
	"maps"
	"net/http"
	"slices"

	"github.com/edri-io/edri/internal/base/defaults"
)

// tunnelScriptPath is the URL of the script with edri.tunnel().
const tunnelScriptPath = ownPath + "tunnel.js"

//go:embed tunnel.js
var tunnelScript []byte

func (s *served) serveTunnelScript(w http.ResponseWriter, _ *http.Request) {
	script := tunnelScript
	if s.site.defaults >= defaults.V07 {
		script = bytes.Replace(script, []byte("LETS_FINISH = false"), []byte("LETS_FINISH = true"), 1)
	}
	w.Header().Set("Content-Type", "text/javascript; charset=utf-8")
	w.Header()["Cache-Control"] = noCache
	_, _ = w.Write(script) // fails only if the client has left
}

// tunnelScriptTag returns the element of the script, if the site has tunnels. It is not deferred, so that
// all later scripts can use it.
func (x *exchange) tunnelScriptTag() template.HTML {
	if !slices.ContainsFunc(x.site.routes, func(rt *route) bool { return rt.tunnel != nil }) {
		return ""
	}
	return template.HTML(`<script src="` + template.HTMLEscapeString(x.prefix+tunnelScriptPath) + `"></script>`)
}

// addFrameRoutes gives each tunnel a POST at its path, for the input of clients without WebSocket. A POST of
// the site itself wins, as when one path takes a file and gives it back.
func (l *loader) addFrameRoutes() {
	for _, rt := range slices.Clone(l.site.routes) {
		if rt.tunnel == nil || rt.method != http.MethodGet {
			continue
		}
		post := &route{line: rt.line, method: http.MethodPost, path: rt.path, wildcards: rt.wildcards, open: rt.open, allow: rt.allow, framesOf: rt}
		if !slices.ContainsFunc(l.site.routes, post.overlaps) {
			l.site.routes = append(l.site.routes, post)
		}
	}
}

// overlaps reports whether a mux would refuse one of two routes for the other.
func (rt *route) overlaps(other *route) bool {
	mux := http.NewServeMux()
	return addPattern(mux, other.pattern(), http.NotFoundHandler()) == nil && addPattern(mux, rt.pattern(), http.NotFoundHandler()) != nil
}

// describeTunnel completes the description of a tunnel's GET or POST in OpenAPI.
func (rt *route) describeTunnel(about object) {
	parameters := append(about["parameters"].([]any), object{"name": keyField, "in": "query", "required": rt.framesOf != nil, "schema": textSchema})
	responses := about["responses"].(object)
	delete(responses, "200")
	anyBody := object{"*/*": object{}}
	if rt.framesOf != nil {
		about["summary"] = "input of " + rt.framesOf.tunnel.name
		about["requestBody"] = object{"content": anyBody}
		parameters = append(parameters, object{"name": frameHeader, "in": "header", "required": true, "schema": textSchema})
		responses["204"] = object{"description": "the tunnel has the message"}
	} else {
		parameters = append(parameters, object{"name": lastField, "in": "query", "schema": object{"type": "integer", "minimum": 0}})
		anyBody["text/event-stream"] = object{"schema": textSchema}
		maps.Copy(responses, object{
			"101": object{"description": "a WebSocket, with or without the subprotocol " + tunnelProtocol + " or " + restartProtocol},
			"200": object{"description": "the handler's output, as events or as a download", "content": anyBody},
		})
	}
	about["parameters"] = parameters
}
