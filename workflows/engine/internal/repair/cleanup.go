package repair

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// A history does not say whether the work after a failure was a fallback, a refund or only a cleanup. So the user must
// decide whether that work may run again.

// confirm adds a risk to the plan, unless the user has allowed the work's repeat by naming it in Retry.Repeat.
func (p *planner) confirm(kind run.Risks, r *rows.Run, name, why string) {
	if !slices.Contains(p.ask.Repeat, name) {
		p.risk(kind, r, "%s", why)
	}
}

// mustName adds work to Plan.Undecided, unless the user has allowed its repeat by naming it in Retry.Repeat.
func (p *planner) mustName(name, why string) {
	if !slices.Contains(p.ask.Repeat, name) {
		p.plan.addUndecided(Undecided{Name: name, Why: why, RepeatOnly: true})
	}
}

// noteFallback sets p.wentOn if a parent has continued although its child did not complete. The parent may then have
// done the child's work in another way.
func (p *planner) noteFallback(child, parent *rows.Run) error {
	if p.wentOn != nil || child.Status == rows.StatusRunning || child.Status == rows.StatusCompleted || child.Status == rows.StatusContinued {
		return nil
	}
	if parent.Status == rows.StatusRunning {
		p.wentOn = parent
		return nil
	}
	n, err := p.ending(parent, 0)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(n.failures, func(f failedWork) bool { return f.seq == child.Seq })
	handedOn := parent.Status == rows.StatusContinued || parent.Status == rows.StatusCompleted && parent.Parent != 0
	gaveUp := n.canceled[child.Seq] && parent.Status != rows.StatusFailed
	if gaveUp || i >= 0 && (i < n.quiet || handedOn) {
		p.wentOn = parent
	}
	return nil
}

func (p *planner) whyReplaced(r *rows.Run) string {
	return fmt.Sprintf("run %s works for %s, which has gone on after the failure and may do this work another way", r.Name(), p.wentOn.Name())
}

// cleanup lists the steps that a run began after its last failure, for example in a finally block.
type cleanup struct {
	steps []string
	once  map[string]bool // by step name: whether the step runs at most once
	asked uint64          // the cleanup steps have sequence numbers above this one
}

// leaveOut removes the cleanup steps from the work that the retried run takes over. The workflow's code asks for these
// steps again later, under other sequence numbers.
func (c *cleanup) leaveOut(open *openWork) {
	if len(c.steps) == 0 {
		return
	}
	maps.DeleteFunc(open.ops, func(seq uint64, _ *operation) bool { return seq > c.asked })
	open.later = slices.DeleteFunc(open.later, func(e rows.Entry) bool { return jsonread.NumberOf(e.Data, "seq") > c.asked })
}

// chooseOrCutCleanup returns the failures that a retry discards, and the last revision that it keeps. It first tries
// planner.choose. If that finds no revision, the retry also discards the cleanup steps that followed the failure. The
// user must then confirm that these steps may run again.
func (p *planner) chooseOrCutCleanup(r *rows.Run, n *ending, step string) (causes []failedWork, cut event.Revision, err error) {
	causes, cut = p.choose(r, n, step)
	doubtful, _ := n.causes(step)
	if cut != 0 || n.compensated || len(doubtful) == 0 || p.verdicts[r.Number].recorded.Pause != "" {
		return causes, cut, nil
	}
	last := doubtful[len(doubtful)-1]
	n.cleanup, err = p.cleanupAfter(r, &last)
	unnamed := func(name string) bool { return !slices.Contains(p.ask.Repeat, name) }
	// Do not ask the user to confirm the steps if there may be another way. A child can start from the beginning
	// instead. And if no worker has replayed the run yet, a replay may show that the steps are unrelated to the
	// failure.
	hasOtherWay := string(r.ID) != p.ask.Run || p.verdicts[r.Number].unheard
	if err != nil || len(n.cleanup.steps) == 0 || hasOtherWay && slices.ContainsFunc(n.cleanup.steps, unnamed) {
		return nil, 0, err
	}
	for _, name := range n.cleanup.steps {
		why := fmt.Sprintf("run %s did more than end after its step had failed: %s; if step %s undid work that the run needs, reset it to an earlier point", r.Name(), n.more, name)
		if n.cleanup.once[name] {
			p.mustName(name, why)
		} else {
			p.confirm(run.RiskUndone, r, name, why)
		}
		p.repeats("step %s when the code comes to it again, with the same effect id if its input is the same", name)
		p.runsAgain(name, false)
	}
	return slices.DeleteFunc(slices.Clone(n.failures), func(f failedWork) bool { return f.revision < last.revision }), last.revision, nil
}

// cleanupAfter returns the steps that followed a failure. It returns none if other work followed too.
func (p *planner) cleanupAfter(r *rows.Run, f *failedWork) (cleanup, error) {
	once, other := map[string]bool{}, false
	err := history.EachEvent(p.v, r, func(at event.Revision, e *event.Event) error {
		switch kind := strings.TrimPrefix(e.Type, run.HistoryPrefix); {
		case at <= f.revision:
		case kind == run.KindReset, kind == run.KindUpdateCompleted:
			other = true
		case jsonread.NumberOf(e.Data, "seq") <= f.asked:
		case kind == run.KindStepStarted, kind == run.KindStepCompleted, kind == run.KindStepFailed, kind == run.KindStepResolved:
			name := jsonread.TextIn(e.Data, "name")
			once[name] = once[name] || kind == run.KindStepStarted
		case openings[kind] != "" && openings[kind] != sortStep && openings[kind] != sortTimer:
			other = true
		}
		return nil
	})
	if other {
		return cleanup{}, err
	}
	return cleanup{steps: slices.Sorted(maps.Keys(once)), once: once, asked: f.asked}, err
}
