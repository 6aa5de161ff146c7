package core

import (
	"bytes"
	"iter"

	"github.com/edri-io/edri/store"
)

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
		if v.core.mux == nil {
			return
		}
		for _, list := range lossLists {
			for i, machine := range v.core.mux.machines {
				selected := machine.RecordsLosses != "" && (q.Object == "" || q.Object == machine.RecordsLosses)
				if selected && (list == alarmingLosses || !q.OnlyAlarms) && !v.yieldLosses(q, list, i, yield) {
					return
				}
			}
		}
	}
}

// yieldLosses yields one kind of lists of the state machine with the given index. It reports whether to go on.
func (v *View) yieldLosses(q LossQuery, list byte, index int, yield func(LossList, error) bool) bool {
	machine, part := &v.core.mux.machines[index], []byte{list, byte(index)}
	lo, hi := lossesKey(list, q.Name), []byte{list + 1}
	if q.Name != "" {
		hi = append(lossesKey(list, q.Name), 0)
	}
	if name, inPart := bytes.CutPrefix(q.After, part); inPart && string(name) >= q.Name {
		lo = append(lossesKey(list, string(name)), 0)
	} else if !inPart && bytes.Compare(q.After, part) > 0 {
		return true
	}
	it := v.Scan(machine.Name, lo, hi, false)
	defer it.Close()
	for it.Next() {
		name := string(it.Key()[1:])
		losses, err := parseLosses(it.Key(), it.Value())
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
