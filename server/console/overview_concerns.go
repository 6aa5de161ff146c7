package console

import (
	"html/template"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/workflows"
)

// concernRow is a concern as one user sees it.
type concernRow struct {
	*concern
	visit *visit
}

func concernRowsOf(v *visit, list concerns) []concernRow {
	return rowsOf(list, func(c *concern) concernRow { return concernRow{c, v} })
}

// Link returns the address of the concern's object, or "" if the user may not see it.
func (c concernRow) Link() string {
	v := c.visit
	switch {
	case c.Kind == "node" || !v.MaySome(core.Read, core.Object(c.Kind+"s")):
		return ""
	case c.Kind == "workflow" && (c.affected > 0 || slices.ContainsFunc(c.Alarms, isFailure)):
		return link("failures", "type", c.Name)
	case c.Kind == "workflow":
		return link("runs", "type", c.Name, "status", string(workflows.Running))
	case c.Name == "":
		return link(c.Kind + "s")
	case v.May(core.Read, core.Object(c.Kind+"s"), c.Name):
		return link(c.Kind, "name", c.Name)
	}
	return ""
}

// Button returns the button that retries a workflow's runs, if they all fail alike.
func (c concernRow) Button() template.HTML {
	if c.Kind != "workflow" {
		return ""
	}
	return retryAllButton(c.visit, c.Name)
}
