package explain

import (
	"cmp"
	"fmt"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/gist"
	"github.com/edri-io/edri/internal/base/plural"
)

// FilterHelp explains the filters of runs.
const FilterHelp = `A filter compares fields with values, as in: type = "fulfil" and status = "failed"
  operators  =, !=, <, <=, >, >=, in (...), prefix, contains; and, or, not, parentheses
  fields     status, type, id, started, ended, version, paused, error (the error's type),
             failing, last_error, unresolved, failure_group, waits_in, and declared attributes
  values     strings and times need double quotes; a time is RFC 3339 or a date
  status     running, paused, completed, failed, canceled, terminated, timed_out or
             continued; running includes paused
  paused     true or false
  failing    true if a step is being retried, or a failure has paused the run
  waits_in   a queue in which the run or one of its steps waits
  last_error the error message of a failing run, or of a run that ended with an error
  unresolved true if 'edri workflow failures' counts the run, in its failure_group`

// RunError returns the error with which a run ended, the last error of its failing step, or the
// reason of its pause. It is empty if there is none.
func RunError(r client.Run) string {
	switch f := r.Failing; {
	case r.Err != nil:
		return gist.Error(r.Err.Error())
	case r.Fault != "":
		return gist.Error(r.Fault)
	case f != nil:
		return fmt.Sprintf("step %s failed %s: %s", f.Name, plural.Count(f.Attempts, "time"), gist.Error(f.Error))
	case r.Paused:
		return r.Note
	}
	return ""
}

// SubscriptionError returns the error of a subscription's target, or else the last error of a pending
// event or a dead letter. It is empty if there is none.
func SubscriptionError(s client.SubscriptionInfo) string {
	if s.TargetError != "" || s.LastFailed == 0 {
		return s.TargetError
	}
	return fmt.Sprintf("position %d failed: %s", s.LastFailed, cmp.Or(s.LastFailure.Reason, "no reason was given"))
}
