package routerop

import (
	"math"
	"unicode/utf8"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/forward"
	"github.com/edri-io/edri/router/internal/subconfig"
)

// maxNoteBytes limits the explanation that an operator may give when pausing a subscription.
const maxNoteBytes = 8 << 10

// CheckName validates the name of a subscription.
func CheckName(name []byte) error { return event.CheckName("subscription", name) }

func checkConfig(name, config []byte) error {
	if err := CheckName(name); err != nil {
		return err
	}
	_, err := subconfig.Parse(name, config)
	return err
}

// CheckCreate validates the operation create_subscription.
func CheckCreate(o Create) error {
	if err := checkConfig(o.Name, o.Config); err != nil {
		return err
	}
	if o.Linked && !forward.IsSubscription(string(o.Name)) {
		return event.Errorf(event.CodeInvalid, "linked: no link has a subscription named %q; leave the field out", o.Name)
	}
	return checkStart(o.Start)
}

// CheckSeek validates the operation seek_subscription.
func CheckSeek(o Seek) error {
	if err := CheckName(o.Name); err != nil {
		return err
	}
	return checkStart(o.Start)
}

func checkStart(s Start) error {
	switch {
	case !s.Given:
		// Do not default to "now". The start may be missing only because the client misspelled a JSON field.
		return event.Errorf(event.CodeInvalid, "start: is missing; it is one of first, now, position and time")
	case s.Kind == StartTime:
		return event.Errorf(event.CodeInvalid, "start.time in a commit: only a position is the same whenever it is executed")
	case s.Kind == StartPosition && (s.Position == 0 || s.Position > math.MaxInt64):
		return event.Errorf(event.CodeInvalid, "start.position %d is out of range; the first is 1", s.Position)
	}
	return nil
}

// CheckPause validates the operation pause_subscription.
func CheckPause(o Pause) error {
	switch {
	case len(o.Note) > maxNoteBytes:
		return event.TooLarge("note in bytes", int64(len(o.Note)), maxNoteBytes)
	case !utf8.Valid(o.Note):
		return event.Errorf(event.CodeInvalid, "note: is not UTF-8")
	}
	return CheckName(o.Name)
}

// CheckUpdate validates the operation update_subscription.
func CheckUpdate(o Update) error { return checkConfig(o.Name, o.Config) }
