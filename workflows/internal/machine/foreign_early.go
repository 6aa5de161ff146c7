package machine

import (
	"time"

	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/worker/foreign"
)

// If a run waits only for one step, its next turn will very likely have only that step's result. So the SDK may play
// this turn without waiting for it (ADR 102). The machine still builds each turn itself, and takes the SDK's answer only
// if the two turns are the same. Otherwise nothing of that answer is used, and the run is replayed.

// maxEarlyAge limits how far the time of an early turn may lie behind the cluster's time.
const maxEarlyAge = time.Second

// EarlyTurn returns the turn that the SDK may play next, if there is one. Call it while nothing waits for a commit.
func (d *Driver) EarlyTurn() foreign.EarlyTurn {
	m := d.m
	if d.playedWrongly || d.run.Rules < replayrules.AllInputs || len(m.ops.open) != 1 || m.recorder.hasPassed() {
		return foreign.EarlyTurn{}
	}
	for seq, o := range m.ops.open {
		if o.kind == opStep {
			return foreign.EarlyTurn{Copy: m.code.copy, Seq: seq, Events: m.code.events + 1}
		}
	}
	return foreign.EarlyTurn{}
}

// NoteWrongEarlyTurn reports whether the machine has stopped because of an early turn. The driver then offers no
// more, so that a run with many signals or queries is not replayed again and again.
func (d *Driver) NoteWrongEarlyTurn() bool {
	halt := d.m.outcome.halt
	isWrong := halt != nil && halt.err == foreign.ErrWrongEarlyTurn
	d.playedWrongly = d.playedWrongly || isWrong
	return isWrong
}

// takeCallTime returns the time for the next call of the workflow's code. That is the time of an early turn if the
// turn's result is the only input, because the code may have read this time.
func (d *Driver) takeCallTime() time.Time {
	m, now := d.m, d.clock.Now()
	if m.code == nil || m.call.open || len(d.results) != 1 || len(m.left)+len(d.front)+len(d.entries) > 0 {
		return now
	}
	res := d.results[0]
	if res.Err != nil || res.Foreign == nil || res.Foreign.Early.Copy != m.code.copy {
		return now
	}
	early := res.Foreign.Early
	if early.At.UnixMicro() < res.Began.UnixMicro() || early.At.After(now) || now.Sub(early.At) > maxEarlyAge {
		return now
	}
	m.code.early = early
	return early.At
}

// takeEarlyTurn reports whether the SDK has already played this turn.
func (c *foreignCode) takeEarlyTurn(t *foreignTurn) bool {
	early := c.early
	c.early = foreign.EarlyTurn{}
	if early.Copy == nil || t.Replay || len(t.Signals) > 0 || len(t.News) != 1 {
		return false
	}
	return t.News[0].Seq == early.Seq && t.News[0].Error == nil && t.Now == early.At.UnixMilli() && t.Events == early.Events
}
