package machine

import (
	"encoding/json"
	"errors"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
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
	if err := LossRules(vc.rules.version()).Check(what, v, reader); err != nil {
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
	err := LossRules(vc.rules.version()).Check(what, v, reader)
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
	if err := LossRules(vc.rules.version()).Refusal(s.Input); err != nil {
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

// Decode unmarshals JSON. Empty data leaves the target unchanged.
func Decode(data json.RawMessage, into any) error {
	if len(data) == 0 {
		return nil
	}
	if raw, ok := into.(*json.RawMessage); ok {
		*raw = data
		return nil
	}
	return lossless.Unmarshal(data, into)
}

// Undecodable returns the error for JSON that does not fit the code's type. The message names JSON types, because
// the sender does not know the Go types.
func Undecodable(what string, err error) *run.Error {
	return run.Invalid("%s", jsonvalue.Explain(what, err))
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
