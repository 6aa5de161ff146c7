package main

import (
	"errors"
	"math"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/ui/explain"
)

// durationFlag is a duration as event.ParseDuration reads it.
type durationFlag time.Duration

var _ pflag.Value = (*durationFlag)(nil)

func durationVar(flags *pflag.FlagSet, d *time.Duration, name string, standard time.Duration, usage string) {
	*d = standard
	flags.Var((*durationFlag)(d), name, usage)
}

// String implements pflag.Value. Help shows no default that is "0".
func (f *durationFlag) String() string {
	if *f == 0 {
		return "0"
	}
	return event.FormatDays(time.Duration(*f))
}

// Set implements pflag.Value.
func (f *durationFlag) Set(s string) error {
	d, err := event.ParseDuration(s)
	if err != nil {
		return errNoDuration
	}
	*f = durationFlag(d)
	return nil
}

// Type implements pflag.Value.
func (*durationFlag) Type() string { return "duration" }

// errNoDuration follows the value, which pflag puts before it.
var errNoDuration = errors.New("is not a duration such as 250ms, 1h30m, 1d or 2w")

// durationsFlag is a list of durations, with commas or by repetition.
type durationsFlag struct {
	list  *[]time.Duration
	given bool
}

var _ pflag.Value = (*durationsFlag)(nil)

// String implements pflag.Value.
func (f *durationsFlag) String() string {
	if f.list == nil {
		return ""
	}
	return explain.JoinDurations(*f.list, ",")
}

// Set implements pflag.Value. The first replaces the default.
func (f *durationsFlag) Set(s string) error {
	if !f.given {
		*f.list, f.given = nil, true
	}
	for item := range strings.SplitSeq(s, ",") {
		d, err := event.ParseDuration(strings.TrimSpace(item))
		if err != nil {
			return errNoDuration
		}
		*f.list = append(*f.list, d)
	}
	return nil
}

// Type implements pflag.Value.
func (*durationsFlag) Type() string { return "durations" }

// parseWhen reads a time, or how long it lies back from now. Commit times are
// nanoseconds since 1970 in 63 bits: a time outside becomes the first or the last of
// them, which selects the same events.
func parseWhen(flag, s string, now time.Time) (time.Time, error) {
	if s == "" {
		return time.Time{}, nil
	}
	t, err := event.ParsePast(s, now)
	if err != nil {
		return t, flagError(flag, err)
	}
	return within(t, time.Unix(0, 1), time.Unix(0, math.MaxInt64)), nil
}

func within(t, lo, hi time.Time) time.Time {
	switch {
	case t.Before(lo):
		return lo
	case t.After(hi):
		return hi
	}
	return t
}

// parseAhead reads a time, or how long it lies ahead of now.
func parseAhead(flag, s string, now time.Time) (time.Time, error) {
	return parseAheadIn(flag, s, now, "")
}

// parseAheadIn is parseAhead for times that are in an IANA zone unless they name an offset.
func parseAheadIn(flag, s string, now time.Time, zone string) (time.Time, error) {
	if s == "" {
		return time.Time{}, nil
	}
	location, err := time.LoadLocation(zone)
	if err != nil {
		return time.Time{}, usagef("--%s %q: this machine does not know the time zone %q; give an offset, such as +01:00", flag, s, zone)
	}
	t, err := event.ParseAheadIn(s, now, location)
	if err != nil {
		return t, flagError(flag, err)
	}
	if t.Year() <= 1970 || t.Year() > 2261 {
		return t, usagef("--%s %q: is not within the years 1971 to 2261", flag, s)
	}
	return t, nil
}

// parseAge reads how old something may become, and 0 or off for no bound.
func parseAge(s string) (time.Duration, error) {
	if s == "off" {
		return 0, nil
	}
	d, err := event.ParseDuration(s)
	if err != nil || d < 0 || d > 0 && d < time.Second {
		return 0, usagef("--age %q: must be off or a duration of at least 1s, such as 30d, 36h or 90m", s)
	}
	return d, nil
}
