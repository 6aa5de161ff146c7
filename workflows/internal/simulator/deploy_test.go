package simulator

import (
	"context"
	"slices"
	"time"

	"github.com/edri-io/edri/workflows"
)

// recordedWithin is how long a step may run before its history has its id.
const recordedWithin = time.Second

// renamedStep is the name that the fix renameStep gives.
const renamedStep = "renamed"

// fix is what a developer does about a step that does not finish.
type fix string

const (
	renameStep   fix = "rename"
	skipStep     fix = "skip"
	insertStep   fix = "insert a step before"
	changeInputs fix = "change the inputs of all steps like"
)

// change is the difference between the deployed code and the program. The zero value is none.
type change struct {
	fix  fix
	step *part
}

// apply returns the name and the input of a step, after any work that was inserted before it.
func (c change) apply(ctx workflows.Context, p *part, name string, input int) (string, int) {
	switch {
	case c == change{renameStep, p}:
		return renamedStep, input
	case c == change{insertStep, p}:
		_, _ = workflows.NewStep("inserted", func(context.Context, int) (int, error) { return 0, nil }).Do(ctx, -1)
	case c.fix == changeInputs && c.step.kind == p.kind:
		return name, input + 1000
	}
	return name, input
}

// deploy changes the code of a step that the bank has booked, and whose run has no result for it.
func (w *world) deploy(a act) error {
	open, ok := choose(a.target, w.bank.callsWhere(func(c call) bool {
		r := w.lastRun(c.work.flow())
		return c.work.is(charge) && r != nil && !r.hasResult(c.work)
	}))
	if !ok || w.code.change.fix != "" {
		return errNoTarget
	}
	fixes := []fix{changeInputs}
	if open.work.input != 0 { // only their count tells calls with equal inputs apart, and these fixes change it
		fixes = append(fixes, renameStep, skipStep, skipStep, insertStep)
	}
	e, _ := choose(a.variant, fixes)
	w.log("deploy: %s %s", e, open.work.label)
	w.judgeReplays()
	r := w.lastRun(open.work.flow())
	own := where(r.flow.find(charge), func(p *part) bool { return p.flow() == r.flow })
	if !w.isStrict() && e == skipStep && !slices.ContainsFunc(own, r.hasResult) {
		w.excuse("a deploy that looks like a changed input", []*part{open.work}, sharedID)
	}
	if !w.isStrict() {
		w.excuseYoungCalls()
	}
	w.stopWorker()
	w.code.change = change{e, open.work}
	w.startWorker()
	return nil
}

// excuseYoungCalls excuses the calls that the deploy, a cancel or the run's end has met before their ids were recorded.
func (w *world) excuseYoungCalls() {
	unrecorded := w.unrecordedCalls()
	for _, c := range w.bank.callsWhere(func(c call) bool { return c.work.is(charge) }) {
		young := time.Since(c.at) <= recordedWithin && slices.Contains(unrecorded, c)
		if r := w.lastRun(c.work.flow()); r != nil {
			for _, stop := range r.events(workflows.KindCancelRequested, workflows.KindTerminated) {
				young = young || stop.Stamp.Sub(c.at).Abs() <= recordedWithin
			}
		}
		if young {
			w.excuse("a deploy before the call is recorded", []*part{c.work}, bookedTwice)
		}
	}
}
