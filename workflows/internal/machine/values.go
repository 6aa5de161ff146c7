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

// encodeWhole encodes v as JSON within the size limit, and checks whether the encoding loses data.
func (m *Machine) encodeWhole(what string, v any, reader lossless.Reader) (json.RawMessage, error) {
	data, err := run.Encode(what, v)
	if err != nil {
		return nil, err
	}
	if err := LossRules(m.rules()).Check(what, v, reader); err != nil {
		return nil, run.Invalid("%s: %v", what, err)
	}
	return data, nil
}

// encodeSent encodes a value that the run's code sends, such as a child's input. It also checks that the
// JSON loses no data; see mustArrive.
func (m *Machine) encodeSent(what string, v any, reader lossless.Reader) (json.RawMessage, error) {
	m.co.leaveIfAbandoned()
	data, err := run.Encode(what, v)
	m.co.leaveIfAbandoned()
	if err == nil {
		m.mustArrive(what, v, reader)
	}
	return data, err
}

// mustArrive panics if a value's JSON would lose data. The panic pauses the run,
// so that a deploy can fix the workflow's code.
//
// mustArrive cannot return an error instead, because a replay skips the check and must take the same path.
func (m *Machine) mustArrive(what string, v any, reader lossless.Reader) {
	if !m.checksValues() {
		return
	}
	m.co.leaveIfAbandoned()
	err := LossRules(m.rules()).Check(what, v, reader)
	m.co.leaveIfAbandoned()
	if err != nil {
		panic(what + ": " + err.Error())
	}
}

// signalMustArrive is mustArrive for a signal that SignalOf.Message has made.
func (m *Machine) signalMustArrive(s *run.Signal) {
	if !m.checksValues() {
		return
	}
	if err := LossRules(m.rules()).Refusal(s.Input); err != nil {
		panic(run.Refusal(err).Message)
	}
}

// checksValues is false in a replay, and for the code of another SDK, which checks its own values.
func (m *Machine) checksValues() bool {
	return m.code == nil && m.run.Rules >= replayrules.Lossless && !m.replay.expects() && !m.hasPassed()
}

// eventData encodes an event's data before managers.Effects gets it. Effects would check the value for data
// loss even in a replay, which must skip that check.
func (m *Machine) eventData(typ string, data any) any {
	switch data.(type) {
	case nil, []byte, json.RawMessage:
		return data
	}
	encoded, err := json.Marshal(data)
	m.co.leaveIfAbandoned()
	if err != nil {
		return data // Effects reports the error
	}
	m.mustArrive("data of event "+typ, data, lossless.Public)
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
