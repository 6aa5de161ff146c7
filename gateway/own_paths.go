package gateway

import (
	"cmp"
	_ "embed"
	"html/template"
	"maps"
	"net/http"
	"slices"

	"github.com/edri-io/edri/gateway/internal/eventdata"
	"github.com/edri-io/edri/gateway/internal/headers"
	"github.com/edri-io/edri/gateway/internal/openapi"
	"github.com/edri-io/edri/gateway/internal/sitedef"
)

// docsPage is a page to try each route. It needs nothing from other servers.
//
//go:embed docs.html
var docsPage []byte

// handleDocs serves the description of the routes, to those whom the guard lets in.
func (s *servedSite) handleDocs() {
	serve := func(path, media string, text func(*exchange) []byte) {
		s.handle("GET "+sitedef.OwnPath+path, false, nil, never, func(x *exchange) error {
			x.w.Header().Set("Content-Type", media)
			x.w.Header()["Cache-Control"] = headers.PrivateNoCache
			_, _ = x.w.Write(text(x)) // fails only if the client has left
			return nil
		})
	}
	description := openapi.Describe(s.site)
	serve("{$}", headers.ContentHTML, func(*exchange) []byte { return docsPage })
	serve("openapi.json", headers.ContentJSON, func(x *exchange) []byte {
		here := maps.Clone(description)
		here["servers"] = []any{eventdata.Object{"url": cmp.Or(x.prefix, "/")}}
		return eventdata.JSON(here)
	})
}

// tunnelScriptPath is the URL of the script with edri.tunnel().
const tunnelScriptPath = sitedef.OwnPath + "tunnel.js"

//go:embed tunnel.js
var tunnelScript []byte

func serveTunnelScript(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "text/javascript; charset=utf-8")
	w.Header()["Cache-Control"] = headers.NoCache
	_, _ = w.Write(tunnelScript) // fails only if the client has left
}

// tunnelScriptTag returns the element of the script, if the site has tunnels. It is not deferred, so that
// all later scripts can use it.
func (m pageMaker) tunnelScriptTag() template.HTML {
	if !slices.ContainsFunc(m.site.Routes, func(rt *sitedef.Route) bool { return rt.Tunnel != nil }) {
		return ""
	}
	return template.HTML(`<script src="` + template.HTMLEscapeString(m.prefix+tunnelScriptPath) + `"></script>`)
}
