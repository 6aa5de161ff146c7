package machine

import (
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/errortext"
	"github.com/edri-io/edri/internal/worker/foreign"
)

// Code that cannot decode a new value gets an error, and may catch it. But if an earlier deploy of the workflow has
// decoded the value, that error would send the run down a path that it never took. Then the run is paused.
//
// To tell the two cases apart, the history records how many values the workflow's code could not decode
// (CallRecord.Undecoded). The workers of earlier releases did not record this count. So a marker in the history
// (ids.CountsUndecoded) shows from which event on the counts are complete.
//
// Before the marker, a decoding error pauses the run only if the code then starts work or ends, and the history
// does not record that.

const reasonUndecodable = "undecodable history"

// decoding tracks the values that the workflow's code could not decode.
type decoding struct {
	countedFrom event.Revision // revision from which the history counts all decoding errors (ids.CountsUndecoded), or 0
	announced   bool           // the marker ids.CountsUndecoded has been added already, if it was needed
	doubt       *doubt         // the last decoding error in an older part of the history, which has no error counts
}

type doubt struct {
	foreign.Undecoded
	seq uint64 // number of the last operation before the decoding error
}

// cannotDecode counts a decoding error in Go code, and returns it as an *Error. It does not return if the error
// pauses the run.
func (vc *valueChecks) cannotDecode(of, what string, err error) *run.Error {
	vc.co.leaveIfAbandoned()
	e := Undecodable(what, err)
	if !vc.co.current.readOnly {
		vc.takeUndecoded(foreign.Undecoded{Of: of, Message: e.Message})
	}
	return e
}

func (vc *valueChecks) takeUndecoded(u foreign.Undecoded) {
	c, from := vc.call, vc.decoding.countedFrom
	c.undecoded++
	switch {
	case c.undecoded <= c.wasUndecoded:
	case c.replays == 0 && (vc.run.Advance > 0 || !vc.recorder.hasPassed()):
		// The inputs are new and not replayed, so the workflow's code gets the error. The condition
		// excludes the first inputs after a retry of the run, which the code may have handled before.
	case u.Of == foreign.OfUpdate, from != 0 && (c.replays == 0 || c.replays >= from):
		// An earlier execution has decoded this value, so pause the run. Either the history counts all
		// decoding errors here and lacks this error, or the value is an update that was accepted.
		vc.outcome.pauseByValue(u.Message)
	case c.replays != 0:
		vc.decoding.doubt = &doubt{u, vc.ops.last}
	}
}

// judgeDoubt is called at the end of a replay. It pauses the run if a decoding error has led the workflow's
// code away from its history. It covers the older part of a history, which does not record such errors.
func (vc *valueChecks) judgeDoubt() {
	d := vc.decoding.doubt
	if d == nil {
		return
	}
	fails := vc.outcome.end != nil && vc.outcome.endAt == 0 && vc.outcome.end.Status == run.Failed
	// New work after an invalid signal does not prove that the workflow's code has left its history. Code
	// often catches that error, and then starts a step that may not be recorded yet.
	works := vc.outcome.end != nil || vc.ops.last > d.seq && d.Of != foreign.OfSignal
	diverges := vc.outcome.halt != nil && vc.outcome.halt.reason == reasonDivergence
	wentOn := vc.replay.matched > d.seq || vc.outcome.endAt != 0
	if diverges && !wentOn || vc.outcome.halt == nil && (fails || works && !wentOn) {
		vc.outcome.halt = nil
		vc.outcome.pauseByValue(d.Message)
	}
}

func (out *outcome) pauseByValue(message string) {
	e := run.Invalid("the code cannot decode the recorded %s", errortext.Cut(message, run.MaxMessage))
	out.fail(&Fault{reason: reasonUndecodable, details: run.Note{Reason: e.Message}, err: e})
}

// announcesCounts reports whether the run's next commit must carry the marker ids.CountsUndecoded. The marker says that
// the history counts all decoding errors from there on. announcesCounts returns true at most once.
func (vc *valueChecks) announcesCounts() bool {
	d := &vc.decoding
	due := !d.announced && d.countedFrom == 0 && vc.rules.hashed()
	d.announced = true
	return due
}
