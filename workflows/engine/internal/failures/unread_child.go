package failures

import (
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/unfinished"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// A child's failure is listed with its parent, if the parent never reads it.
//
// Below feature.UnfinishedStays, a run that replaces that parent inherits the item, and has rows.MarkRepeatsUnread. It keeps
// the item until it starts such a child again, or succeeds. All functions after CountUnreadFailure serve such runs.

// CountUnreadFailure makes sure that a person sees a child's failure that the parent never read. If the ending parent's
// unread input e is such a failure, it is added to the parent's list of unfinished work.
func CountUnreadFailure(tx *core.Tx, r *rows.Run, e *rows.Entry) error {
	if string(e.Kind) != run.KindChildFailed || tx.Feature() < feature.KeepFailures {
		return nil
	}
	if s := run.Status(jsonread.TextIn(e.Data, "status")); s != run.Failed && s != run.TimedOut {
		return nil
	}
	list, err := UnfinishedOf(tx, r)
	if err != nil {
		return err
	}
	if last := len(list) - 1; last < 0 || list[last].Kind != unfinished.ChildFailureUnread || list[last].Name != "" {
		list = append(list, run.Unfinished{Kind: unfinished.ChildFailureUnread})
	}
	list[len(list)-1].Count++
	PutUnfinished(tx, r, list)
	return nil
}

func isUnreadFailure(u run.Unfinished) bool { return u.Kind == unfinished.ChildFailureUnread }

func passesUnreadFailure(r *rows.Run) bool {
	return r.Marked(rows.MarkRules7|rows.MarkRepeatsUnread) && !r.Marked(rows.MarkDismissed)
}

// PassUnreadFailure moves the unread failures that an ended run r is listed with to the run that repeats r's work. It
// merges them into one item.
func PassUnreadFailure(tx *core.Tx, r, next *rows.Run) error {
	if !passesUnreadFailure(r) || tx.Feature() >= feature.UnfinishedStays {
		return nil
	}
	list, err := UnfinishedOf(tx, r)
	unread := list.Only(unfinished.ChildFailureUnread)
	if err != nil || len(unread) == 0 {
		return err
	}
	merged := unread[0]
	for _, u := range unread[1:] {
		merged.Name = ""
		merged.Count += u.Count
	}
	own, err := UnfinishedOf(tx, next)
	if err != nil {
		return err
	}
	r.Dirty = true
	r.Marks &^= rows.MarkRepeatsUnread
	next.Marks |= rows.MarkRepeatsUnread
	PutUnfinished(tx, r, slices.DeleteFunc(list, isUnreadFailure))
	PutUnfinished(tx, next, append(own, merged))
	return nil
}

// keepInherited returns r's inherited item from its stored list. It drops the item if the worker reports that failure
// too, as it does after a reset to a point after the failure.
func keepInherited(r *rows.Run, stored, reported rows.UnfinishedWork) rows.UnfinishedWork {
	i := slices.IndexFunc(stored, isUnreadFailure)
	if !r.Marked(rows.MarkRepeatsUnread) || i < 0 {
		return nil
	}
	if slices.ContainsFunc(reported, func(u run.Unfinished) bool { return isUnreadFailure(u) && covers(stored[i], u.Name) }) {
		r.Marks &^= rows.MarkRepeatsUnread
		return nil
	}
	return stored[i : i+1]
}

// covers reports whether an item may stand for a child of the given workflow.
func covers(u run.Unfinished, workflow string) bool { return u.Name == "" || u.Name == workflow }

// RepeatChild is called when r starts a child. That child takes the place of one inherited failure of its workflow.
func RepeatChild(tx *core.Tx, r, child *rows.Run) error {
	return changeInherited(tx, r, func(u *run.Unfinished) {
		if covers(*u, string(child.Type)) {
			u.Count--
		}
	})
}

// DropInherited is called when r succeeds, and so has no need for the children that it has not repeated.
func DropInherited(tx *core.Tx, r *rows.Run) error {
	return changeInherited(tx, r, func(u *run.Unfinished) { u.Count = 0 })
}

func changeInherited(tx *core.Tx, r *rows.Run, change func(*run.Unfinished)) error {
	if !r.Marked(rows.MarkRepeatsUnread) {
		return nil
	}
	list, err := UnfinishedOf(tx, r)
	i := slices.IndexFunc(list, isUnreadFailure)
	if err != nil || i < 0 {
		return err
	}
	change(&list[i])
	if list[i].Count == 0 {
		list = slices.Delete(list, i, i+1)
		r.Marks &^= rows.MarkRepeatsUnread
		r.Dirty = true
	}
	PutUnfinished(tx, r, list)
	return nil
}
