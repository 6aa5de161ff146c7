package repair

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/internal/format/run"
)

// The planner only lists facts. This file is the gate, which alone decides whether a repair may go ahead:
//
//	safe                                                                  otherwise
//	Each repeated call keeps its key.                                     accept repeat, as every reset does
//	No at-most-once step runs again.                                      name it in Repeat or Results
//	No finished call is kept while a later compensation is discarded.     accept undone
//	No decision, update, received event or signal is overridden.          accept decided
//	No parent, later run, or open abandoned or spawned run does the work. accept replaced
//	Every history is readable.                                            accept unknown
//	The code of a connected worker fits the new history.                  answer, or deploy other code

// maxListed is how many facts of one sort a refusal spells out.
const maxListed = 20

// request is what the gate needs to know of a retry or a reset.
type request struct {
	Retry
	reset *Reset // nil in a retry
}

// accepted returns the kinds of risk that the request accepts.
func (ask *request) accepted() run.Risks {
	if ask.reset != nil {
		return ask.Accept | run.RiskRepeat
	}
	return ask.Accept
}

// widened returns the request that also accepts the facts of a plan, and whether it differs.
func (ask request) widened(plan *Plan) (request, bool) {
	_, kinds := ask.accepted().Left(plan.Risks)
	named := len(ask.Repeat)
	ask.Accept |= kinds
	for _, u := range plan.Undecided {
		if !slices.Contains(ask.Repeat, u.Name) {
			ask.Repeat = append(slices.Clip(ask.Repeat), u.Name)
		}
	}
	return ask, kinds != 0 || len(ask.Repeat) > named
}

// command returns the command line that makes the request.
func (ask *request) command(run string) string {
	if to := ask.reset; to != nil {
		return shell.Edri("workflow reset", run).Flag("revision", fmt.Sprint(uint64(to.Revision))).Switch("drop-signals", to.DropSignals).
			Flag("accept", ask.Accept.String()).Flag("repeat", ask.Repeat...).Flag("reason", ask.Note).String()
	}
	c := shell.Edri("workflow retry", run).Flag("step", ask.Step).Flag("accept", ask.Accept.String()).Flag("repeat", ask.Repeat...)
	for _, name := range slices.Sorted(maps.Keys(ask.Results)) {
		c = c.Flag("result", name+"="+ask.Results[name])
	}
	return c.Flag("note", ask.Note).String()
}

// judge decides about a plan. The request named needed is the one that accepts all facts of the plan.
func (plan *Plan) judge(ask, needed request) {
	var kinds run.Risks
	plan.Unaccepted, kinds = ask.accepted().Left(plan.Risks)
	plan.Command = needed.command(plan.run)
	var facts []string
	for _, u := range plan.Undecided {
		facts = append(facts, u.Why)
	}
	facts = append(atMost(facts), kinds.Reasons(plan.Unaccepted)...)
	switch {
	case len(plan.Pauses) > 0:
		plan.refuse(append(plan.pauseFacts(), facts...), plan.Pauses[0].Advice()+". Then run")
	case len(facts) == 0 && plan.Unchecked && ask.Strict:
		plan.refuse([]string{"no worker has replayed run " + plan.run + ", and the repair is strict"}, "Connect an up-to-date worker, then run")
	case len(facts) == 0:
	case slices.ContainsFunc(plan.Undecided, func(u Undecided) bool { return !u.RepeatOnly }):
		plan.refuse(facts, "Check what has happened. For work that is done, give --result NAME=JSON instead of --repeat NAME. To run it again")
	default:
		plan.refuse(facts, "If that is right, run")
	}
}

func (plan *Plan) refuse(facts []string, advice string) {
	plan.Refusal = event.Errorf(event.CodeCheckFailed, "%s%s. %s: %s", plan.preface, strings.Join(facts, "; "), advice, plan.Command)
}

func (plan *Plan) pauseFacts() []string {
	var asRisks []run.Risk
	for _, p := range plan.Pauses {
		asRisks = append(asRisks, run.Risk{Kind: run.RiskUnknown, Run: p.Run, Why: "run " + p.Run + " would be paused, because " + p.Why})
	}
	return run.RiskUnknown.Reasons(asRisks)
}

func atMost(facts []string) []string {
	if more := len(facts) - maxListed; more > 0 {
		return append(facts[:maxListed], fmt.Sprintf("and %d more", more))
	}
	return facts
}

// Op returns the encoded edri.v1.ResetRun, or nil if the run is paused and needs no reset. It returns check_failed if the
// gate refuses the repair.
func (plan *Plan) Op() ([]byte, error) {
	if plan.Refusal != nil || plan.op == nil {
		return nil, plan.Refusal
	}
	return plan.op.Encode(), nil
}
