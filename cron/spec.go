package cron

import (
	"cmp"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// overlap is the policy for a schedule that fires while the run of an earlier fire has not
// ended.
type overlap int

// With the numbers of edri.v1.ScheduleSpec.Overlap.
const (
	overlapUnset overlap = iota
	overlapSkip
	overlapBufferOne
	overlapBufferAll
	overlapCancelOther
	overlapAllow
)

// catchUp says which fires are made up for that are late by more than grace.
type catchUp int

// With the numbers of edri.v1.ScheduleSpec.CatchUp.
const (
	catchUpUnset catchUp = iota
	catchUpNone
	catchUpLast
	catchUpAll
)

// Spec is an edri.v1.ScheduleSpec: a schedule's times and its action. Byte slices alias
// the message. Times are in nanoseconds since 1970.
type Spec struct {
	cron          string
	every, at     int64
	zone          string
	excludeDates  []string
	excludeCron   []string
	jitter        int64
	start, end    int64
	limit         uint64
	overlap       overlap
	explicitSkip  bool // the policy skip was chosen, and is not just the default
	catchUp       catchUp
	catchUpCap    int
	catchUpWindow int64
	description   string
	action        action // nil: none is given
}

const (
	// maxListed bounds each list of exclusions.
	maxListed = 100
	// Defaults, which are part of the entries' meaning.
	defaultCatchUpCap = 100
	defaultTimeout    = 30 * time.Second
)

// decodeSpec reads a spec and puts in the defaults.
func decodeSpec(b []byte) (Spec, error) {
	var s Spec
	var texts struct{ cron, zone, description, action []byte }
	var over, catch int
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&texts.cron)
		case 2:
			f.SetInt64(&s.every)
		case 3:
			f.SetInt64(&s.at)
		case 4:
			f.SetBytes(&texts.zone)
		case 5:
			addText(&f, "exclude_dates", &s.excludeDates)
		case 6:
			addText(&f, "exclude_cron", &s.excludeCron)
		case 7:
			f.SetInt64(&s.jitter)
		case 8:
			f.SetInt64(&s.start)
		case 9:
			f.SetInt64(&s.end)
		case 10:
			f.SetUint64(&s.limit)
		case 11:
			f.SetInt(&over)
		case 12:
			f.SetInt(&catch)
		case 13:
			f.SetInt(&s.catchUpCap)
		case 14:
			f.SetInt64(&s.catchUpWindow)
		case 15:
			f.SetBytes(&texts.description)
		case 16:
			f.SetBytes(&texts.action)
		default:
			f.Unknown()
		}
	}
	if f.Err() != nil {
		return s, f.Err()
	}
	s.cron, s.zone, s.description = string(texts.cron), string(texts.zone), string(texts.description)
	s.overlap, s.catchUp = overlap(over), catchUp(catch)
	s.explicitSkip = s.overlap == overlapSkip
	var err error
	s.action, err = decodeAction(texts.action)
	s.setDefaults()
	return s, err
}

func (s *Spec) setDefaults() {
	s.zone = cmp.Or(s.zone, "UTC")
	if _, lasts := s.action.(lasting); lasts && s.overlap == overlapUnset {
		s.overlap = overlapSkip
	}
	if s.catchUp == catchUpUnset {
		s.catchUp = catchUpLast
	}
	s.catchUpCap = cmp.Or(s.catchUpCap, defaultCatchUpCap)
}

// addText takes a repeated text.
func addText(f *wire.Fields, field string, dst *[]string) {
	if !f.WantBytes() {
		return
	}
	if len(*dst) == maxListed {
		f.Fail(event.TooLarge(field+" of a schedule", maxListed+1, maxListed))
		return
	}
	*dst = append(*dst, string(f.Bytes))
}
