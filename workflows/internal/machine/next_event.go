package machine

import (
	"maps"
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
)

// Match selects events of the journal.
type Match struct {
	Type   string        // the event's exact type
	Filter *event.Filter // nil matches all events of the type
	// StreamPrefix selects the events of all streams with a prefix, such as "account/"; empty: any
	// stream. To select one stream, set "stream" in Values.
	StreamPrefix string
	// Values has the values that the event must have. A key is "subject", "source", "stream", an extension's name
	// or a JSON pointer into the data, such as "/order/id".
	Values map[string]string
	// After is the journal position after which the search starts, so it can find events that are already
	// committed. 0 selects only future events.
	//
	// Use RunInfo.Position to find an event that an earlier step caused. Use the position of a received event to
	// get the next event; that also works after ContinueAsNew.
	After event.Position
}

// check rejects a match that the cluster would refuse. It also rejects a match that no event can satisfy, because
// the run would wait for ever. The second check is skipped if the history already records the wait.
func (match *Match) check(recorded bool) error {
	err := event.CheckName("type of an event that is awaited", match.Type)
	if err == nil {
		err = event.CheckText("stream prefix of an event that is awaited", match.StreamPrefix, event.MaxStreamBytes)
	}
	if err == nil && match.Filter != nil {
		err = match.Filter.Validate()
	}
	if err == nil && match.Filter != nil && !recorded {
		err = match.Filter.CheckAttributes()
	}
	for _, name := range slices.Sorted(maps.Keys(match.Values)) { // sorted, so that the error is always the same
		if err == nil {
			err = event.CheckName("name of a value that is awaited", name)
		}
		if err == nil {
			err = event.CheckText("value that is awaited", match.Values[name], event.MaxNameBytes)
		}
		if err == nil && !recorded {
			err = checkValueName(name)
		}
	}
	return err
}

// checkSelects rejects a valid match that cannot mean what it says, such as a type with a wildcard.
func (match *Match) checkSelects() error {
	if err := event.CheckSelectedType(match.Type, false); err != nil || match.Filter == nil {
		return err
	}
	return match.Filter.CheckSelects()
}

// checkValueName rejects a key of Match.Values that no event can have.
func checkValueName(name string) error {
	if name == "stream" || name[0] == '/' {
		return nil
	}
	if name == "data" {
		return event.Errorf(event.CodeInvalid, "value data: a value within the data is named by a JSON pointer, such as /order/id")
	}
	f := event.Filter{Exact: map[string]string{name: "any"}}
	if err := f.Validate(); err != nil {
		return err
	}
	return f.CheckAttributes()
}

func (m *Machine) applyEvent(in input, r run.EventReceived) {
	o := m.recorder.find(in, r.Seq, opEvent)
	if o == nil {
		return
	}
	if r.Error != nil {
		o.resolve(nil, r.Error)
		return
	}
	e, err := event.DecodeJSON(r.Event)
	if err != nil {
		o.resolve(nil, run.Invalid("event %s: %v", o.name, err))
		return
	}
	o.value = event.Recorded{Event: e, Position: r.Position, Stream: r.Stream, Revision: r.Revision, Stamp: r.Stamp}
	o.resolve(nil, nil)
}

// AwaitEvent implements workflows.NextEvent.
func AwaitEvent(ctx Context, match Match) *Op {
	m := ctx.s.m
	m.enterChanging()
	o := m.open(ctx.s, opEvent, match.Type)
	if o.done {
		return o
	}
	if err := match.check(m.replay.recorded(run.KindEventAwaited, o.seq)); err != nil {
		o.resolve(nil, run.Refusal(err))
		return o
	}
	if err := match.checkSelects(); err != nil && !m.replay.expects() {
		m.outcome.refuseCode(run.Invalid("the wait for %s cannot get the event that it means: %s", match.Type, event.AsError(err).Message))
		return o
	}
	record := run.AwaitRecord{Type: match.Type, StreamPrefix: match.StreamPrefix, Match: match.Values, Filter: match.Filter, After: match.After}
	if m.rules.version() >= replayrules.Defaults07 {
		m.calls.identify(o, run.MustMarshal(record))
	}
	record.Seq = o.seq
	m.recorder.emitOpen(o, run.KindEventAwaited, run.MustMarshal(record), run.AwaitEvent{
		Seq: o.seq, Type: match.Type, StreamPrefix: match.StreamPrefix, Filter: match.Filter, Match: maps.Clone(match.Values), After: match.After,
	})
	return o
}
