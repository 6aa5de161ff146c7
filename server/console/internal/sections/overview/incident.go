package overview

import (
	"embed"
	"html/template"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/console/internal/ui"
)

// incidentPages has docs/incidents as HTML, which make generate writes.
//
//go:embed incidents
var incidentPages embed.FS

func addIncidents(catalog *ui.Catalog) {
	catalog.AddPage(ui.Page{Path: "incident", Template: "incident", Load: loadIncident})
}

func loadIncident(v *ui.Visit) (any, error) {
	html, err := incidentPages.ReadFile("incidents/" + v.Query("name") + ".html")
	if err != nil {
		return nil, event.Errorf(event.CodeNotFound, "the manual has no incident %q", v.Query("name"))
	}
	v.Title, v.Still = "What to do", true
	return template.HTML(html), nil
}
