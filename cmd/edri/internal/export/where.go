package export

import (
	"time"

	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/internal/base/warnings"
)

// search is the where of a run.
type search struct {
	where    *filter.Where
	cursor   string   // takes the node's findings from one read to the next
	warnings []string // until the next flush
	warned   bool
}

// parseWhere checks the where. A relative time selects other events in each run. In the data it is only
// a warning, since "1d" may be a plain string there.
func (r *run) parseWhere() (err error) {
	r.search.where, err = filter.ParseWhere(r.Query.Where, time.Time{})
	if r.search.where.IsRelative() {
		r.reporter.Warn(warnings.DoubtfulWhere, `where: an age such as "1d" is another time in each run of an export; write a time such as "2026-12-18 10:00"`)
	}
	return err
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
		r.reporter.Warn(warnings.DoubtfulWhere, warning)
		r.search.warned = true
	}
	r.search.warnings = nil
}
