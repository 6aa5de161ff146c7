package workflows

import "github.com/edri-io/edri/internal/format/run"

// Unfinished counts the work of one kind and name that a run leaves undone. A run that ends with such work
// is listed for operators as an unresolved failure, whatever its status.
type Unfinished = run.Unfinished

// UnfinishedGroup is the unfinished work that needs the same treatment by a person.
type UnfinishedGroup = run.UnfinishedGroup

// GroupUnfinished sorts work into the groups "in doubt", "owed" and "unread", in that order. It leaves out empty groups.
// Work of an unknown kind is in doubt.
func GroupUnfinished(list []Unfinished) []UnfinishedGroup { return run.GroupUnfinished(list) }

// ForgottenFailures counts the failed runs of a workflow that retention has deleted before anyone resolved
// their failures.
type ForgottenFailures = run.ForgottenFailures
