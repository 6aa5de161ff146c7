package machine

import (
	"encoding/json"
	"errors"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/errortext"
	"github.com/edri-io/edri/internal/worker/foreign"
	"github.com/edri-io/edri/workflows/internal/jsonvalue"
)

// valueChecks encodes the values that a run's code sends, and judges the values that it cannot decode.
type valueChecks struct {
	decoding decoding

	// The parts of the machine that it uses.
	call     *call
	calls    *callLog
	co       *coroutines
	def      *Definition
	ops      *opTable
	outcome  *outcome
	recorder *recorder
	replay   *replay
	rules    *rules
	run      *run.Run
}

// encodeWhole encodes v as JSON within the size limit, and checks whether the encoding loses data.
func (vc *valueChecks) encodeWhole(what string, v any, reader lossless.Reader) (json.RawMessage, error) {
	data, err := run.Encode(what, v)
	if err != nil {
		return nil, err
	}
	if err := jsonvalue.LossRules(vc.rules.version()).Check(what, v, reader); err != nil {
		return nil, run.Invalid("%s: %v", what, err)
	}
	return data, nil
}

// encodeSent encodes a value that the run's code sends, such as a child's input. It also checks that the
// JSON loses no data; see mustArrive.
func (vc *valueChecks) encodeSent(what string, v any, reader lossless.Reader) (json.RawMessage, error) {
	vc.co.leaveIfAbandoned()
	data, err := run.Encode(what, v)
	vc.co.leaveIfAbandoned()
	if err == nil {
		vc.mustArrive(what, v, reader)
	}
	return data, err
}

// mustArrive panics if a value's JSON would lose data. The panic pauses the run,
// so that a deploy can fix the workflow's code.
//
// mustArrive cannot return an error instead, because a replay skips the check and must take the same path.
func (vc *valueChecks) mustArrive(what string, v any, reader lossless.Reader) {
	if !vc.checksValues() {
		return
	}
	vc.co.leaveIfAbandoned()
	err := jsonvalue.LossRules(vc.rules.version()).Check(what, v, reader)
	vc.co.leaveIfAbandoned()
	if err != nil {
		panic(what + ": " + err.Error())
	}
}

// signalMustArrive is mustArrive for a signal that SignalOf.Message has made.
func (vc *valueChecks) signalMustArrive(s *run.Signal) {
	if !vc.checksValues() {
		return
	}
	if err := jsonvalue.LossRules(vc.rules.version()).Refusal(s.Input); err != nil {
		panic(run.Refusal(err).Message)
	}
}

// checksValues is false in a replay, and for the code of another SDK, which checks its own values.
func (vc *valueChecks) checksValues() bool {
	return vc.def.Worker == nil && vc.rules.assigned >= replayrules.Lossless && !vc.replay.expects() && !vc.recorder.hasPassed()
}

// eventData encodes an event's data before managers.Effects gets it. Effects would check the value for data
// loss even in a replay, which must skip that check.
func (vc *valueChecks) eventData(typ string, data any) any {
	switch data.(type) {
	case nil, []byte, json.RawMessage:
		return data
	}
	encoded, err := json.Marshal(data)
	vc.co.leaveIfAbandoned()
	if err != nil {
		return data // Effects reports the error
	}
	vc.mustArrive("data of event "+typ, data, lossless.Public)
	return json.RawMessage(encoded)
}

// EncodeOutside encodes a value as JSON for a caller that is not workflow code, such as a client that starts a run.
func EncodeOutside(what string, v any) ([]byte, error) {
	data, err := run.Encode(what, v)
	if err != nil {
		return nil, lossless.Refused{Err: Outside(err)}
	}
	return data, nil
}

// Outside converts an *Error to an event.Error with the matching code. A caller outside of a run would mistake an
// *Error for a failure of the run.
func Outside(err error) error {
	e := (*run.Error)(nil)
	if !errors.As(err, &e) {
		return err
	}
	return event.Errorf(event.Code(strings.TrimPrefix(e.Type, "edri.")), "%s", e.Message)
}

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
	e := jsonvalue.Undecodable(what, err)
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
