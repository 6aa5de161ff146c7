package reading

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
)

const (
	// tailGrowth is the factor by which a tail's counts grow before it warns again.
	tailGrowth = 10
	// tailSample is how many events a tail that began with none must see before it warns of a path.
	tailSample = 100
)

// CheckTail refuses a new tail whose where misreads the newest events. Nothing checks a tail that continues.
func (s *Scan) CheckTail() error {
	if !s.Tail || s.Search == nil || s.resumed {
		return nil
	}
	v := s.node.View()
	defer v.Close()
	rights := s.Reader.EventRights()
	return backend.CheckWhere(v, s.Query, s.Search.Where, func(r *log.Record, _ *event.Header) bool { return !rights.Hides(r) })
}

// refuseMisspelling judges the paths of a read that has seen all its events.
func (s *Scan) refuseMisspelling() error {
	if !s.Search.Refuses || !s.Search.findings.LacksPaths() {
		return nil
	}
	v := s.node.View()
	defer v.Close()
	return s.Search.Where.Refusal(&s.Search.findings, true, ExamplesFor(s.Reader, v))
}

// warnOfFindings prepares the warnings of a search that has ended or caught up. A read that its limit has
// ended does not warn of paths, since the next page may have them.
func (s *Scan) warnOfFindings() {
	findings := &s.Search.findings
	withPaths, growth := s.hi < s.Lo, uint64(1)
	if !s.Over() {
		withPaths = !s.Search.caughtUp || findings.Events() >= tailSample
		growth = tailGrowth
		s.Search.caughtUp = true
	}
	if findings.Tell(withPaths, growth) {
		v := s.node.View()
		defer v.Close()
		s.Search.warnings = s.Search.Where.Warnings(findings, withPaths, ExamplesFor(s.Reader, v))
	}
}

// ExamplesFor checks the caller's rights for each position, which may come from another caller's cursor
// or subscription.
func ExamplesFor(c auth.Caller, v *core.View) filter.Examples {
	return func(p event.Position) ([]byte, string, int64) {
		r, err := v.Journal().Get(p)
		if err != nil || c.EventRights().Hides(&r) {
			return nil, "", 0
		}
		return r.Event, r.Stream, r.Stamp
	}
}

// HasWhereWarnings reports whether TakeWhereWarnings would return any.
func (s *Scan) HasWhereWarnings() bool { return s.Search != nil && s.Search.warnings != nil }

// TakeWhereWarnings returns each list of warnings once.
func (s *Scan) TakeWhereWarnings() (warnings []string) {
	if s.Search != nil {
		warnings = s.Search.warnings
		s.Search.warnings = nil
	}
	return warnings
}
