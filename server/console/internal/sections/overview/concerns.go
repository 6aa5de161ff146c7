package overview

import (
	"html/template"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/server/console/internal/health"
	"github.com/edri-io/edri/server/console/internal/sections/runs"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/console/internal/ui"
	"github.com/edri-io/edri/workflows"
)

// concernRow is a concern as one user sees it.
type concernRow struct {
	*health.Concern
	visit *ui.Visit
}

func concernRowsOf(v *ui.Visit, list health.Concerns) []concernRow {
	return ui.RowsOf(list, func(c *health.Concern) concernRow { return concernRow{c, v} })
}

// Link returns the address of the concern's object, or "" if the user may not see it.
func (c concernRow) Link() string {
	v := c.visit
	switch {
	case c.Kind == "node" || !v.MaySome(core.Read, core.Object(c.Kind+"s")):
		return ""
	case c.Kind == "workflow" && (c.Affected > 0 || slices.ContainsFunc(c.Alarms, health.IsFailure)):
		return show.Link("failures", "type", c.Name)
	case c.Kind == "workflow":
		return show.Link("runs", "type", c.Name, "status", string(workflows.Running))
	case c.Name == "":
		return show.Link(c.Kind + "s")
	case v.May(core.Read, core.Object(c.Kind+"s"), c.Name):
		return show.Link(c.Kind, "name", c.Name)
	}
	return ""
}

// Button returns the button that retries a workflow's runs, if they all fail alike.
func (c concernRow) Button() template.HTML {
	if c.Kind != "workflow" {
		return ""
	}
	return runs.RetryAllButton(c.visit, c.Name)
}
