package machine

import (
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
)

// Now implements workflows.Now.
func Now(ctx Context) time.Time {
	ctx.s.m.enter()
	return ctx.s.m.clock.time()
}

func (m *Machine) setTimer(s *scope, d time.Duration) *Op {
	o := m.open(s, opTimer, "")
	if o.done {
		return o
	}
	if d > run.MaxTimer && !m.replay.recorded(run.KindTimerSet, o.seq) {
		o.resolve(nil, run.Invalid("a timer of %v is longer than 100 years", d))
		return o
	}
	d = min(max(0, d), run.MaxTimer)
	m.recorder.emitOpen(o, run.KindTimerSet, run.AppendTimer(nil, o.seq, d), run.SetTimer{Seq: o.seq, After: d})
	return o
}

// cancelTimer ends a timer that is still open.
func cancelTimer(o *Op) {
	if !o.done {
		o.cancel(run.Cancellation("by the workflow's code"))
	}
}

// RunInfo describes the current run.
type RunInfo struct {
	ID      string
	Type    string
	Version uint32
	Parent  string // the parent run as ID/number; empty if there is none
	Memo    []byte // the metadata that the run was started with, as JSON
	// ScheduledFor is the scheduled time, if a schedule started this run or one that it continues. Otherwise it is
	// zero. If the schedule makes up for past times (a backfill), it is the past time that the run stands for.
	ScheduledFor time.Time
	// Position is the position of the first event of the run's history: no event that the run
	// causes is before it. See Match.After.
	Position event.Position
	// Events is the number of events in the history. A long-lived run must call ContinueAsNew
	// before it reaches 50,000.
	Events int
}

// Info implements workflows.Info.
func Info(ctx Context) RunInfo {
	m := ctx.s.m
	m.enter()
	return RunInfo{
		ID: m.run.ID, Type: m.begun.Type, Version: m.run.Version, Parent: m.begun.Parent, Memo: m.begun.Memo,
		ScheduledFor: m.begun.ScheduledFor, Position: m.position, Events: m.recorder.events,
	}
}

// StartTimer implements workflows.After.
func StartTimer(ctx Context, d time.Duration) *Op {
	m := ctx.s.m
	m.enterChanging()
	return m.setTimer(ctx.s, d)
}

// clock is the time that a run's code sees. It follows the inputs.
type clock struct {
	now       time.Time
	readClock bool // the code has read the time outside of a replay

	// The parts of the machine that it uses.
	call *call
}

// time returns the time that the workflow's code sees. In a run that follows replayrules.AllInputs, this is the
// cluster's time when the code was called. That time must then be recorded, so that a replay sees it too.
func (k *clock) time() time.Time {
	c := k.call
	c.looked = true
	k.readClock = k.readClock || c.live
	if c.at.After(k.now) {
		k.now, c.read = c.at, true
	}
	return k.now
}

// stamp returns the time to put on the history record of an operation that the workflow's code asks for.
func (k *clock) stamp() time.Time {
	if k.call.at.After(k.now) {
		return k.call.at
	}
	return k.now
}
