package failures

import (
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/internal/unfinished"
)

// A child's failure is listed with its parent, if the parent never reads it. A repair can replace that parent by a run
// whose history lacks the failure, so no worker reports it again. The new run then has rows.MarkRepeatsUnread, and is
// listed with the failure unless it succeeds.

// CountUnreadFailure makes sure that a person sees a child's failure that the parent never read. If the ending parent's
// unread input e is such a failure, it is added to the parent's list of unfinished work.
func CountUnreadFailure(tx *core.Tx, r *rows.Run, e *rows.Entry) error {
	if string(e.Kind) != workflows.KindChildFailed || tx.Feature() < feature.KeepFailures {
		return nil
	}
	if s := workflows.Status(jsonread.TextIn(e.Data, "status")); s != workflows.Failed && s != workflows.TimedOut {
		return nil
	}
	list, err := UnfinishedOf(tx, r)
	if err != nil {
		return err
	}
	if last := len(list) - 1; last < 0 || list[last].Kind != unfinished.ChildFailureUnread || list[last].Name != "" {
		list = append(list, workflows.Unfinished{Kind: unfinished.ChildFailureUnread})
	}
	list[len(list)-1].Count++
	PutUnfinished(tx, r, list)
	return nil
}

func isUnreadFailure(u workflows.Unfinished) bool { return u.Kind == unfinished.ChildFailureUnread }

// passesUnreadFailure reports whether the run that repeats r must answer for a child's failure in r's unfinished work.
func passesUnreadFailure(r *rows.Run, list rows.UnfinishedWork) bool {
	return r.Marked(rows.MarkRules7) && slices.ContainsFunc(list, isUnreadFailure)
}

// PassUnreadFailure moves the unread failures of an ended child r to the child that replaces it after a repair of their
// parent.
func PassUnreadFailure(tx *core.Tx, r, next *rows.Run) error {
	list, err := UnfinishedOf(tx, r)
	if err != nil || !passesUnreadFailure(r, list) {
		return err
	}
	next.Marks |= rows.MarkRepeatsUnread
	r.Dirty = true
	PutUnfinished(tx, r, slices.DeleteFunc(list, isUnreadFailure))
	return nil
}

// RestoreUnreadFailure lists the unread failure of an earlier run with r, unless r is about to end with a success.
func RestoreUnreadFailure(tx *core.Tx, r *rows.Run, end rows.Status) error {
	if !r.Marked(rows.MarkRepeatsUnread) {
		return nil
	}
	if end == rows.StatusCompleted || end == rows.StatusContinued {
		r.Marks &^= rows.MarkRepeatsUnread // A reset of r would copy the mark.
		return nil
	}
	list, err := UnfinishedOf(tx, r)
	if err == nil && !slices.ContainsFunc(list, isUnreadFailure) {
		PutUnfinished(tx, r, append(list, workflows.Unfinished{Kind: unfinished.ChildFailureUnread, Count: 1}))
	}
	return err
}
