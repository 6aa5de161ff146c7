package router

import (
	"math"
	"time"
	"unicode/utf8"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/forward"
)

// maxNoteBytes limits the explanation that an operator may give when pausing a subscription.
const maxNoteBytes = 8 << 10

func checkName(name []byte) error { return event.CheckName("subscription", name) }

func checkConfig(name, config []byte) error {
	if err := checkName(name); err != nil {
		return err
	}
	_, err := parseConfig(name, config)
	return err
}

func checkCreate(o createOp) error {
	if err := checkConfig(o.name, o.config); err != nil {
		return err
	}
	if o.linked && !forward.IsSubscription(string(o.name)) {
		return event.Errorf(event.CodeInvalid, "linked: no link has a subscription named %q; leave the field out", o.name)
	}
	return checkStart(o.start)
}

func checkSeek(o seekOp) error {
	if err := checkName(o.name); err != nil {
		return err
	}
	return checkStart(o.start)
}

func checkStart(s start) error {
	switch {
	case !s.given:
		// Do not default to "now". The start may be missing only because the client misspelled a JSON field.
		return event.Errorf(event.CodeInvalid, "start: is missing; it is one of first, now, position and time")
	case s.kind == startTime:
		return event.Errorf(event.CodeInvalid, "start.time in a commit: only a position is the same whenever it is executed")
	case s.kind == startPosition && (s.position == 0 || s.position > math.MaxInt64):
		return event.Errorf(event.CodeInvalid, "start.position %d is out of range; the first is 1", s.position)
	}
	return nil
}

func checkPause(o pauseOp) error {
	switch {
	case len(o.note) > maxNoteBytes:
		return event.TooLarge("note in bytes", int64(len(o.note)), maxNoteBytes)
	case !utf8.Valid(o.note):
		return event.Errorf(event.CodeInvalid, "note: is not UTF-8")
	}
	return checkName(o.name)
}

func checkSettle(o settleOp) error {
	if err := checkName(o.name); err != nil {
		return err
	}
	if _, err := parseToken(o.token); err != nil {
		return err
	}
	switch {
	case o.position == 0:
		return event.Errorf(event.CodeInvalid, "position 0: the first is 1")
	case !utf8.Valid(o.reason):
		return event.Errorf(event.CodeInvalid, "reason: is not UTF-8")
	case o.delayed && o.verb != verbNak:
		return event.Errorf(event.CodeInvalid, "a delay belongs to nak alone")
	case o.delay < 0 || time.Duration(o.delay) > maxDelay:
		return event.Errorf(event.CodeInvalid, "delay %v is not within 0 and %v", time.Duration(o.delay), maxDelay)
	}
	return nil
}

func checkSend(o sendOp, limits *event.Limits) error {
	switch timeout := time.Duration(o.timeout); {
	case timeout < minTimeout || timeout > maxTimeout:
		return event.Errorf(event.CodeInvalid, "timeout %v is not within %v and %v", timeout, minTimeout, maxTimeout)
	case o.gather > maxGather:
		return event.TooLarge("responses to gather", int64(o.gather), maxGather)
	}
	if o.once != nil {
		if err := checkOnce(*o.once); err != nil {
			return err
		}
	}
	if err := checkForwarded(&o); err != nil {
		return err
	}
	return checkEvent(limits, o.stream, o.event, event.KindRequest)
}

func checkRespond(o respondOp, limits *event.Limits) error {
	if o.request == 0 {
		return event.Errorf(event.CodeInvalid, "request 0: the first position is 1")
	}
	return checkEvent(limits, o.stream, o.event, event.KindResponse)
}

// checkEvent validates an encoded event and its stream. The event must have the given kind.
func checkEvent(limits *event.Limits, stream, encoded []byte, kind string) error {
	if encoded == nil {
		return event.Errorf(event.CodeInvalid, "a %s without an event", kind)
	}
	h, err := event.CheckEncoded(encoded, limits.EventData)
	if err != nil {
		return err
	}
	if string(h.Kind) != kind {
		return event.Errorf(event.CodeInvalid, "%s %q: must be %s", event.AttrKind, h.Kind, kind)
	}
	if len(stream) == 0 {
		stream = h.DefaultStream()
	}
	if err := event.CheckStream("stream", stream); err != nil {
		return err
	}
	return event.CheckUnreserved(stream, h.Type)
}
