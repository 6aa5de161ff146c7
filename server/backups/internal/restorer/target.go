package restorer

import (
	"fmt"
	"slices"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/archive"
)

// Target is where a restore ends: with the last whole commit at or before a time or a position.
// The zero value is the archive's end.
type Target struct {
	Time     time.Time
	Position event.Position
}

func (t Target) isEnd() bool { return t.Time.IsZero() && t.Position == 0 }

// before reports whether the target lies before a point.
func (t Target) before(p archive.Point) bool {
	if t.Position != 0 {
		return t.Position < p.Position
	}
	return !t.isEnd() && t.Time.Before(time.Unix(0, p.Stamp))
}

// after reports whether the target lies after a point, in an archive with this end.
func (t Target) after(p, end archive.Point) bool {
	switch {
	case t.isEnd():
		return end.Index > p.Index
	case t.Position != 0:
		return t.Position > p.Position
	}
	return t.Time.After(time.Unix(0, p.Stamp))
}

// String names the target in an error.
func (t Target) String() string {
	switch {
	case t.isEnd():
		return "the archive's end"
	case t.Position != 0:
		return fmt.Sprintf("position %d", t.Position)
	}
	return t.Time.UTC().Format(time.RFC3339Nano)
}

// describe gives all digits of the time, so that a person can use it as a target.
func describe(p archive.Point) string {
	return fmt.Sprintf("%d (%s)", p.Position, time.Unix(0, p.Stamp).UTC().Format(time.RFC3339Nano))
}

func refuse(format string, args ...any) error {
	return event.Errorf(event.CodeCheckFailed, format, args...)
}

// outOfReach is the error of a restore that can only go to an earlier point.
func (t Target) outOfReach(why error, last archive.Point) error {
	return refuse("cannot restore to %s: %v. The last position within reach is %s", t, why, describe(last))
}

// cut takes an applied entry that ends after the target. It returns an entry with only the commits at or
// before the target, or nothing. All commits of an entry have one time.
func (t Target) cut(e archive.Entry, outcomes []core.Outcome) []archive.Entry {
	fit := slices.IndexFunc(outcomes, func(o core.Outcome) bool { return o.Position() > t.Position })
	if t.Position == 0 || fit <= 0 {
		return nil
	}
	whole, _ := core.DecodeEntry(e.Data) // it was applied, so it decodes
	e.Data = core.EncodeEntry(whole.EntryHeader, whole.Commits()[:fit])
	return []archive.Entry{e}
}
