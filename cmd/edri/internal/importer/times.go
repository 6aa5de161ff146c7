package importer

import (
	"slices"

	"github.com/edri-io/edri/internal/base/warnings"
)

// addedTimes is about the times that an import gives to exported events without one. An event's time is
// a part of the effect ids of its deliveries.
type addedTimes struct {
	off      bool
	reporter warnings.Reporter
}

// warnOnce warns before the first such event is sent.
func (t *addedTimes) warnOnce(b *batch) {
	if !slices.ContainsFunc(b.lines, func(l line) bool { return l.timed }) {
		return
	}
	t.reporter.Once().Warn(warnings.ImportAddsTimes, "exported events without a time get the time of their first commit, which changes their effect ids. "+
		"After a restore, their handlers may charge again. --keep-times leaves the events as they are")
}
