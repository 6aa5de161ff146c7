package runs

import (
	"slices"
	"strings"

	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

// kindCode is the kind of the row for an error that the workflow's own code has raised.
const kindCode = "code"

// mostTelling returns the index of the item at which the page opens: the cause of the run's failure or pause.
// Without a cause it is an item that fails, or else lasts, or else is last.
func (p *runPage) mostTelling() (index int) {
	if cause := p.failedItem(); cause >= 0 {
		return cause
	}
	t, best := p.Line, 0
	for i := range t.Items {
		rank := 1
		switch item := &t.Items[i]; {
		case item.Blocks:
			rank = 7
		case item.Kind == "pause" && item.End.IsZero() && p.Paused:
			rank = 6
		case item.Failed() && item.End.IsZero():
			rank = 5
		case item.End.IsZero() && item.Kind != "pause":
			rank = 4
		case item.Failed() && t.Over:
			rank = 3
		case item.Kind == "step":
			rank = 2
		}
		if rank >= best {
			index, best = i, rank
		}
	}
	return index
}

// failedItem returns the index of the item that has failed the run, or -1. The history does not name it. It is the
// last item whose error is in the run's error. Otherwise it is the last call if that has failed, since code may
// replace an error with its own. A compensation is never the cause.
func (p *runPage) failedItem() int {
	if p.Status != workflows.Failed || p.Err == nil {
		return -1
	}
	cause, isLast := -1, true
	for i, item := range slices.Backward(p.Line.Items) {
		if item.Undoes || item.Seq == 0 && item.Kind != kindCode {
			continue
		}
		if item.Failed() && item.Err != nil && strings.Contains(p.Err.Message, item.Err.Message) {
			return i
		}
		if item.Failed() && isLast && !explain.IsPanic(p.Err) {
			cause = i
		}
		isLast = false
	}
	return cause
}

// addCodeError adds a row for the run's error if no call has caused it. The row stands before the compensations.
func (p *runPage) addCodeError() {
	if p.Status != workflows.Failed || p.Err == nil || p.LineErr != nil || p.failedItem() >= 0 {
		return
	}
	t := p.Line
	at, place := t.End, len(t.Items)
	for i, item := range slices.Backward(t.Items) {
		if item.Undoes {
			at, place = item.Begin, i
		} else if item.Kind == "step" {
			break
		}
	}
	t.Items = slices.Insert(t.Items, place, explain.Item{Kind: kindCode, Name: p.Type, Begin: at, End: at, State: "failed", Err: p.Err})
}
