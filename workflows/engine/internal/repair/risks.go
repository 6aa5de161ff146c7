package repair

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine/internal/failures"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
	"github.com/edri-io/edri/workflows/internal/unfinished"
)

// This file checks the finished plan of a retry or reset, independently of the planner. Every history event that the
// plan discards must be passed to the new run, be harmless, or be reported to the user as a risk.

// harmless holds the kinds of history events that a retry or reset may discard without risk. They say nothing about the
// outside world, or the workflow's code produces them again.
var harmless = map[string]bool{
	workflows.KindStarted: true, workflows.KindCalled: true, workflows.KindIDsRecorded: true, workflows.KindInputChanged: true,
	workflows.KindVersionMarked: true, workflows.KindAttributesSet: true, workflows.KindMoved: true, workflows.KindReset: true,
	workflows.KindChangesAnswered: true, workflows.KindCallDropped: true,
	workflows.KindPaused: true, workflows.KindResumed: true, workflows.KindRetryRequested: true, workflows.KindWorkerLost: true,
	workflows.KindTimerSet: true, workflows.KindTimerFired: true, workflows.KindTimerCanceled: true,
	workflows.KindEventAwaited: true, workflows.KindEventDropped: true, workflows.KindRequestDropped: true,
	workflows.KindPermitAsked: true, workflows.KindPermitGranted: true, workflows.KindPermitRefused: true, workflows.KindPermitDropped: true,
	workflows.KindStepHeartbeat: true, workflows.KindChildCanceled: true, workflows.KindUnhandled: true,
	workflows.KindCompleted: true, workflows.KindFailed: true, workflows.KindCanceled: true, workflows.KindContinued: true, workflows.KindTimedOut: true,

	// Every retry or reset passes the signals to the new run, unless the user drops them.
	workflows.KindSignal: true,
	// These two kinds are left to checkDecisions. It reads the run's rows, which also show a cancel request that the
	// code has not seen.
	workflows.KindCancelRequested: true, workflows.KindTerminated: true,
}

// maxRisks bounds the risks of one kind in a plan.
const maxRisks = 50

// risk adds a warning about possible harm to Plan.Risks. Such a risk prevents the retry or reset only if the user has
// set Strict.
func (p *planner) risk(kind workflows.Risks, r *rows.Run, format string, args ...any) workflows.Risk {
	risk := workflows.Risk{Kind: kind, Run: string(r.ID), Why: fmt.Sprintf(format, args...)}
	if alike, _ := (^kind).Left(p.plan.Risks); len(alike) < maxRisks && !slices.Contains(alike, risk) {
		p.plan.Risks = append(p.plan.Risks, risk)
	}
	return risk
}

// need adds a risk to the plan, and returns an error unless the user has accepted this kind of risk.
func (p *planner) need(kind workflows.Risks, r *rows.Run, format string, args ...any) error {
	return p.ask.Accept.Check([]workflows.Risk{p.risk(kind, r, format, args...)})
}

// cutCheck finds the risks of discarding the end of one run's history in a retry or reset.
type cutCheck struct {
	*planner
	r       *rows.Run
	op      *runop.Reset
	open    *openWork
	cleanup []string        // cleanup steps that the planner has already asked the user about
	carried map[uint64]bool // operations that a retry goes on with
	undoes  map[uint64]bool // operations that are compensations

	retried  []string // steps and requests whose failures the plan discards
	updates  []acceptedUpdate
	finished string // the last work that the plan keeps as done
	// These fields describe the first failure or cancel request that the plan discards, and count the operations that
	// began before it.
	stop     string
	asked    uint64
	reaction bool // new work has followed that failure or cancel
	// keptErrors holds the error messages in the part of the history that is kept. keptCancel is true if that part has
	// a cancel.
	keptErrors []string
	keptCancel bool
	cutCancel  bool
	end        []byte // the data of the run's last event, if its code has ended it
}

type acceptedUpdate struct {
	id, name           string
	kept, answerIsKept bool
}

// checkRisks adds the risks of one run's retry or reset. It also stores in op.Decisions whether the run is dismissed or
// canceled, so that the state machine can refuse an outdated plan.
func (p *planner) checkRisks(r *rows.Run, op *runop.Reset, open *openWork, cleanup []string) error {
	c := cutCheck{planner: p, r: r, op: op, open: open, cleanup: cleanup, carried: map[uint64]bool{}, undoes: map[uint64]bool{}}
	if op.Retry != nil {
		for _, k := range op.Retry.Work {
			c.carried[k.Seq] = true
		}
		for _, e := range op.Retry.Entries {
			c.carried[jsonread.NumberOf(e.Data, "seq")] = true
		}
	}
	for _, child := range op.Children {
		c.carried[jsonread.NumberOf(child, "seq")] = true
	}
	if err := history.EachEvent(p.v, r, c.add); err != nil {
		return err
	}
	seen := c.checkUpdates()
	seen.Dismissed, seen.Canceling = r.Marked(rows.MarkDismissed), r.Is(rows.FlagCanceling)
	seen.Older = p.older && p.depth == 0
	op.Decisions = seen
	if op.Retry == nil {
		if err := cmp.Or(c.checkUndone(), c.checkUncompensated(), c.checkRepeats()); err != nil {
			return err
		}
	}
	if err := c.checkLostInputs(); err != nil {
		return err
	}
	if p.depth > 0 {
		return nil // For a child, checkChildDecisions does the rest, because it knows who sent the cancel.
	}
	carriesCancel := p.staysCanceled || c.keptCancel || op.Retry != nil && op.Retry.Flags&runop.PlanCanceling != 0
	if c.cutCancel && !carriesCancel { // after an earlier reset, only the history knows the cancel
		p.riskCancel(r)
	}
	return cmp.Or(p.checkDecisions(r, carriesCancel), p.checkOverlap(r))
}

// checkOverlap adds a risk if an ended run of a schedule would execute beside another run of that schedule.
func (p *planner) checkOverlap(r *rows.Run) error {
	if p.overlaps == nil {
		return nil
	}
	overlaps, err := p.overlaps(p.v, string(r.ID), r.First)
	if overlaps {
		p.risk(workflows.RiskReplaced, r, "run %s would execute at the same time as another run of its schedule, despite the overlap policy; wait until that run has ended", r.ID)
	}
	return err
}

func (c *cutCheck) add(at event.Revision, e *event.Event) error {
	kind := strings.TrimPrefix(e.Type, workflows.HistoryPrefix)
	kept := uint64(at) <= c.op.Revision && !slices.Contains(c.op.Failures, uint64(at))
	switch {
	case ends[kind], kind == workflows.KindTimedOut:
		c.end = rows.Clone(e.Data)
	case kind == workflows.KindCancelRequested && kept:
		c.keptCancel = true
	case kind == workflows.KindCancelRequested && isTimeout(e):
		c.stop = cmp.Or(c.stop, "its timeout")
	case kind == workflows.KindCancelRequested:
		c.stop = cmp.Or(c.stop, "its cancel")
		c.cutCancel = true
	case kind == workflows.KindReset && kept && jsonread.Member(e.Data, "retry").Kind == 0:
		for _, work := range c.retried {
			c.risk(workflows.RiskRepeat, c.r, "the %s has failed before a reset, and would run again with a new idempotency key", work)
		}
	case kind == workflows.KindUpdate:
		c.updates = append(c.updates, acceptedUpdate{id: jsonread.TextIn(e.Data, "id"), name: jsonread.TextIn(e.Data, "name"), kept: kept})
	case kind == workflows.KindUpdateCompleted:
		id := jsonread.TextIn(e.Data, "id")
		for i := range c.updates {
			c.updates[i].answerIsKept = c.updates[i].answerIsKept || kept && c.updates[i].id == id
		}
	case kind == workflows.KindUnhandled && c.older && jsonread.TextIn(e.Data, "kind") == workflows.UnhandledPassed:
		c.refusePassedSignals(jsonread.NumberOf(jsonread.Member(e.Data, "data").Raw, "count"))
	case harmless[kind]:
	case outcomes[kind], openings[kind] != "":
		c.addWork(at, kind, e.Data, kept)
	case !kept:
		c.risk(workflows.RiskUnknown, c.r, "the history of run %s would lose an event of the unknown kind %s", c.r.ID, kind)
	}
	if isCompensation(e) {
		c.undoes[jsonread.NumberOf(e.Data, "seq")] = true
	}
	// A step that was still running has no event of its own. The history has only its id.
	for call := range ids.CallsOf(e) {
		c.addCall(call.Seq)
	}
	return nil
}

func (c *cutCheck) addCall(seq uint64) {
	if c.stop == "" {
		c.asked = max(c.asked, seq)
	}
	c.reaction = c.reaction || seq > c.asked
}

// addWork checks a history event that begins or ends a step, a request, a child, a send or a wait.
func (c *cutCheck) addWork(at event.Revision, kind string, data []byte, kept bool) {
	record := history.ReadRecord(data)
	work := "step " + record.Name // Cleanup steps keep this description, because they are not in c.open.
	if o := c.open.ops[record.Seq]; o != nil {
		work = o.String()
	}
	if kind != workflows.KindChildFailed && slices.Contains(c.op.Failures, uint64(at)) {
		c.retried = append(c.retried, work)
	}
	c.addCall(max(record.Seq, record.Asked))
	failed := isFailure(kind, &record, data) && !(kept && c.open.forgotten[at])
	done := outcomes[kind] && kind != workflows.KindStepFailed && !isFailure(kind, &record, data)
	switch {
	case kept && failed:
		c.keptErrors = append(c.keptErrors, jsonread.TextIn(jsonread.Member(data, "error").Raw, "message"))
	case kept && done && kind != workflows.KindEvent:
		c.finished = work
	case kept:
	case kind == workflows.KindStepResolved && jsonread.Member(data, "kept").Kind == 0 && !c.carried[record.Seq]:
		c.risk(workflows.RiskDecided, c.r, "a person has completed the %s of run %s, and it would run again", work, c.r.ID)
	case done && c.op.Retry != nil && !c.carried[record.Seq] && !slices.Contains(c.cleanup, record.Name):
		c.risk(workflows.RiskUndone, c.r, "run %s would forget its finished %s, which may have undone earlier work", c.r.ID, work)
	}
	if failed && !kept && !c.open.forgotten[at] {
		c.stop = cmp.Or(c.stop, "the failure of the "+work)
	}
}

// checkUpdates adds a risk for each update whose caller has an answer that the new run may contradict. This includes
// open updates, because the end of a run answers them with an error.
func (c *cutCheck) checkUpdates() *runop.Decisions {
	seen := new(runop.Decisions)
	for _, u := range c.updates {
		switch {
		case u.answerIsKept:
		case u.kept || c.op.Retry != nil:
			seen.Reopened = append(seen.Reopened, u.id)
			c.risk(workflows.RiskDecided, c.r, "the update %s of run %s would be carried out, although its caller has an answer already, perhaps an error", u.name, c.r.ID)
		default:
			seen.Dropped = append(seen.Dropped, u.id)
			c.risk(workflows.RiskDecided, c.r, "run %s would forget the update %s, although its caller has an answer already", c.r.ID, u.name)
		}
	}
	return seen
}

// checkUndone adds a risk if a reset keeps finished work, but discards later work that may have undone it, such as a
// compensation.
func (c *cutCheck) checkUndone() error {
	if c.finished == "" || c.keptCancel { // If the cancel is kept, the new run only repeats its compensations.
		return nil
	}
	const why = "run %s would keep its work up to the %s as done, although %s may have undone it"
	compensated := jsonread.Member(c.end, "compensated").Kind != 0
	// If the reset keeps the error with which the run has ended, the new run will probably fail in the same way.
	message := jsonread.TextIn(jsonread.Member(c.end, "error").Raw, "message")
	endsAgain := !c.reaction && slices.ContainsFunc(c.keptErrors, func(kept string) bool { return kept != "" && strings.Contains(message, kept) })
	// The history records a compensation only when the code ends the run. Until then, only the run's stored list of
	// unfinished work shows the compensation.
	owed, err := rows.ParseUnfinished(c.v.Get(rows.Table, rows.NumberKey(rows.KindUnfinished, c.r.Number)))
	switch {
	case compensated && !endsAgain:
		c.plan.Refusal = cmp.Or(c.plan.Refusal, c.need(workflows.RiskUndone, c.r, why, c.r.ID, c.finished, "a compensation"))
	case c.reaction:
		c.risk(workflows.RiskUndone, c.r, why, c.r.ID, c.finished, "the work after "+c.stop)
	case compensated, len(owed.Only(unfinished.Compensating)) > 0:
		c.risk(workflows.RiskUndone, c.r, why, c.r.ID, c.finished, "a compensation")
	}
	return err
}

// checkUncompensated adds a risk if a reset discards work of a run that stays canceled. The new run may end before it
// registers the compensation of that work. If the run already owes compensations, the reset is refused.
func (c *cutCheck) checkUncompensated() error {
	if !c.staysCanceled {
		return nil
	}
	const why = "run %s would stay canceled and forget the %s, which may then never be compensated; resume the run, or reset it to a later point"
	left, err := rows.ParseUnfinished(c.v.Get(rows.Table, rows.NumberKey(rows.KindUnfinished, c.r.Number)))
	for _, o := range c.open.open() {
		switch {
		case c.carried[o.seq], c.undoes[o.seq], !o.takesEffect():
		case len(left.Only(unfinished.CompensationOwed)) > 0:
			c.plan.Refusal = cmp.Or(c.plan.Refusal, c.need(workflows.RiskUndone, c.r, why, c.r.ID, o))
		default:
			c.risk(workflows.RiskUndone, c.r, why, c.r.ID, o)
		}
	}
	return err
}

// checkRepeats lists the work that a reset begins again.
func (c *cutCheck) checkRepeats() error {
	for _, o := range c.open.open() {
		if c.carried[o.seq] || !o.takesEffect() {
			continue
		}
		if !c.compensations[call{c.r.Number, o.seq}] {
			risk := c.risk(workflows.RiskRepeat, c.r, "the %s would run again with a new idempotency key", o)
			if o.sort == sortStep && slices.Contains(c.refusal.steps, o.name) {
				c.refusal.implied = append(c.refusal.implied, risk)
			}
		}
		if err := c.readStarted(c.r, o, new(begunWork)); err != nil {
			return err
		}
	}
	return nil
}

// checkDecisions adds a risk if a person has dismissed, terminated or canceled a run. cancelIsFine is true if the retry
// or reset keeps the cancel, or if only the parent sent the cancel.
func (p *planner) checkDecisions(r *rows.Run, cancelIsFine bool) error {
	dismissed, err := failures.IsDismissed(p.v, r)
	if err != nil {
		return err
	}
	end, err := rows.OutcomeOf(p.v, r.Number)
	reason := jsonread.TextIn(end.Failure, "message")
	switch {
	case dismissed:
		p.risk(workflows.RiskDecided, r, "a person has dismissed run %s, and its work would be done nevertheless", r.ID)
	case r.Status == rows.StatusTerminated && reason != history.ParentEnded && r.Next == 0:
		p.risk(workflows.RiskDecided, r, "run %s was terminated, and its work would be done nevertheless", r.ID)
	case (r.Is(rows.FlagCanceling) || r.Status == rows.StatusCanceled) && !cancelIsFine:
		p.riskCancel(r)
	}
	return err
}

func (p *planner) riskCancel(r *rows.Run) {
	p.risk(workflows.RiskDecided, r, "run %s was canceled, and its work would be done nevertheless", r.ID)
}

// checkChildDecisions adds a risk if the parent's retry or reset revives a child that a person has dismissed,
// terminated or canceled.
func (p *planner) checkChildDecisions(o *operation, child *rows.Run) error {
	var cancel *log.Record
	reason := ""
	err := history.EachRecord(p.v, child, func(at *log.Record, e *event.Event) error {
		if cancel == nil && e.Type == workflows.HistoryPrefix+workflows.KindCancelRequested && !isTimeout(e) {
			cancel, reason = at, jsonread.TextIn(e.Data, "reason")
		}
		return nil
	})
	if err != nil {
		return err
	}
	byPolicy := reason == history.ParentEnded || reason == history.ParentReset || cancel == nil && runop.CancelsOnClose(closePolicyOf(o))
	byCode := o.cancelAt != 0 && (cancel == nil || o.cancelAt < cancel.Position)
	if cancel != nil && !byPolicy && !byCode {
		p.riskCancel(child)
	}
	return p.checkDecisions(child, byPolicy || byCode)
}
