package explain

import (
	"cmp"
	"slices"
	"time"

	"github.com/edri-io/edri/event"
)

// resolve ends a step by what a person gave it.
func (t *Timeline) resolve(d *told, at time.Time, e *event.Recorded) {
	by := cmp.Or(byActor(e), " by a person")
	if d.Reason != "" {
		by += ": " + d.Reason
	}
	i, ok := t.bySeq[d.Seq]
	if d.Seq == 0 {
		i = slices.IndexFunc(t.Items, func(i Item) bool { return i.Kind == "step" && i.Name == d.Name && (i.End.IsZero() || i.Blocks) })
		ok = i >= 0
	}
	if ok && !t.Items[i].End.IsZero() && !t.Items[i].Blocks {
		t.moment("step", d.Name, "given a result"+by+", after it had ended", at)
		return
	}
	if !ok { // nothing of it was recorded before
		i = len(t.Items)
		t.Items = append(t.Items, Item{Kind: "step", Name: d.Name, Seq: d.Seq, Begin: at})
		if d.Seq != 0 {
			t.bySeq[d.Seq] = i
		}
	}
	state := "completed" + by
	if d.Error != nil {
		state = failedState(d.Error, "") + ", given" + by
	}
	if d.Kept { // a retry has carried the step's own outcome over
		state = failedState(d.Error, "completed")
	}
	t.finish(i, at, state)
	t.Items[i].keep(d)
	t.Items[i].Blocks, t.Items[i].revision = false, e.Revision
}
