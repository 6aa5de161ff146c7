package export

import (
	"context"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/internal/format/readrights"
)

// search is the where of a run.
type search struct {
	where    *filter.Where
	cursor   string   // takes the node's findings from one read to the next
	warnings []string // until the next flush
	warned   bool
}

// checkWhere refuses the where of a new export if it misreads a stored event. A later event never stops an export.
func (r *run) checkWhere(ctx context.Context) error {
	if r.search.where == nil || r.state.Begun {
		return nil
	}
	if r.search.where.IsRelative() && !r.search.where.Overrules() { // "1d" may also be a plain string in the data
		return event.Errorf(event.CodeInvalid, `where: an age such as "1d" is another time in each run of an export; `+
			`write a time such as "2026-12-18 10:00", or put the condition into unchecked(...)`)
	}
	q := r.Query
	q.Consistency = client.Linearizable
	reader := r.client.OpenRead(readrights.WithNone(ctx), q)
	defer reader.Close()
	reader.OnWarning(func(string) {})
	reader.OnWhereWarnings(func([]string) {})
	for reader.Next() {
	}
	if event.CodeOf(reader.Err()) == event.CodeCompacted {
		return nil // the export itself handles gaps
	}
	return reader.Err()
}

// newVersion returns the version of a new export's checkpoint.
func (r *run) newVersion() int {
	if r.search.where.Converts() {
		return convertingVersion
	}
	return checkpointVersion
}

// noteWhereWarnings shows the first warnings at once. Later counts wait, since a follower reads several times a second.
func (r *run) noteWhereWarnings(found []string) {
	r.search.warnings = found
	if !r.search.warned {
		r.warnOfWhere()
	}
}

func (r *run) warnOfWhere() {
	for _, warning := range r.search.warnings {
		r.reporter.Warn(warnings.UnmatchedField, warning)
		r.search.warned = true
	}
	r.search.warnings = nil
}
