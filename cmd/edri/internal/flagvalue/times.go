package flagvalue

import (
	"errors"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/zones"
	"github.com/edri-io/edri/server/explain"
)

// maxMonths is the largest number of minutes that CheckAge takes for a possible number of months.
const maxMonths = 36

// durationFlag is a duration as event.ParseDuration reads it.
type durationFlag time.Duration

var _ pflag.Value = (*durationFlag)(nil)

// DurationVar adds a duration flag that also accepts days and weeks.
func DurationVar(flags *pflag.FlagSet, d *time.Duration, name string, standard time.Duration, usage string) {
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

// ParseWhen reads a time, or how long it lies back from now. Commit times are
// nanoseconds since 1970 in 63 bits: a time outside becomes the first or the last of
// them, which selects the same events.
func ParseWhen(flag, s string, now time.Time) (time.Time, error) {
	return ParseWhenIn(flag, s, now, "")
}

// ParseWhenIn is ParseWhen for times that are in an IANA zone unless they name an offset.
func ParseWhenIn(flag, s string, now time.Time, zone string) (time.Time, error) {
	if s == "" {
		return time.Time{}, nil
	}
	location, err := loadZone(flag, s, zone)
	if err != nil {
		return time.Time{}, err
	}
	t, err := event.ParsePastIn(s, now, location)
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

// ParseAhead reads a time, or how long it lies ahead of now.
func ParseAhead(flag, s string, now time.Time) (time.Time, error) {
	return ParseAheadIn(flag, s, now, "")
}

// ParseAheadIn is ParseAhead for times that are in an IANA zone unless they name an offset.
func ParseAheadIn(flag, s string, now time.Time, zone string) (time.Time, error) {
	if s == "" {
		return time.Time{}, nil
	}
	location, err := loadZone(flag, s, zone)
	if err != nil {
		return time.Time{}, err
	}
	t, err := event.ParseAheadIn(s, now, location)
	if err != nil {
		return t, flagError(flag, err)
	}
	if t.Year() <= 1970 || t.Year() > 2261 {
		return t, cli.Usagef("--%s %q: is not within the years 1971 to 2261", flag, s)
	}
	return t, nil
}

func loadZone(flag, s, zone string) (*time.Location, error) {
	location, err := zones.Load(zone)
	if err != nil {
		return nil, cli.Usagef("--%s %q: this machine does not know the time zone %q; give an offset, such as +01:00", flag, s, zone)
	}
	return location, nil
}

// CheckUpperBound refuses a date without a time as the inclusive end of a range.
func CheckUpperBound(flag, s string) error {
	if err := event.CheckUpperBound(s); err != nil {
		return flagError(flag, err)
	}
	return nil
}

// CheckAge refuses an age such as 6m, after which data is deleted. People also write that for six months.
func CheckAge(flag, s string) error {
	number, hasUnit := strings.CutSuffix(s, "m")
	if n, err := strconv.Atoi(number); hasUnit && err == nil && 0 < n && n <= maxMonths {
		return cli.Usagef("--%s %s can mean two things; write %[2]s0s for minutes, or %dd for months", flag, s, 31*n)
	}
	return nil
}
