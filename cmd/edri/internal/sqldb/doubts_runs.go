package sqldb

import (
	"slices"
	"strings"

	"github.com/edri-io/edri/cmd/edri/internal/sqldb/flow"
	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/workflows"
)

// warnOfRunColumns warns if a column of runs is compared with values that it cannot have.
func (s *statement) warnOfRunColumns(column, other flow.Operand) {
	if len(column) != 1 {
		return // coalesce or case may add other values
	}
	name := s.nameOf(column[0])
	var types []string
	for _, in := range other {
		text, isText := in.Value.(string)
		isID := s.nameOf(in) == "runs.id" || s.nameOf(in) == "runs.number" || text != "" && !strings.Contains(text, "/")
		switch {
		case name == "runs.status" && isText && !slices.Contains(statuses, workflows.Status(text)):
			s.warnOfStatus(text)
		case name == "runs."+runState && isText && text != "paused" && text != "queued" && !slices.Contains(statuses, workflows.Status(text)):
			s.warn(warnings.SQLUnknownName, "no run can have the state %q: the states are paused, queued and %v", text, statuses)
		case (name == "runs.type" || name == "steps.workflow") && text != "":
			types = append(types, text)
		case name == "runs.parent" && isID:
			s.warn(warnings.SQLUnknownName, "runs.parent has the form ID/NUMBER; write child.parent = parent.id || '/' || parent.number")
		}
	}
	s.warnOfWorkflowTypes(types)
}

func (s *statement) warnOfWorkflowTypes(names []string) {
	if len(names) == 0 {
		return
	}
	defined, err := s.db.client.Definitions(s.ctx)
	if err != nil {
		return // only a warning depends on the definitions
	}
	for _, name := range names {
		if !slices.ContainsFunc(defined, func(d workflows.Definition) bool { return d.Name == name }) {
			s.warn(warnings.SQLUnknownName, "found no workflow with the name %q", name)
		}
	}
}

func (s *statement) warnOfStatus(text string) {
	s.warn(warnings.SQLUnknownName, "no run can have the status %q: the statuses are %v; paused and queued are columns, and values of _state", text, statuses)
}
