package repair

import (
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// Some risks forbid a retry, and even its preview, until the user accepts their kind. That acceptance covers all risks
// of the kind. So the planner does not stop at such a risk, and the refusal also explains the risks that it finds later.

// refusal collects what the refusal of a retry must say.
type refusal struct {
	preface string
	causes  []workflows.Risk // the risks that forbid the retry
	steps   stepNames        // the repeated steps that a cause names
	implied []workflows.Risk // the risks that only say again that one of those steps is repeated
}

// require adds a risk to the plan, and forbids the retry unless the user has accepted its kind.
func (p *planner) require(kind workflows.Risks, r *rows.Run, format string, args ...any) {
	risk := p.risk(kind, r, format, args...)
	if p.ask.Accept&kind == 0 {
		p.refusal.causes = append(p.refusal.causes, risk)
	}
}

// forbidden returns check_failed if require has forbidden the retry. Within each kind, the cause comes first.
func (p *planner) forbidden() error {
	f := &p.refusal
	if len(f.causes) == 0 {
		return nil
	}
	others := slices.DeleteFunc(slices.Clone(p.plan.Risks), func(risk workflows.Risk) bool {
		return slices.Contains(f.causes, risk) || slices.Contains(f.implied, risk)
	})
	err := p.ask.Accept.Check(slices.Concat(f.causes, others))
	return event.Errorf(event.CodeCheckFailed, "%s%s", f.preface, event.AsError(err).Message)
}
