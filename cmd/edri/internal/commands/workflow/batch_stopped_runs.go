package workflow

import (
	"slices"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/workflows"
)

// meantByFilter reports whether the filter asks for canceled or terminated runs, and the repair overrules no decision
// besides that end of the run.
func (f *repairer) meantByFilter(run client.RunID, risks []workflows.Risk) bool {
	decided, _ := (^workflows.RiskDecided).Left(risks)
	if len(decided) != 1 || decided[0].Run != run.ID {
		return false
	}
	status, ok := map[string]workflows.Status{workflows.FactCanceled: workflows.Canceled, workflows.FactTerminated: workflows.Terminated}[decided[0].Fact]
	return ok && asksForStatus(f.cmd.Flag("filter").Value.String(), status)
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
