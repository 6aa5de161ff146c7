package engine

import (
	"encoding/binary"
	"slices"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/unfinished"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows"
)

// fieldUnfinished indexes the ended runs with unfinished work, unless they have failed or timed out.
const fieldUnfinished = ".unfinished"

// unfinishedWork is the row of a run with markUnfinished. Each advance replaces it, so that apply knows the
// work also if the run ends without a worker:
//
//	version | uvarint number of items | for each: texts kind, name, uvarint count
type unfinishedWork []workflows.Unfinished

// decodeUnfinished decodes an edri.v1.UnfinishedWork.
func decodeUnfinished(b []byte) (u workflows.Unfinished, _ error) {
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetString(&u.Kind)
		case 2:
			f.SetString(&u.Name)
		case 3:
			f.SetUint64(&u.Count)
		default:
			f.Unknown()
		}
	}
	return u, f.Err()
}

func checkUnfinished(list unfinishedWork) error {
	for i, u := range list {
		if i == unfinished.MaxItems || u.Count == 0 || u.Kind == unfinished.CauseCompensated {
			return invalid("unfinished: has over %d items, a count of 0, or the kind %s", unfinished.MaxItems, unfinished.CauseCompensated)
		}
		if err := event.CheckName("kind of unfinished work", u.Kind); err != nil {
			return err
		}
		if err := event.CheckName("name of unfinished work", u.Name); u.Name != "" && err != nil {
			return err
		}
	}
	return nil
}

// parseUnfinished takes the results of a Get.
func parseUnfinished(row []byte, err error) (list unfinishedWork, _ error) {
	if row == nil || err != nil {
		return nil, err
	}
	b := wire.ReadRow(row)
	b.Version(rowVersion)
	for range min(b.Uvarint(), uint64(len(row))) {
		list = append(list, workflows.Unfinished{Kind: string(b.Text()), Name: string(b.Text()), Count: b.Uvarint()})
	}
	return list, b.Done(errRow, "unfinished work")
}

// only returns the items of one kind.
func (list unfinishedWork) only(kind string) unfinishedWork {
	return slices.DeleteFunc(slices.Clone(list), func(u workflows.Unfinished) bool { return u.Kind != kind })
}

// summary describes the work without its counts.
func (list unfinishedWork) summary() string {
	texts := make([]string, len(list))
	for i, u := range list {
		u.Count = 1
		texts[i] = u.String()
	}
	return strings.Join(texts, "; ")
}

func unfinishedOf(tx *core.Tx, r *run) (unfinishedWork, error) {
	if !r.marked(markUnfinished) {
		return nil, nil
	}
	return parseUnfinished(tx.Get(numberKey(kindUnfinished, r.number)))
}

// putUnfinished sets the work of a run. That of an ended run may only shrink, because of its index.
func putUnfinished(tx *core.Tx, r *run, list unfinishedWork) {
	if len(list) == 0 {
		dropUnfinished(tx, r)
		return
	}
	row := binary.AppendUvarint([]byte{rowVersion}, uint64(len(list)))
	for _, u := range list {
		row = binary.AppendUvarint(wire.AppendText(wire.AppendText(row, u.Kind), u.Name), u.Count)
	}
	r.marks |= markUnfinished
	tx.Put(numberKey(kindUnfinished, r.number), row)
}

func dropUnfinished(tx *core.Tx, r *run) {
	if key := unfinishedIndex(r); key != nil {
		tx.Delete(key)
	}
	if r.marked(markUnfinished) {
		r.marks &^= markUnfinished
		tx.Delete(numberKey(kindUnfinished, r.number))
	}
}

// unfinishedIndex returns the run's key in the index of fieldUnfinished; nil: it has none.
func unfinishedIndex(r *run) []byte {
	if !r.leftUnfinished() || r.status.isFailure() {
		return nil
	}
	return indexKey(fieldUnfinished, true, r.number)
}

func (r *run) leftUnfinished() bool { return r.marked(markUnfinished) && r.status != statusRunning }

// takeUnfinished takes the report of an advance.
func takeUnfinished(tx *core.Tx, r *run, o *advanceOp) error {
	if o.block != nil && len(o.records) == 0 {
		return nil // it follows a refused advance, or half a replay
	}
	before, err := unfinishedOf(tx, r)
	if list := append(before.only(unfinished.CauseCompensated), o.unfinished...); err == nil && !slices.Equal(list, before) {
		putUnfinished(tx, r, list)
	}
	return err
}

// countUnreadFailure counts an entry that an ending run has not consumed, if it is the failure of a child.
func countUnreadFailure(tx *core.Tx, r *run, e *entry) error {
	if string(e.kind) != workflows.KindChildFailed || tx.Feature() < feature.KeepFailures {
		return nil
	}
	if s := workflows.Status(textIn(e.data, "status")); s != workflows.Failed && s != workflows.TimedOut {
		return nil
	}
	list, err := unfinishedOf(tx, r)
	if err != nil {
		return err
	}
	if last := len(list) - 1; last < 0 || list[last].Kind != unfinished.ChildFailureUnread || list[last].Name != "" {
		list = append(list, workflows.Unfinished{Kind: unfinished.ChildFailureUnread})
	}
	list[len(list)-1].Count++
	putUnfinished(tx, r, list)
	return nil
}

// passUnfinished moves the work to the run that takes over, which may be terminated before its first report.
// A reset may charge again, and its compensations would undo only the new charge. So r stays listed for its debts.
func passUnfinished(tx *core.Tx, r, next *run, retry bool) error {
	list, err := unfinishedOf(tx, r)
	hadEnded := next.first == next.number
	keepsDebts := hadEnded || next.events == 1 || len(list.only(unfinished.Compensating)) > 0
	var stays, moves unfinishedWork
	for _, u := range list {
		switch {
		case retry:
			moves = append(moves, u)
		case u.Kind == unfinished.CompensationFailed, u.Kind == unfinished.CallDropped, u.Kind == unfinished.CompensationOwed && keepsDebts:
			stays = append(stays, u)
		case u.Kind != unfinished.CauseCompensated || next.events > 1: // else all work gets new effect ids
			moves = append(moves, u)
		}
	}
	next.marks &^= markUnfinished | markOutlives | markExpected | markCompensated
	putUnfinished(tx, r, stays)
	putUnfinished(tx, next, moves)
	return err
}
