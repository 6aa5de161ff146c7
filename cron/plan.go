package cron

import (
	"crypto/sha256"
	"encoding/binary"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/zones"
)

// maxCandidates is how many times in a row may be excluded, which takes 20 ms. Days are
// passed over as a whole where one expression excludes them, so that it is 50 years.
const maxCandidates = 20_000

// plan is a spec made ready to tell times.
type plan struct {
	spec     *Spec
	x        *expression // nil: every or at
	zone     *time.Location
	anchor   time.Time // of every
	excluded []exclusion
}

// newPlan compiles a spec of a schedule that was made at a time. Its errors are
// *event.Error that name the field.
func newPlan(s *Spec, created time.Time) (*plan, error) {
	zone, err := zones.Load(s.zone)
	if err != nil {
		return nil, event.Errorf(event.CodeInvalid, "zone %q: %v", s.zone, err)
	}
	p := &plan{spec: s, zone: zone, anchor: created}
	if s.start != 0 {
		p.anchor = time.Unix(0, s.start)
	}
	if s.cron != "" {
		if p.x, err = parseExpression("cron", s.cron); err != nil {
			return nil, err
		}
	}
	for _, text := range s.excludeDates {
		x, err := parseDates(text, zone)
		if err != nil {
			return nil, err
		}
		p.excluded = append(p.excluded, x)
	}
	for _, text := range s.excludeCron {
		x, err := newMatching(text, zone, p.x)
		if err != nil {
			return nil, err
		}
		p.excluded = append(p.excluded, x)
	}
	return p, nil
}

// next returns the first time after another at which the schedule fires, false if there
// is none.
func (p *plan) next(after time.Time) (time.Time, bool) {
	if start := time.Unix(0, p.spec.start); p.spec.start != 0 && after.Before(start) {
		after = start.Add(-time.Nanosecond)
	}
	last := maxTime
	if p.spec.end != 0 {
		last = p.spec.end
	}
	for range maxCandidates {
		t := p.candidate(after)
		if t.IsZero() || t.After(time.Unix(0, last)) {
			return time.Time{}, false
		}
		free := t
		for _, x := range p.excluded {
			free = later(free, x.until(t))
		}
		if free.Equal(t) {
			return t.UTC(), true
		}
		after = later(t, free.Add(-time.Nanosecond))
	}
	return time.Time{}, false
}

// candidate returns the first time after another, exclusions aside; zero for none.
func (p *plan) candidate(after time.Time) time.Time {
	switch s := p.spec; {
	case p.x != nil:
		return p.x.nextIn(after, p.zone)
	case s.every != 0:
		since := int64(after.Sub(p.anchor))
		n := since/s.every + 1
		switch {
		case since < 0 && s.start != 0:
			return p.anchor
		case since < 0 && since%s.every != 0:
			n-- // a backfill may go back beyond the moment at which the schedule was made
		}
		if n > (maxTime-p.anchor.UnixNano())/s.every {
			return time.Time{}
		}
		return p.anchor.Add(time.Duration(n * s.every))
	case after.UnixNano() < s.at:
		return time.Unix(0, s.at)
	}
	return time.Time{}
}

// due returns when the schedule fires for a time: with the jitter, which follows from
// the schedule and the time alone.
func (p *plan) due(incarnation uint64, nominal int64) int64 {
	if p.spec.jitter == 0 {
		return nominal
	}
	b := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, incarnation), uint64(nominal))
	sum := sha256.Sum256(b)
	return nominal + int64(binary.BigEndian.Uint64(sum[:])%uint64(p.spec.jitter+1))
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
