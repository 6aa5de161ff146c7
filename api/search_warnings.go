package api

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
)

// whereWarningHeader has the warnings about a where. They travel apart from the warning of missing.go,
// because programs take that warning for a gap.
const whereWarningHeader = "Edri-Where-Warning"

const (
	// tailGrowth is the factor by which a tail's counts grow before it warns again.
	tailGrowth = 10
	// tailSample is how many events a tail that began with none must see before it warns of a path.
	tailSample = 100
)

// warnOfFindings prepares the warnings of a search that has ended or caught up. A read that its limit has
// ended does not warn of paths, since the next page may have them.
func (s *scan) warnOfFindings() {
	findings := &s.search.findings
	withPaths, growth := s.hi < s.lo, uint64(1)
	if !s.over() {
		withPaths = !s.search.caughtUp || findings.Events() >= tailSample
		growth = tailGrowth
		s.search.caughtUp = true
	}
	if findings.Tell(withPaths, growth) {
		v := s.node.View()
		defer v.Close()
		s.search.warnings = s.search.where.Warnings(findings, withPaths, examplesFor(s.reader, v))
	}
}

// examplesFor checks the caller's rights for each position, which may come from another caller's cursor
// or subscription.
func examplesFor(c caller, v *core.View) filter.Examples {
	return func(p event.Position) ([]byte, string, int64) {
		r, err := v.Journal().Get(p)
		if err != nil || c.eventRights().hides(&r) {
			return nil, "", 0
		}
		return r.Event, r.Stream, r.Stamp
	}
}

func (s *scan) hasWhereWarnings() bool { return s.search != nil && s.search.warnings != nil }

// takeWhereWarnings returns each list of warnings once.
func (s *scan) takeWhereWarnings() (warnings []string) {
	if s.search != nil {
		warnings = s.search.warnings
		s.search.warnings = nil
	}
	return warnings
}

// appendWhereWarnings appends a member to the JSON object of a cursor, if there are warnings.
func appendWhereWarnings(dst []byte, warnings []string) []byte {
	if len(warnings) == 0 {
		return dst
	}
	before := `,"where_warnings":[`
	for _, warning := range warnings {
		dst = event.AppendQuoted(append(dst, before...), warning)
		before = ","
	}
	return append(dst, ']')
}
