package cron

import (
	"errors"

	"github.com/edri-io/edri/event"
)

// streamPrefix and a schedule's name are the stream of edri's events about it.
const streamPrefix = "schedule/"

// decodeError makes an *event.Error of a decoder's error.
func decodeError(what string, err error) error {
	if known, ok := errors.AsType[*event.Error](err); ok {
		return known
	}
	return invalid("decode %s: %v", what, err)
}

func checkName(name []byte) error {
	if err := event.CheckName("schedule", name); err != nil {
		return err
	}
	if longest := event.MaxNameBytes - len(streamPrefix); len(name) > longest {
		return event.TooLarge("schedule: its name in bytes", int64(len(name)), int64(longest))
	}
	return nil
}

func (m *Machine) checkNamed(name, spec []byte) error {
	if err := checkName(name); err != nil {
		return err
	}
	_, err := m.ParseSpec(spec)
	return err
}

// ParseSpec reads and checks an edri.v1.ScheduleSpec. Its errors are *event.Error that
// name the field.
func (m *Machine) ParseSpec(b []byte) (Spec, error) {
	s, err := decodeSpec(b)
	if err != nil {
		return s, decodeError("spec", err)
	}
	return s, m.checkSpec(&s)
}

func (m *Machine) checkCreate(o createOp) error {
	if err := m.checkNamed(o.name, o.spec); err != nil {
		return err
	}
	return checkText("note", string(o.note))
}

func checkPause(o pauseOp) error {
	if err := checkText("note", string(o.note)); err != nil {
		return err
	}
	return checkName(o.name)
}

func checkBackfill(o backfillOp) error {
	switch {
	case o.from <= 0 || o.from > maxTime:
		return invalid("from: is not within 1970 and 2199")
	case o.to < o.from:
		return invalid("to: is before from")
	}
	switch o.overlap {
	case overlapUnset, overlapBufferAll, overlapAllow:
		return checkName(o.name)
	}
	return invalid("overlap: a backfill leaves out no time: its fires follow each other (buffer-all), or do not wait (allow)")
}

func (m *Machine) checkLater(o laterOp) error {
	switch {
	case o.delay < 0:
		return invalid("delay: is negative")
	case o.delay == 0 && (o.at <= 0 || o.at > maxTime):
		return invalid("at: is not within 1970 and 2199")
	case o.event == nil:
		return invalid("event: is missing")
	}
	h, err := event.CheckEncoded(o.event, m.Limits.EventData)
	if err != nil {
		return err
	}
	if o.idPerTime && len(h.ID) > maxTimedIDBytes {
		return event.TooLarge("id of a delayed event in bytes", int64(len(h.ID)), int64(maxTimedIDBytes))
	}
	stream := o.stream
	if len(stream) == 0 {
		stream = h.DefaultStream()
	}
	if err := event.CheckStream("stream", stream); err != nil {
		return err
	}
	return event.CheckUnreserved(stream, h.Type)
}

func checkCancel(o cancelOp) error {
	_, err := laterKeyOf(o.source, o.id)
	return err
}
