package engine

import (
	"strconv"
	"unicode/utf8"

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
	unfinished    bool     // it has ended with unfinished work
	unbegun, free bool     // see the marks of a run
	was, is       standing // for the counts
	typ           string
	version       uint32
	rules         uint32 // that its worker must know; 0: none
	undecided     bool   // see run.undecided

	demanded, demands demand // before and after
	stamped           bool   // the cluster has feature.ReadyStamps
}

// standing is a run's status, or standingPaused.
type standing byte

const standingPaused = standing(len(statuses))

func (r *run) standing() standing {
	if r.status == statusRunning && r.is(flagPaused) {
		return standingPaused
	}
	return standing(r.status)
}

// noteForgotten says that a run's row is gone.
type noteForgotten struct {
	number uint64
	typ    string
	was    standing
}

// noteLatest says that an ended run is the last of its id again, or is so no more.
type noteLatest struct {
	number uint64
	is     bool
}

// noteUpdate says that an update was answered.
type noteUpdate struct{ number uint64 }

func noteOf(r *run) noteRun {
	return noteRun{
		rules: r.needs(), undecided: r.undecided(), was: r.counted, is: r.standing(),
		number: r.number, advance: r.advance, last: r.last,
		ready: r.is(flagReady), paused: r.is(flagPaused), blocked: r.is(flagBlocked), ended: r.status != statusRunning,
		unbegun: r.unbegun(), free: r.marked(markFree), typ: string(r.typ), version: r.version,
		demanded: r.demanded, demands: r.demand(), unfinished: r.leftUnfinished(),
	}
}

// noteEnd says that a run has ended, and which goes on in its place.
type noteEnd struct{ number, next uint64 }

// noteLook says that a run waits for an event from before.
type noteLook struct{}

// maxErrorNoted is how much of a step's error is noted.
const maxErrorNoted = 300

// noteStep says that an attempt at a step has failed and another follows, or that none does.
type noteStep struct {
	number, seq uint64
	again       bool
	attempt     uint64
	name, error string
}

// noteStep notes the news that a record has of a step, if there is any, and keeps the rows of failing steps.
func (x *execution) noteStep(r *run, o *record) error {
	n := noteStep{number: r.number}
	blocks := false
	switch string(o.kind) {
	case workflows.KindTimerCanceled: // of a step that waited for its next attempt, maybe
		n.seq = o.seq
	case workflows.KindStepCompleted, workflows.KindStepFailed:
		x.m.meter.timeStep(o)
		attempt := numberOf(o.data, "attempt")
		if string(o.kind) == workflows.KindStepFailed {
			x.m.meter.failures.Add(1)
			blocks = string(member(o.data, "blocks").raw) == "true"
		} else if attempt <= 1 && !r.marked(markFailing) {
			return nil
		}
		n.seq = numberOf(o.data, "seq")
		if n.again = o.do == doSetTimer; n.again || blocks {
			n.attempt = attempt
			n.name, n.error = cutText(member(o.data, "name").text()), cutText(errorText(member(o.data, "error").raw))
		}
	default:
		return nil
	}
	x.tx.Note(n)
	if n.again || blocks {
		putFailing(x.tx, r, failingRow{Seq: n.seq, Name: n.name, Attempts: n.attempt, Error: n.error})
		return nil
	}
	return dropFailing(x.tx, r, n.seq)
}

// errorText returns a workflows.Error in JSON as TYPE: MESSAGE.
func errorText(failure []byte) string {
	typ, message := member(failure, "type").text(), member(failure, "message").text()
	if message == "" {
		return typ
	}
	return typ + ": " + message
}

// cutText shortens a text to about maxErrorNoted bytes.
func cutText(text string) string {
	if len(text) <= maxErrorNoted {
		return text
	}
	cut := maxErrorNoted
	for cut > 0 && !utf8.RuneStart(text[cut]) {
		cut--
	}
	return text[:cut] + "…"
}

// numberOf returns a whole number of an object, 0 where there is none.
func numberOf(object []byte, name string) uint64 {
	n, _ := strconv.ParseUint(string(member(object, name).raw), 10, 64)
	return n
}
