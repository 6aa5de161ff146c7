package core

import (
	"bytes"
	"iter"
	"slices"

	"github.com/edri-io/edri/core/internal/lost"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/store"
)

// A subscription or link keeps its losses until somebody dismisses them. Package lost has the format of their rows.

// RecordLoss stores a loss of the named subscription or link, and gives it its Number and Stamp. It does nothing if the
// loss has no positions, or below feature.RecordedLosses. Only retention and its rules can raise an alarm.
func (t *Tx) RecordLoss(name string, l RecordedLoss) error {
	if t.Feature() < feature.RecordedLosses || len(l.Positions) == 0 {
		return nil
	}
	key := lost.Key(lost.Quiet, name)
	if l.Alarm && (l.By == ByRetention || l.By == ByRule) {
		key = lost.Key(lost.Alarming, name)
	}
	l.Number, l.Stamp = t.Incarnation(), t.Stamp()
	return t.changeLosses(key, func(list []RecordedLoss) []RecordedLoss { return lost.WithLoss(list, l, t.Incarnation) })
}

// RetractLoss takes an event out of the recorded losses, because its reader has handled it after all. A loss whose
// positions are not exact stays as it is, because it may never have counted the event.
func (t *Tx) RetractLoss(name string, p event.Position) error {
	return t.changeBothLists(name, func(list []RecordedLoss) []RecordedLoss { return lost.Retract(list, p) })
}

// dismissLosses deletes the recorded losses with the given numbers, or all losses of the name if there are no numbers.
// It returns how many it has deleted.
func (t *Tx) dismissLosses(name string, numbers []uint64) (count int, err error) {
	err = t.changeBothLists(name, func(list []RecordedLoss) []RecordedLoss {
		kept := slices.DeleteFunc(list, func(l RecordedLoss) bool { return len(numbers) == 0 || slices.Contains(numbers, l.Number) })
		count += len(list) - len(kept)
		return kept
	})
	return count, err
}

// OrphanLosses must be called when a subscription or link is deleted. Its losses stay, up to lost.MaxOrphaned.
func (t *Tx) OrphanLosses(name string) error {
	for _, list := range lost.Lists {
		row, err := t.Get(lost.Key(list, name))
		if err != nil {
			return err
		}
		if row == nil {
			continue
		}
		names, err := countKeys(t.Scan([]byte{list}, []byte{list + 1}, false), lost.MaxOrphaned+1)
		if err != nil {
			return err
		}
		if names > lost.MaxOrphaned {
			t.Delete(lost.Key(list, name))
		}
	}
	return nil
}

func (t *Tx) changeBothLists(name string, change func([]RecordedLoss) []RecordedLoss) error {
	for _, list := range lost.Lists {
		if err := t.changeLosses(lost.Key(list, name), change); err != nil {
			return err
		}
	}
	return nil
}

func (t *Tx) changeLosses(key []byte, change func([]RecordedLoss) []RecordedLoss) error {
	row, err := t.Get(key)
	if err != nil {
		return err
	}
	list, err := lost.ParseList(key, row)
	if err != nil {
		return err
	}
	if list = change(list); len(list) == 0 {
		if row != nil {
			t.Delete(key)
		}
	} else if changed := lost.AppendList(nil, list); !bytes.Equal(changed, row) { // Most acknowledgements retract nothing.
		t.Put(key, changed)
	}
	return nil
}

// DismissLossesOp returns the operation that dismisses recorded losses. The kind is "subscription" or "link", and the
// object is what the state machine has in RecordsLosses.
func DismissLossesOp(number uint32, kind string, object Object) Row {
	check := func(o lost.Dismiss) error { return event.CheckName(kind, o.Name) }
	apply := func(tx *Tx, o lost.Dismiss) ([]byte, error) {
		count, err := tx.dismissLosses(o.Name, o.Numbers)
		if err == nil && count > 0 {
			err = tx.AuditAct(Act{Done: "losses_dismissed", Kind: kind, Name: o.Name})
		}
		return wire.AppendMessage(nil, 9, wire.AppendUint(nil, 1, uint64(count))), err // OpResult.dismissed
	}
	return Op(number, "dismiss_"+kind+"_losses", lost.DecodeDismiss, check, apply).Spares().
		Needs(func(o lost.Dismiss) []Right { return []Right{{Verb: Control, Object: object, Name: o.Name}} })
}

// LossList has recorded losses of one subscription or link, oldest first. Either all of them raise an alarm, or none.
type LossList struct {
	Object Object // Subscriptions or Links
	Name   string
	Losses []RecordedLoss
	// Place is the list's place in the order of View.RecordedLosses.
	Place []byte
}

// LossQuery selects recorded losses. The zero value selects all.
type LossQuery struct {
	Object     Object // Subscriptions or Links; empty for both
	Name       string // of one subscription or link; empty for all
	OnlyAlarms bool   // leaves out the losses that raise no alarm
	After      []byte // the Place of the last list that the caller has
}

// RecordedLosses yields the losses that nobody has dismissed. The lists that raise an alarm come first. The sequence
// stops after the first error.
func (v *View) RecordedLosses(q LossQuery) iter.Seq2[LossList, error] {
	return func(yield func(LossList, error) bool) {
		if v.mux == nil {
			return
		}
		for _, list := range lost.Lists {
			for i, machine := range v.mux.machines {
				selected := machine.RecordsLosses != "" && (q.Object == "" || q.Object == machine.RecordsLosses)
				if selected && (list == lost.Alarming || !q.OnlyAlarms) && !v.yieldLosses(q, list, i, yield) {
					return
				}
			}
		}
	}
}

// yieldLosses yields one kind of lists of the state machine with the given index. It reports whether to go on.
func (v *View) yieldLosses(q LossQuery, list byte, index int, yield func(LossList, error) bool) bool {
	machine, part := &v.mux.machines[index], []byte{list, byte(index)}
	lo, hi := lost.Key(list, q.Name), []byte{list + 1}
	if q.Name != "" {
		hi = append(lost.Key(list, q.Name), 0)
	}
	if name, inPart := bytes.CutPrefix(q.After, part); inPart && string(name) >= q.Name {
		lo = append(lost.Key(list, string(name)), 0)
	} else if !inPart && bytes.Compare(q.After, part) > 0 {
		return true
	}
	it := v.Scan(machine.Name, lo, hi, false)
	defer it.Close()
	for it.Next() {
		name := string(it.Key()[1:])
		losses, err := lost.ParseList(it.Key(), it.Value())
		l := LossList{Object: machine.RecordsLosses, Name: name, Losses: losses, Place: append(bytes.Clone(part), name...)}
		if !yield(l, err) || err != nil {
			return false
		}
	}
	if err := it.Err(); err != nil {
		yield(LossList{}, err)
		return false
	}
	return true
}

// countKeys counts the keys of an iterator up to a limit, and closes it.
func countKeys(it *store.Iterator, most int) (n int, _ error) {
	defer it.Close()
	for n < most && it.Next() {
		n++
	}
	return n, it.Err()
}
