package sqldb

import (
	"slices"
	"strings"

	"github.com/edri-io/edri/cmd/edri/internal/sqldb/flow"
	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/workflows"
)

// warnOfRunColumns warns if a column of runs is compared with values that it cannot have.
func (vc *valueChecker) warnOfRunColumns(column, other flow.Operand) {
	if len(column) != 1 {
		return // coalesce or case may add other values
	}
	name := vc.sources.nameOf(column[0])
	var types []string
	for _, in := range other {
		text, isText := in.Value.(string)
		isID := vc.sources.nameOf(in) == "runs.id" || vc.sources.nameOf(in) == "runs.number" || text != "" && !strings.Contains(text, "/")
		switch {
		case name == "runs.status" && isText && !slices.Contains(statuses, workflows.Status(text)):
			warnOfStatus(vc.warn, text)
		case name == "runs."+runState && isText && text != "paused" && text != "queued" && !slices.Contains(statuses, workflows.Status(text)):
			vc.warn(warnings.SQLUnknownName, "no run can have the state %q: the states are paused, queued and %v", text, statuses)
		case (name == "runs.type" || name == "steps.workflow") && text != "":
			types = append(types, text)
		case name == "runs.parent" && isID:
			vc.warn(warnings.SQLUnknownName, "runs.parent has the form ID/NUMBER; write child.parent = parent.id || '/' || parent.number")
		}
	}
	vc.warnOfWorkflowTypes(types)
}

func (vc *valueChecker) warnOfWorkflowTypes(names []string) {
	if len(names) == 0 {
		return
	}
	defined, err := vc.db.client.Definitions(vc.ctx)
	if err != nil {
		return // only a warning depends on the definitions
	}
	for _, name := range names {
		if !slices.ContainsFunc(defined, func(d workflows.Definition) bool { return d.Name == name }) {
			vc.warn(warnings.SQLUnknownName, "found no workflow with the name %q", name)
		}
	}
}

func warnOfStatus(warn warnFunc, text string) {
	warn(warnings.SQLUnknownName, "no run can have the status %q: the statuses are %v; paused and queued are columns, and values of _state", text, statuses)
}
