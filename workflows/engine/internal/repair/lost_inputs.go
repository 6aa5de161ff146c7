package repair

import (
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/failures"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// A wait that starts again accepts only new events, and a child that starts again gets none of the old child's signals.
// The old input may answer work that is now repeated, so only a person can tell whether the new run should get it. This
// file reports each such input as a risk.

// lostInputs finds the events and signals that a retry or reset does not deliver again.
type lostInputs struct {
	*planner
	received []signalTo       // the signals of the children that start again
	resent   map[signalTo]int // the signals that repeated workflow code sends again
}

// signalTo is a signal's name together with the id of the run that gets the signal.
type signalTo struct{ run, name string }

// checkLostInputs adds a risk for the events and signals that the restarted waits and children had already received.
func (c *cutCheck) checkLostInputs() error {
	c.keepOpenWaits()
	restarted := slices.DeleteFunc(c.open.open(), func(o *operation) bool { return !c.restarts(o) })
	if len(restarted) == 0 {
		return nil
	}
	l := lostInputs{planner: c.planner, resent: map[signalTo]int{}}
	if err := l.read(c.r, restarted, false); err != nil || c.op.Drop {
		return err
	}
	for _, s := range l.received {
		if l.resent[s] > 0 {
			l.resent[s]--
			continue
		}
		c.risk(run.RiskDecided, c.r, "the child %s would start over without the signal %s that it has received, "+
			"so that signal must be sent again", s.run, s.name)
	}
	return nil
}

// checkDroppedSignals adds a risk if a reset is meant to get a run past one invalid signal, but would drop other signals
// with it.
func (p *planner) checkDroppedSignals(r *rows.Run) error {
	if !p.ask.reset.DropSignals || r.Status != rows.StatusRunning || !r.Is(rows.FlagBlocked) || !failures.LastPause(p.v, r).BySignal() {
		return nil
	}
	var names []string
	err := p.eachInput(r, p.ask.reset.Revision, func(kind string, data []byte) {
		if kind == run.KindSignal {
			names = append(names, jsonread.TextIn(data, "name"))
		}
	})
	if count := len(names); count > 1 {
		slices.Sort(names)
		p.risk(run.RiskDecided, r, "run %s would lose %d signals (%s), and not only the invalid one, so the others must be sent again",
			r.ID, count, strings.Join(atMost(slices.Compact(names)), ", "))
	}
	return err
}

// keepOpenWaits lets a reset keep the position of each wait that was open at the reset point, and has received no event.
func (c *cutCheck) keepOpenWaits() {
	if c.op.Retry != nil || c.v.Feature < feature.ResetKeepsWaits {
		return
	}
	for _, o := range c.open.open() {
		if o.sort == sortWait && o.beganKept && !o.settled && o.position != 0 && jsonread.NumberOf(o.data, "after") == 0 {
			c.carried[o.seq] = true
			c.op.Decisions.OpenWaits = append(c.op.Decisions.OpenWaits, runop.KeptWork{Seq: o.seq, Value: uint64(o.position)})
		}
	}
}

// restarts reports whether an unfinished operation starts again from its beginning.
func (c *cutCheck) restarts(o *operation) bool {
	if c.op.Retry == nil {
		return !c.carried[o.seq]
	}
	return slices.ContainsFunc(c.op.Retry.Work, func(k runop.KeptWork) bool { return k.Seq == o.seq && k.Mode == runop.KeptAfresh })
}

// read checks the operations of r that start again. If r is a child, read also collects its signals.
func (l *lostInputs) read(r *rows.Run, restarted []*operation, isChild bool) error {
	awaited := map[uint64]string{} // event types, by the sequence number of the wait
	for _, o := range restarted {
		switch {
		case o.sort == sortWait && jsonread.NumberOf(o.data, "after") == 0: // A wait with a position finds its event again.
			awaited[o.seq] = o.name
		case o.sort == sortSignal:
			l.resent[signalTo{jsonread.TextIn(o.data, "id"), o.name}]++
		case o.sort == sortChild:
			if err := l.readRestartedChild(r, o); err != nil {
				return err
			}
		}
	}
	received := map[uint64]bool{}
	err := l.eachInput(r, 0, func(kind string, data []byte) {
		switch {
		case kind == run.KindSignal && isChild:
			l.received = append(l.received, signalTo{string(r.ID), jsonread.TextIn(data, "name")})
		case kind == run.KindEvent && jsonread.Member(data, "event").Kind != 0:
			received[jsonread.NumberOf(data, "seq")] = true
			if typ, ok := awaited[jsonread.NumberOf(data, "seq")]; ok {
				l.risk(run.RiskDecided, r, "run %s would forget the event %s at position %d and wait for a new one, "+
					"so that event must be sent again when the run waits", r.ID, typ, jsonread.NumberOf(data, "position"))
			}
		}
	})
	for _, o := range restarted {
		if _, ok := awaited[o.seq]; ok && !received[o.seq] && r.Status != rows.StatusRunning && err == nil {
			err = l.checkMissedEvent(r, o)
		}
	}
	return err
}

// checkMissedEvent adds a risk if the event of a wait has come, although too late for the ended run r.
func (l *lostInputs) checkMissedEvent(r *rows.Run, wait *operation) error {
	if wait.position == 0 { // An earlier reset has restarted the wait, and the code has not asked for it again.
		return nil
	}
	found, _, err := l.searchAwaited(r, wait, uint64(wait.position))
	if found != nil && len(found.Data) > 0 {
		l.risk(run.RiskDecided, r, "run %s would miss the event %s at position %d, which came after its wait had ended, "+
			"so that event must be sent again when the run waits", r.ID, wait.name, found.Appended().Position)
	}
	return err
}

// readRestartedChild checks a child, and its predecessors if it has continued as new.
func (l *lostInputs) readRestartedChild(parent *rows.Run, o *operation) error {
	child, err := l.childOf(parent, o)
	for child != nil && err == nil {
		child, err = l.readWholeRun(child)
	}
	return err
}

// readWholeRun checks all operations of a child, and returns the child's predecessor or nil.
func (l *lostInputs) readWholeRun(child *rows.Run) (*rows.Run, error) {
	all, err := readOpenWork(l.v, child, child.History[len(child.History)-1].To, nil)
	if err != nil {
		return nil, err
	}
	if err := l.read(child, all.sorted(), true); err != nil || all.continues == 0 {
		return nil, err
	}
	return rows.IfKnown(rows.ViewRun(l.v, all.continues))
}

// eachInput calls f with the events of a run's history after a revision, and then with the inputs that are not in the
// history yet.
func (p *planner) eachInput(r *rows.Run, after event.Revision, f func(kind string, data []byte)) error {
	err := history.EachEvent(p.v, r, func(at event.Revision, e *event.Event) error {
		switch kind := strings.TrimPrefix(e.Type, run.HistoryPrefix); {
		case at <= after:
		case kind == run.KindUnhandled:
			f(jsonread.TextIn(e.Data, "kind"), jsonread.Member(e.Data, "data").Raw)
		default:
			f(kind, e.Data)
		}
		return nil
	})
	if err != nil {
		return err
	}
	_, hi := rows.PairsOf(rows.KindEntry, r.Number)
	pending := p.v.Scan(rows.Table, rows.PairKey(rows.KindEntry, r.Number, r.Read+1), hi, false)
	defer pending.Close()
	for pending.Next() {
		e, err := rows.ParseEntry(pending.Value())
		if err != nil {
			return err
		}
		f(string(e.Kind), e.Data)
	}
	return pending.Err()
}
