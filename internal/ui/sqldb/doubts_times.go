package sqldb

import (
	"strings"
	"time"

	"github.com/edri-io/edri/internal/ui/sqldb/flow"
)

const (
	julianDayOfYear0 = 1721059
	// minUnixMilliseconds is in the year 1973. As seconds, it would be after the year 5000.
	minUnixMilliseconds = 1e11
)

// warnOfJulianDays warns of a year or a duration that a date function gets without a modifier.
func (s *statement) warnOfJulianDays(call *flow.Origin) {
	args := call.Args
	if call.Name == "strftime" && len(args) > 0 {
		args = args[1:]
	}
	if len(args) != 1 {
		return
	}
	for _, e := range s.examplesOf(args[0]) {
		if !e.from.invented && 1 < e.number() && e.number() < julianDayOfYear0 {
			s.warn("%s reads %v as days since 4714 BC; write a date as '2026-03-01', or add 'unixepoch' for seconds", call.Name, e)
		}
	}
}

func (s *statement) warnOfMilliseconds(seconds, other example) {
	if seconds.from.name == "unixepoch" && other.number() > minUnixMilliseconds {
		s.warn("unixepoch gives seconds, and is compared with %v; divide milliseconds by 1000.0", other)
	}
}

// warnOfTimePatterns warns of a pattern that has a T after its date while the times have a space, or the reverse.
func (s *statement) warnOfTimePatterns(call *flow.Origin) {
	const day = len(time.DateOnly)
	for _, pattern := range s.examplesOf(call.Args[0]) {
		text := pattern.text()
		if len(text) <= day || !formOf(text[:day]).isDate() || strings.IndexByte(" T", text[day]) < 0 {
			continue
		}
		for _, e := range s.examplesOf(call.Args[1]) {
			if e.kind == timeKind && e.separator != text[day] {
				s.warn("the pattern %v cannot match times of the form %v; compare date(...), or use >= and <", pattern, e)
			}
		}
	}
}
