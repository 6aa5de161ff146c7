package repair

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/unfinished"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/workflows/engine/internal/failures"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// This file checks the finished plan of a retry or reset, independently of the planner. Every history event that the
// plan discards must be passed to the new run, be harmless, or be reported to the user as a risk.

// harmless holds the kinds of history events that a retry or reset may discard without risk. They say nothing about the
// outside world, or the workflow's code produces them again.
var harmless = map[string]bool{
	run.KindStarted: true, run.KindCalled: true, run.KindIDsRecorded: true, run.KindInputChanged: true,
	run.KindVersionMarked: true, run.KindAttributesSet: true, run.KindMoved: true, run.KindReset: true,
	run.KindChangesAnswered: true, run.KindCallDropped: true,
	run.KindPaused: true, run.KindResumed: true, run.KindRetryRequested: true, run.KindWorkerLost: true,
	run.KindTimerSet: true, run.KindTimerFired: true, run.KindTimerCanceled: true,
	run.KindEventAwaited: true, run.KindEventDropped: true, run.KindRequestDropped: true,
	run.KindPermitAsked: true, run.KindPermitGranted: true, run.KindPermitRefused: true, run.KindPermitDropped: true,
	run.KindStepHeartbeat: true, run.KindChildCanceled: true, run.KindUnhandled: true,
	run.KindCompleted: true, run.KindFailed: true, run.KindCanceled: true, run.KindContinued: true, run.KindTimedOut: true,

	// Every retry or reset passes the signals to the new run, unless the user drops them.
	run.KindSignal: true,
	// These two kinds are left to checkDecisions. It reads the run's rows, which also show a cancel request that the
	// code has not seen.
	run.KindCancelRequested: true, run.KindTerminated: true,
}

// risk adds a possible harm to Plan.Risks.
func (p *planner) risk(kind run.Risks, r *rows.Run, format string, args ...any) {
	p.plan.addRisks(run.Risk{Kind: kind, Run: string(r.ID), Why: fmt.Sprintf(format, args...)})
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
	// keptCancel is true if the part of the history that is kept has a cancel.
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
		c.checkUncompensated()
		if err := cmp.Or(c.checkUndone(), c.checkRepeats()); err != nil {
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
		p.riskEnd(r, run.FactCanceled)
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
		p.risk(run.RiskReplaced, r, "run %s would execute at the same time as another run of its schedule, despite the overlap policy; wait until that run has ended", r.ID)
	}
	return err
}

func (c *cutCheck) add(at event.Revision, e *event.Event) error {
	kind := strings.TrimPrefix(e.Type, run.HistoryPrefix)
	kept := uint64(at) <= c.op.Revision && !slices.Contains(c.op.Failures, uint64(at))
	switch {
	case ends[kind], kind == run.KindTimedOut:
		c.end = rows.Clone(e.Data)
	case kind == run.KindCancelRequested && kept:
		c.keptCancel = true
	case kind == run.KindCancelRequested && isTimeout(e):
		c.stop = cmp.Or(c.stop, "its timeout")
	case kind == run.KindCancelRequested:
		c.stop = cmp.Or(c.stop, "its cancel")
		c.cutCancel = true
	case kind == run.KindReset && kept && jsonread.Member(e.Data, "retry").Kind == 0:
		for _, work := range c.retried {
			c.risk(run.RiskRepeat, c.r, "the %s has failed before a reset, and would run again with a new idempotency key", work)
		}
	case kind == run.KindUpdate:
		c.updates = append(c.updates, acceptedUpdate{id: jsonread.TextIn(e.Data, "id"), name: jsonread.TextIn(e.Data, "name"), kept: kept})
	case kind == run.KindUpdateCompleted:
		id := jsonread.TextIn(e.Data, "id")
		for i := range c.updates {
			c.updates[i].answerIsKept = c.updates[i].answerIsKept || kept && c.updates[i].id == id
		}
	case kind == run.KindUnhandled && c.older && jsonread.TextIn(e.Data, "kind") == run.UnhandledPassed:
		// The retry cannot leave these signals out, because they may be in the part of the history that it keeps.
		passed := plural.Count(jsonread.NumberOf(jsonread.Member(e.Data, "data").Raw, "count"), "unread signal", "unread signals")
		c.risk(run.RiskRepeat, c.r, "run %s has passed %s to a later run, and could handle each a second time with new idempotency keys", c.r.Name(), passed)
	case harmless[kind]:
	case outcomes[kind], openings[kind] != "":
		c.addWork(at, kind, e.Data, kept)
	case !kept:
		c.risk(run.RiskUnknown, c.r, "the history of run %s would lose an event of the unknown kind %s", c.r.ID, kind)
	}
	if isCompensation(e) {
		c.undoes[jsonread.NumberOf(e.Data, "seq")] = true
		if c.op.Retry == nil && c.keptCancel && !kept && kind == run.KindStepCompleted {
			c.risk(run.RiskUndone, c.r, "run %s would repeat its compensation %s, which has succeeded", c.r.ID, jsonread.TextIn(e.Data, "name"))
		}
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
	isNamed := false              // The user has asked a retry to repeat this work.
	if o := c.open.ops[record.Seq]; o != nil {
		work = o.String()
		isNamed = c.op.Retry != nil && c.names(c.r, o)
	}
	if kind != run.KindChildFailed && slices.Contains(c.op.Failures, uint64(at)) {
		c.retried = append(c.retried, work)
	}
	c.addCall(max(record.Seq, record.Asked))
	failed := isFailure(kind, &record, data) && !(kept && c.open.forgotten[at])
	done := outcomes[kind] && kind != run.KindStepFailed && !isFailure(kind, &record, data)
	switch {
	case kept && done && kind != run.KindEvent:
		c.finished = work
	case kept:
	case kind == run.KindStepResolved && jsonread.Member(data, "kept").Kind == 0 && !c.carried[record.Seq] && !isNamed:
		c.risk(run.RiskDecided, c.r, "a person has completed the %s of run %s, and it would run again", work, c.r.ID)
	case done && c.op.Retry != nil && !c.carried[record.Seq] && !slices.Contains(c.cleanup, record.Name):
		c.risk(run.RiskUndone, c.r, "run %s would forget its finished %s, which may have undone earlier work", c.r.ID, work)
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
			c.risk(run.RiskDecided, c.r, "the update %s of run %s would be carried out, although its caller has an answer already, perhaps an error", u.name, c.r.ID)
		default:
			seen.Dropped = append(seen.Dropped, u.id)
			c.risk(run.RiskDecided, c.r, "run %s would forget the update %s, although its caller has an answer already", c.r.ID, u.name)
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
	// The history records a compensation only when the code ends the run. Until then, only the run's stored list of
	// unfinished work shows the compensation.
	owed, err := rows.ParseUnfinished(c.v.Get(rows.Table, rows.NumberKey(rows.KindUnfinished, c.r.Number)))
	switch {
	case c.reaction && !compensated:
		c.risk(run.RiskUndone, c.r, why, c.r.ID, c.finished, "the work after "+c.stop)
	case compensated, len(owed.Only(unfinished.Compensating)) > 0:
		c.risk(run.RiskUndone, c.r, why, c.r.ID, c.finished, "a compensation")
	}
	return err
}

// checkUncompensated adds a risk if a reset discards work of a run that stays canceled. The new run may end before it
// registers the compensation of that work.
func (c *cutCheck) checkUncompensated() {
	for _, o := range c.open.open() {
		if c.staysCanceled && !c.carried[o.seq] && !c.undoes[o.seq] && o.takesEffect() {
			c.risk(run.RiskUndone, c.r, "run %s would stay canceled and forget the %s, which may then never be compensated; "+
				"resume the run, or reset it to a later point", c.r.ID, o)
		}
	}
}

// checkRepeats lists the work that a reset begins again. If the run starts over, planner.startOver has listed it.
func (c *cutCheck) checkRepeats() error {
	if c.ask.reset == nil {
		return nil
	}
	var work begunWork
	for _, o := range c.open.open() {
		if c.carried[o.seq] || !o.takesEffect() {
			continue
		}
		c.noteBegun(c.r, o, &work)
		before := len(work.repeated)
		if err := c.readStarted(c.r, o, &work); err != nil {
			return err
		}
		c.risk(run.RiskRepeat, c.r, "the %s would run again with a new idempotency key", o)
		for _, name := range work.repeated[before:] {
			c.repeats("step %s of the %s", name, o)
		}
	}
	for _, name := range work.once {
		c.mustName(name, fmt.Sprintf("step %s runs at most once, and may have taken effect", name))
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
		p.risk(run.RiskDecided, r, "a person has dismissed run %s, and its work would be done nevertheless", r.ID)
	case r.Status == rows.StatusTerminated && reason != history.ParentEnded && r.Next == 0:
		p.riskEnd(r, run.FactTerminated)
	case (r.Is(rows.FlagCanceling) || r.Status == rows.StatusCanceled) && !cancelIsFine:
		p.riskEnd(r, run.FactCanceled)
	}
	return err
}

// riskEnd adds the risk that the repair overrides a cancel or a termination.
func (p *planner) riskEnd(r *rows.Run, fact string) {
	why := fmt.Sprintf("run %s was %s, and its work would be done nevertheless", r.ID, fact)
	p.plan.addRisks(run.Risk{Kind: run.RiskDecided, Run: string(r.ID), Why: why, Fact: fact})
}

// firstCancel returns the first cancel in a run's history, or nil. A cancel by the run's timeout does not count.
func (p *planner) firstCancel(r *rows.Run) (cancel *log.Record, reason string, err error) {
	err = history.EachRecord(p.v, r, func(at *log.Record, e *event.Event) error {
		if cancel == nil && e.Type == run.HistoryPrefix+run.KindCancelRequested && !isTimeout(e) {
			cancel, reason = at, jsonread.TextIn(e.Data, "reason")
		}
		return nil
	})
	return cancel, reason, err
}

// checkChildDecisions adds a risk if the parent's retry or reset revives a child that a person has dismissed,
// terminated or canceled.
func (p *planner) checkChildDecisions(o *operation, child *rows.Run) error {
	cancel, reason, err := p.firstCancel(child)
	if err != nil {
		return err
	}
	isPending := false // A paused child has not recorded its cancel yet.
	if cancel == nil && child.Is(rows.FlagCanceling) {
		err = p.eachInput(child, 0, func(kind string, data []byte) {
			if !isPending && kind == run.KindCancelRequested && !isTimeout(&event.Event{Data: data}) {
				isPending, reason = true, jsonread.TextIn(data, "reason")
			}
		})
		if err != nil {
			return err
		}
	}
	byPolicy := reason == history.ParentEnded || reason == history.ParentReset
	byPolicy = byPolicy || cancel == nil && !isPending && runop.CancelsOnClose(closePolicyOf(o))
	byCode := o.cancelAt != 0 && (cancel == nil || o.cancelAt < cancel.Position)
	if cancel != nil && !byPolicy && !byCode {
		p.riskEnd(child, run.FactCanceled)
	}
	return p.checkDecisions(child, byPolicy || byCode)
}
