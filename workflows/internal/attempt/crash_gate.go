package attempt

import (
	"context"
	"sync"
	"time"

	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/workflows/internal/machine"
)

const (
	// Steps that may have crashed a worker run one at a time. firstTurnWait is how long such a step waits
	// for its turn before it begins anyway. Without a limit, two ordinary crashes would make all long steps
	// run one after the other. The wait grows fourfold with each lost worker.
	firstTurnWait = 30 * time.Second
	// longestTurnWait limits how long a step waits to run alone, if its workers were lost but it was never found to
	// be the cause. Its workers may just be short-lived.
	longestTurnWait = 32 * time.Minute
	// headStart delays a step that has lost many workers, so that steps which have lost fewer begin first
	// on a new worker.
	headStart = time.Second
	// A step that is suspected of crashing workers may be running alone. Before another step starts, the history
	// must record that the suspect is no longer alone. longestRecordWait limits the wait for that record.
	longestRecordWait = 5 * time.Second
)

// suspectGate lets steps that are suspected of crashing workers run one at a time. Other steps never wait for a turn.
type suspectGate struct {
	mu sync.Mutex
	// This set has the attempts that the gate has allowed to run. Their steps have lost a worker before. An attempt
	// stays in the set until its result is committed.
	inside map[*attempt]bool
	empty  chan struct{} // closed when the last admitted attempt has left the gate

	tried    *attempt        // the attempt that a crash of this worker would be blamed on, or nil
	state    string          // the StepRecord.Suspect value of that attempt
	recorded <-chan struct{} // closed when the last change of that state is committed; may be nil
}

// enter tries to admit an attempt of a step that may have crashed a worker. It succeeds and returns nil if no other
// such attempt runs, or if the caller forces it. Otherwise it returns a channel that is closed when the other
// attempts have left.
func (g *suspectGate) enter(a *attempt, force bool) (again <-chan struct{}) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if len(g.inside) == 0 {
		g.inside, g.empty = map[*attempt]bool{}, make(chan struct{})
	} else if !force {
		return g.empty
	}
	g.inside[a] = true
	return nil
}

func (g *suspectGate) leave(a *attempt) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.inside[a] {
		return
	}
	delete(g.inside, a)
	if g.tried == a {
		g.tried = nil
	}
	if len(g.inside) == 0 {
		g.recorded = nil
		close(g.empty)
	}
}

// begin is called when an attempt is about to start. It records whether a suspect, which is a step that may have
// crashed a worker, runs alone. A later crash can then be blamed on the right step.
//
// The first channel is for the record of the suspect that is already running. The second is for the record of the new attempt, if
// it is a suspect. Each channel is closed when its record is committed, and is nil if there is no record.
func (g *suspectGate) begin(a *attempt) (tried, own <-chan struct{}) {
	g.mu.Lock()
	defer g.mu.Unlock()
	switch {
	case g.tried == nil:
	case a.Losses > 0:
		g.recorded = g.tried.recordSuspect(machine.SuspectShared)
		g.tried = nil
	case g.state == machine.SuspectAlone:
		g.state = machine.SuspectOnly
		g.recorded = g.tried.recordSuspect(g.state)
	}
	if !a.Suspect {
		return g.recorded, nil
	}
	if len(g.inside) > 1 {
		return g.recorded, a.recordSuspect(machine.SuspectShared)
	}
	g.tried, g.state = a, machine.SuspectAlone
	if len(a.worker.Slots.tokens) > 1 {
		g.state = machine.SuspectOnly
	}
	return g.recorded, a.recordSuspect(g.state)
}

// turnWait returns how long the attempt may wait for its turn. Steps that may have crashed a worker take turns.
func (a *attempt) turnWait() time.Duration {
	if a.Losses < machine.SuspectLosses || a.attached {
		return 0
	}
	wait := firstTurnWait << (2 * min(a.Losses-machine.SuspectLosses, 6))
	if !a.Blamed {
		wait = min(wait, longestTurnWait)
	}
	if total := a.Call.Options.ScheduleToClose; total > 0 {
		wait = min(wait, a.Asked.Add(total).Sub(a.worker.Clock.Now())/2)
	}
	return wait
}

// awaitTurn makes a step that may have crashed a worker wait for its turn to run (see suspectGate). It
// reports false if the attempt is canceled first.
func (a *attempt) awaitTurn() bool {
	if a.Losses == 0 {
		return true
	}
	limited, cancel := context.WithTimeout(a.ctx, a.turnWait())
	defer cancel()
	if a.Losses > machine.SuspectLosses {
		a.worker.Log.Logger.Warn("step keeps losing workers, and waits for its turn",
			"run", a.run.ID, "step", a.Call.Name, "losses", a.Losses, "limit", a.turnWait())
		_ = timing.Sleep(limited, headStart) // the loop below checks both contexts
	}
	for !a.endsUnbegun() {
		again := a.worker.Slots.suspects.enter(a, limited.Err() != nil)
		if again == nil {
			return true
		}
		select {
		case <-again:
		case <-limited.Done():
		}
	}
	return false
}

// awaitRecords waits until the history says which steps run together, so that a crash of the worker cannot
// be blamed on the wrong step. It reports whether the attempt can go on.
func (a *attempt) awaitRecords() bool {
	tried, own := a.worker.Slots.suspects.begin(a)
	if tried != nil && !a.attached {
		select {
		case <-tried:
		case <-time.After(longestRecordWait):
		case <-a.ctx.Done():
		}
	}
	if own != nil && !a.attached {
		select {
		case <-own:
		case <-a.ctx.Done():
		}
	}
	return tried == nil && own == nil || !a.endsUnbegun()
}

// endsUnbegun ends an attempt that was canceled before its function began, and reports whether it did.
func (a *attempt) endsUnbegun() bool {
	if a.ctx.Err() == nil || a.attached {
		return false
	}
	a.began = a.worker.Clock.Now()
	a.report(nil, context.Cause(a.ctx))
	return true
}

// Steps that may have crashed a worker run one at a time. endTurn admits the next such step once this
// attempt's result is committed, so that a crash cannot lose the result.
func (a *attempt) endTurn() {
	if a.Losses > 0 {
		a.set.afterCommit(func() { a.worker.Slots.suspects.leave(a) })
	}
}

// recordSuspect writes to the history the state (StepRecord.Suspect) of an attempt that may crash its
// worker. The returned channel is closed when the record is committed or the run has left the worker.
func (a *attempt) recordSuspect(state string) <-chan struct{} {
	done := make(chan struct{})
	a.set.post(func() { a.addSuspectResult(state) })
	a.set.afterCommit(func() { close(done) })
	return done
}

func (a *attempt) addSuspectResult(state string) {
	now := a.worker.Clock.Now()
	a.set.owner.Driver().AddResult(&machine.Result{Seq: a.Seq, Attempt: a.Attempt, Began: now, Ended: now, GoesOn: true, Suspect: state})
}
