package live

import (
	_ "embed"
	"html/template"
	"net/http"
	"strconv"
	"strings"
)

//go:embed edri.js
var script string

// ServeScript serves the script that updates live blocks.
func ServeScript(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "text/javascript; charset=utf-8")
	w.Header().Set("Cache-Control", "no-cache")
	w.Header().Set("Content-Length", strconv.Itoa(len(script)))
	if r.Method != http.MethodHead {
		_, _ = strings.NewReader(script).WriteTo(w) // fails only if the client has left
	}
}

// ScriptTag returns the element that a page needs for its live blocks. src is the URL of ServeScript.
// events is the URL of ServePage, or "" for the page's own. at is the result of Hub.Now before the page
// read its data.
func ScriptTag(src, events string, at ID) template.HTML {
	quote := template.HTMLEscapeString
	return template.HTML(`<script defer src="` + quote(src) + `" data-events="` + quote(events) + `" data-last="` + at.String() + `"></script>`)
}
