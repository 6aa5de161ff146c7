package engine

import (
	"strconv"
	"strings"

	"github.com/edri-io/edri/workflows"
)

// The machine's notes (core.Tx.Note), for the leader and those who wait.

// noteRun says how a run stands after something changed it.
type noteRun struct {
	number        uint64
	advance       uint64
	last          uint64 // entry
	ready, paused bool
	blocked       bool // paused by its own code, or a step of it
	ended         bool
	unbegun, free bool // see the marks of a run
	typ           string
	version       uint32
	rules         uint32 // that its worker must know; 0: none
}

// noteUpdate says that an update was answered.
type noteUpdate struct{ number uint64 }

func noteOf(r *run) noteRun {
	return noteRun{
		rules:  r.needs(),
		number: r.number, advance: r.advance, last: r.last,
		ready: r.is(flagReady), paused: r.is(flagPaused), blocked: r.is(flagBlocked), ended: r.status != statusRunning,
		unbegun: r.unbegun(), free: r.marked(markFree), typ: string(r.typ), version: r.version,
	}
}

// noteEnd says that a run has ended, and which goes on in its place.
type noteEnd struct{ number, next uint64 }

// noteLook says that a run waits for an event from before.
type noteLook struct{}

// noteStep says that an attempt at a step has failed and another follows, or that none does.
type noteStep struct {
	number, seq uint64
	again       bool
	attempt     uint64
	name, error string
	typ         string
	version     uint32
}

// maxErrorNoted is how much of a step's error is noted.
const maxErrorNoted = 300

// noteStep notes the news that a record has of a step, if there is any.
func (w *work) noteStep(r *run, o *record) {
	n := noteStep{number: r.number}
	switch string(o.kind) {
	case workflows.KindTimerCanceled: // of a step that waited for its next attempt, maybe
		n.seq = o.seq
	case workflows.KindStepCompleted, workflows.KindStepFailed:
		w.m.timeStep(o)
		attempt := numberOf(o.data, "attempt")
		if string(o.kind) == workflows.KindStepFailed {
			w.m.failures.Add(1)
		} else if attempt <= 1 {
			return
		}
		n.seq = numberOf(o.data, "seq")
		if o.do != doSetTimer {
			break
		}
		n.again, n.attempt, n.typ, n.version = true, attempt, string(r.typ), r.version
		n.name = member(o.data, "name").text()
		failure := member(o.data, "error").raw
		n.error = member(failure, "type").text() + ": " + member(failure, "message").text()
		if len(n.error) > maxErrorNoted {
			n.error = strings.ToValidUTF8(n.error[:maxErrorNoted], "") + "…"
		}
	default:
		return
	}
	w.tx.Note(n)
}

// numberOf returns a whole number of an object, 0 where there is none.
func numberOf(object []byte, name string) uint64 {
	n, _ := strconv.ParseUint(string(member(object, name).raw), 10, 64)
	return n
}
