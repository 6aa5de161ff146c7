package failures

import (
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// Retention also deletes failed runs that nobody has dealt with, because a stored run keeps the journal from shrinking.
// One row for each workflow counts these "forgotten failures". The row has no run ids or error messages, so an erasure
// can ignore it.

// ParseForgotten decodes a workflow's count of forgotten failures. Forgotten failures are failed runs that retention
// has deleted before anybody dealt with them. The arguments are the results of reading the row with Get.
func ParseForgotten(row []byte, err error) (runs, stamp uint64, _ error) {
	if row == nil || err != nil {
		return 0, 0, err
	}
	return rows.ParsePair(row, "count of forgotten failures")
}

// DismissForgotten lowers the count of failed runs that retention deleted before anybody dealt with them. It executes
// the operation dismiss_forgotten_failures.
//
// It refuses to subtract more than the current count. In that case another person has already dismissed these failures,
// and the remaining failures are new.
func DismissForgotten(tx *core.Tx, o runop.DismissForgotten) ([]byte, error) {
	key := rows.NameKey(rows.KindForgotten, o.Type)
	runs, stamp, err := ParseForgotten(tx.Get(key))
	switch {
	case err != nil:
	case runs < o.Runs:
		err = event.Errorf(event.CodeCheckFailed, "the count of forgotten failures of workflow %s is %d, and not %d: look at it again", o.Type, runs, o.Runs)
	case runs == o.Runs:
		tx.Delete(key)
	default:
		tx.Put(key, rows.Pair(runs-o.Runs, stamp))
	}
	return nil, err
}

// ListForgotten returns, for each workflow, how many failed runs retention has deleted before anybody dealt with them.
// The callback selects the workflows to include.
func ListForgotten(v *core.View, shows func(workflow string) bool) (list []run.ForgottenFailures, _ error) {
	it := v.Scan(rows.Table, []byte{rows.KindForgotten}, []byte{rows.KindForgotten + 1}, false)
	defer it.Close()
	for it.Next() {
		runs, stamp, err := ParseForgotten(it.Value(), nil)
		if err != nil {
			return nil, err
		}
		if workflow := string(it.Key()[1:]); shows(workflow) {
			list = append(list, run.ForgottenFailures{Workflow: workflow, Runs: runs, Last: time.Unix(0, int64(stamp))})
		}
	}
	return list, it.Err()
}
