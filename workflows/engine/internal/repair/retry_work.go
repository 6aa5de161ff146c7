package repair

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
	"github.com/edri-io/edri/workflows/engine/internal/waits"
)

// continueOperation plans what a retry does with an unfinished operation, such as a timer. If the outcome is known, it
// passes the outcome to the new run. If the operation can continue, the result says how. Otherwise the operation starts
// again when the workflow's code asks for it.
func (p *planner) continueOperation(r *rows.Run, open *openWork, o *operation) (runop.KeptWork, error) {
	switch {
	case o.settled && o.sort == sortWait:
		return runop.KeptWork{Value: cmp.Or(jsonread.NumberOf(o.data, "after"), uint64(o.position))}, nil
	case o.settled:
	case o.sort == sortStep:
		p.continueStep(r, open, o)
	case o.position == 0: // An earlier reset requires the operation to be repeated.
	case o.sort == sortTimer:
		after, _ := time.ParseDuration(jsonread.TextIn(o.data, "for"))
		due := rows.Later(o.time.UnixNano(), max(int64(after), 0))
		if due > time.Now().UnixNano() {
			return runop.KeptWork{Mode: runop.KeptTimer, Value: uint64(due)}, nil
		}
		open.settle(o, due, run.KindTimerFired, history.SeqData(o.seq))
	case o.sort == sortWait:
		return p.continueWait(r, open, o)
	case o.sort == sortChild:
		return p.continueChild(r, open, o)
	case o.sort == sortRequest && r.Key.IsZero():
		p.repeats("request %s; an answer from before the cluster's upgrade does not count", o.name)
	case o.sort == sortRequest:
		p.repeats("request %s, with the same effect id, unless it has been answered", o.name)
		p.runsAgain(o.name, false)
	case o.failed:
		p.repeats("%s %s, which was refused", o.sort, o.name)
	default: // The send succeeded, but an older release did not record the outcome.
		open.settle(o, o.time.UnixNano(), run.KindSendCompleted, history.SeqData(o.seq))
	}
	return runop.KeptWork{}, nil
}

func (p *planner) continueStep(r *rows.Run, open *openWork, o *operation) {
	if o.unknown || o.failed && p.hasResult(r, o) {
		why := fmt.Sprintf("step %s runs at most once, and may have taken effect", o.name)
		result, repeat := p.decide(r, o, why)
		if result != nil {
			var data jsonwrite.Object
			data.Number("seq", o.seq).String("name", o.name).JSON("result", result).String("reason", p.ask.Note)
			open.settle(o, r.Ended, run.KindStepResolved, data.Done())
		}
		if !repeat {
			return
		}
	} else if o.once && !p.names(r, o) {
		p.risk(run.RiskRepeat, r, "the step %s is meant to run at most once, and would run again, although its failed attempt may have taken effect", o.name)
	}
	p.repeats("step %s, with the same effect id", o.name)
	p.runsAgain(o.name, false)
}

// decide returns the user's decision about work that may have taken effect: a result, or a repeat. Without a decision,
// it lists the work as undecided.
func (p *planner) decide(r *rows.Run, o *operation, why string) (result []byte, repeat bool) {
	exact := fmt.Sprintf("%s#%d", r.ID, o.seq)
	for _, name := range [...]string{exact, o.name} {
		if result, ok := p.ask.Results[name]; ok {
			p.resolved = append(p.resolved, name)
			return []byte(cmp.Or(result, "null")), false
		}
		if slices.Contains(p.ask.Repeat, name) {
			return nil, true
		}
	}
	p.plan.addUndecided(Undecided{Name: exact, Why: why})
	return nil, false
}

// hasResult reports whether the person has given a result for the work.
func (p *planner) hasResult(r *rows.Run, o *operation) bool {
	_, exact := p.ask.Results[fmt.Sprintf("%s#%d", r.ID, o.seq)]
	_, named := p.ask.Results[o.name]
	return exact || named
}

// names reports whether the user has listed the operation in Retry.Repeat, to have it run again.
func (p *planner) names(r *rows.Run, o *operation) bool {
	return slices.Contains(p.ask.Repeat, fmt.Sprintf("%s#%d", r.ID, o.seq)) || slices.Contains(p.ask.Repeat, o.name)
}

// continueWait plans the retry for a run's unfinished wait for an event. It searches the journal for that event now, so
// that the new run gets events and timers in time order.
func (p *planner) continueWait(r *rows.Run, open *openWork, o *operation) (runop.KeptWork, error) {
	after := cmp.Or(jsonread.NumberOf(o.data, "after"), uint64(o.position))
	if p.ask.Preview {
		return runop.KeptWork{Mode: runop.KeptWait, Value: after}, nil
	}
	found, after, err := p.searchAwaited(r, o, after)
	if found != nil {
		open.settle(o, found.Stamp, run.KindEvent, waits.ReceivedEntry(o.seq, found.Appended(), found.Data, found.Failed))
	}
	return runop.KeptWork{Mode: runop.KeptWait, Value: after}, err
}

// searchAwaited returns the first event after a position that a wait selects, or nil. It also returns the position up to
// which the journal has no such event.
func (p *planner) searchAwaited(r *rows.Run, o *operation, after uint64) (*waits.Finding, uint64, error) {
	a := waits.Awaited{Filter: jsonread.Member(o.data, "filter").Raw, Match: jsonread.Member(o.data, "match").Raw, Prefix: []byte(jsonread.TextIn(o.data, "stream_prefix"))}
	typ, end := jsonread.TextIn(o.data, "type"), uint64(p.v.Journal().Last())
	for after < end && typ != "" {
		found := waits.Finding{Number: r.Number, Through: end}
		query, selects, err := found.SearchFor(typ, &a, event.Position(after))
		if err == nil {
			err = found.Find(p.v, query, selects)
		}
		if err != nil {
			return nil, after, err
		}
		if len(found.Data)+len(found.Failed) > 0 {
			return &found, after, nil
		}
		after = found.Through
	}
	return nil, after, nil
}

// warnOfWaits warns that the other concurrent branches of the run's code may have missed events since the failure; see
// ../waits/retry.go.
func (p *planner) warnOfWaits(r *rows.Run, n *ending, open *openWork) {
	// A step that was still running has no event of its own. The history has only its id.
	unrecorded := uint64(len(open.ops)) < n.cancel.asked
	other := slices.ContainsFunc(open.open(), func(o *operation) bool {
		return !o.failed && (len(n.cleanup.steps) == 0 || o.seq <= n.cleanup.asked)
	})
	if len(p.plan.Warnings) == 0 && (unrecorded || other) {
		p.plan.Warnings = append(p.plan.Warnings, fmt.Sprintf("the other work of run %s has stood still since the failure; "+
			"if it comes to a new wait for an event that names no position, send that event again if it came meanwhile", r.ID))
	}
}
