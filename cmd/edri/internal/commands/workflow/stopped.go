package workflow

import (
	"slices"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/workflows"
)

// meantByFilter returns the risk decided if the filter asks for canceled or terminated runs, and the repair
// overrules no decision besides that end of the run.
func (f *riskFlags) meantByFilter(run client.RunID, risks []workflows.Risk) workflows.Risks {
	decided, _ := (^workflows.RiskDecided).Left(risks)
	if f.strict || len(decided) != 1 {
		return 0
	}
	for _, status := range []workflows.Status{workflows.Canceled, workflows.Terminated} {
		if strings.HasPrefix(decided[0].Why, "run "+run.ID+" was "+string(status)) && asksForStatus(f.cmd.Flag("filter").Value.String(), status) {
			return workflows.RiskDecided
		}
	}
	return 0
}

// asksForStatus reports whether a filter of runs names a status, as in status = "terminated".
func asksForStatus(text string, status workflows.Status) bool {
	named, err := filter.Parse("filter", text, namedStatus(status))
	return err == nil && named
}

// namedStatus is a filter.Builder whose conditions say whether they name this status.
type namedStatus workflows.Status

func (s namedStatus) Compare(field filter.Token, op filter.Op, values []filter.Token) (bool, error) {
	isStatus := func(value filter.Token) bool { return value.Text == string(s) }
	return field.Text == "status" && op == filter.Equal && slices.ContainsFunc(values, isStatus), nil
}

func (namedStatus) Join(op filter.Op, parts ...bool) bool {
	return op != filter.Not && slices.Contains(parts, true)
}
