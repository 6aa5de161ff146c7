package rows

import (
	"bytes"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
)

// ViewRun reads a run from a view. It returns not_found if the run does not exist.
func ViewRun(v *core.View, number uint64) (*Run, error) {
	row, err := v.Get(Table, NumberKey(KindRun, number))
	if err != nil {
		return nil, err
	}
	if row == nil {
		return nil, event.Errorf(event.CodeNotFound, "there is no run %d", number)
	}
	return ParseRun(number, bytes.Clone(row))
}

// FindRun returns the run that t names. If t has no number, this is the latest run with the id.
func FindRun(v *core.View, t Target) (*Run, error) {
	if t.Follow {
		return LastSuccessor(t, func(t Target) (*Run, error) { return FindRun(v, t) })
	}
	number := t.Number
	if number == 0 {
		row, err := v.Get(Table, NameKey(KindID, t.ID))
		if err != nil {
			return nil, err
		}
		if len(row) != 8 {
			return nil, NoRun(t)
		}
		number = LastNumber(row)
	}
	r, err := ViewRun(v, number)
	if event.CodeOf(err) == event.CodeNotFound || err == nil && string(r.ID) != string(t.ID) {
		return nil, NoRun(t)
	}
	return r, err
}

// IfKnown wraps a lookup of a run, and turns a not_found error into a nil run.
func IfKnown(r *Run, err error) (*Run, error) {
	if event.CodeOf(err) == event.CodeNotFound {
		return nil, nil
	}
	return r, err
}

// OutcomeOf reads a run's outcome from a view. It returns the zero value if the run has none.
func OutcomeOf(v *core.View, number uint64) (Outcome, error) {
	row, err := v.Get(Table, NumberKey(KindOutcome, number))
	if err != nil {
		return Outcome{}, err
	}
	return ParseOutcome(bytes.Clone(row))
}

// maxEntries and maxEntriesBytes roughly limit how many of a run's pending inputs a node sends to a worker at once. The
// remaining inputs follow as the worker consumes the first batch.
const (
	maxEntries      = 2000
	maxEntriesBytes = 4 << 20
)

// EntriesOf returns one batch of a run's pending inputs, such as signals, starting at the given input number.
func EntriesOf(v *core.View, number, from uint64) ([]run.Entry, error) {
	held, _ := HeldKeys(number)
	return entriesIn(v, PairKey(KindEntry, number, from), held)
}

// HeldEntriesOf returns the first batch of a run's held inputs. Their numbers are above those of all other inputs.
func HeldEntriesOf(v *core.View, number uint64) ([]run.Entry, error) {
	lo, hi := HeldKeys(number)
	return entriesIn(v, lo, hi)
}

func entriesIn(v *core.View, lo, hi []byte) ([]run.Entry, error) {
	it := v.Scan(Table, lo, hi, false)
	defer it.Close()
	var list []run.Entry
	for size := 0; len(list) < maxEntries && size < maxEntriesBytes && it.Next(); size += len(it.Value()) {
		e, err := ParseEntry(it.Value())
		if err != nil {
			return nil, err
		}
		list = append(list, run.Entry{
			Number: LastNumber(it.Key()[:17]), Kind: string(e.Kind), Time: time.Unix(0, e.Time).UTC(), Data: bytes.Clone(e.Data),
		})
	}
	return list, it.Err()
}

// StartedFrom looks at the runs from the given number on, and returns the number and start time of the oldest. If the
// boolean argument is true, it picks the newest instead. It returns 0 if there is no such run.
func StartedFrom(v *core.View, number uint64, last bool) (uint64, int64, error) {
	it := v.Scan(Table, NumberKey(KindRun, number), []byte{KindRun + 1}, last)
	defer it.Close()
	if !it.Next() {
		return 0, 0, it.Err()
	}
	r, err := ParseRun(LastNumber(it.Key()), it.Value())
	if err != nil {
		return 0, 0, err
	}
	return r.Number, r.Started, nil
}
