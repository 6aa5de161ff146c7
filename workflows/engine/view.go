package engine

import (
	"bytes"
	"fmt"
	"iter"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows/engine/internal/attr"
	"github.com/edri-io/edri/workflows/engine/internal/failures"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/rights"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/unread"
	"github.com/edri-io/edri/workflows/engine/internal/waits"
)

// Run describes a run as it is stored in the replicated state.
type Run struct {
	run.Run
	Status         run.Status
	Paused, Busy   bool
	Queued         bool  // the run waits until its queue's limits let it start
	HashedIDs      bool  // the run's effect ids are hashes, not counters
	Started, Ended int64 // in nanoseconds since 1970; Ended is 0 until the run ends
	Events         uint64
	Unread         uint64
	Open           uint64
	First, Next    uint64
	Parent         uint64   // the number of the parent, or 0
	Signals        []string // the names of the signals that the run's code waits for
}

// Details has the information about a run that Run does not include.
type Details struct {
	Attributes, Memo []byte // the search attributes and the user's memo, as JSON
	Note, Parent     string
	// Scheduled is the run's scheduled time in nanoseconds since 1970, or 0 if no schedule started the run.
	Scheduled       int64
	Result, Failure []byte // the run's result or its error, as JSON
	Open            []Open
	Failing         FailingStep // the first failing step, or the zero value if there is none
	// PausedBy and CanceledBy are the principals who paused and canceled the run. Each is empty if no named
	// principal did so.
	PausedBy, CanceledBy string
	Fault                string // the error in the workflow's code that paused the run
	// UnreadSignals counts, for each signal name, the signals in the history that the run's code has not read.
	UnreadSignals map[string]uint64
	// Unfinished is the work that the run has left undone, or would leave undone if it ended now.
	Unfinished []run.Unfinished
	Lineage    Lineage
}

// ErrorText returns the beginning of the error with which the run ended. If there is no such error, it returns
// Fault.
func (d *Details) ErrorText() string {
	if len(d.Failure) == 0 {
		return d.Fault
	}
	return history.CutText(history.ErrorText(d.Failure))
}

// OpenKind says what kind of thing a run waits for. Its values match the protobuf schema.
type OpenKind int

// Each value of OpenKind names something that a run can wait for, such as a timer or the response to a request.
const (
	OpenTimer OpenKind = iota
	OpenRequest
	OpenEvent
	OpenChild
	OpenDelay
	OpenTimeout
)

// Open is something that a run waits for.
type Open struct {
	Kind OpenKind
	Seq  uint64
	Due  int64  // when the timer fires, if this is a timer
	What string // depending on Kind: a request's position, a child run's ID/number, or an event's type
}

// stateOf converts a run's row to the form that is sent to workers.
func stateOf(r *rows.Run) run.Run {
	return run.Run{
		ID: string(r.ID), Number: r.Number, Type: string(r.Type), Version: r.Version,
		Advance: r.Advance, Entry: r.Read, History: withSearchStart(r.History, r.Pin), Ended: r.Status != rows.StatusRunning,
		Correlation: string(r.Correlated()), Rules: r.Rules(),
	}
}

// withSearchStart tells readers of a run's history where in the journal to start looking for its events. It sets the
// given position in each range of revisions.
func withSearchStart(history []run.Range, first event.Position) []run.Range {
	for i := range history {
		history[i].Since = first
	}
	return history
}

// RunOf returns the run with an id and a number. Number 0 means the latest run with the id.
func RunOf(v *core.View, id string, number uint64) (Run, error) {
	r, err := rows.FindRun(v, rows.Target{ID: []byte(id), Number: number})
	if err != nil {
		return Run{}, err
	}
	return publicRun(r), nil
}

// AwaitedRun returns the run at which a wait begins. It is like RunOf, but if the first run of a chain has been deleted,
// it returns the chain's last run.
func AwaitedRun(v *core.View, id string, number uint64) (Run, error) {
	r, err := RunOf(v, id, number)
	if event.CodeOf(err) != event.CodeNotFound {
		return r, err
	}
	last, err := rows.FindRun(v, rows.Target{ID: []byte(id), Number: number, Follow: true})
	if err != nil {
		return Run{}, err
	}
	return publicRun(last), nil
}

// RunByNumber returns a run by its number alone.
func RunByNumber(v *core.View, number uint64) (Run, error) {
	r, err := rows.ViewRun(v, number)
	if err != nil {
		return Run{}, err
	}
	return publicRun(r), nil
}

func publicRun(r *rows.Run) Run {
	var signals []string
	for _, name := range r.Signals {
		signals = append(signals, string(name))
	}
	return Run{
		Run: stateOf(r), Status: rows.Statuses[r.Status], Paused: r.Is(rows.FlagPaused), Busy: r.Is(rows.FlagBusy), Queued: r.Queued(),
		HashedIDs: r.Marked(rows.MarkHashed),
		Started:   r.Started, Ended: r.Ended, Events: r.Events, Unread: r.Last - r.Read, Open: r.Open,
		First: r.First, Next: r.Next, Parent: r.Parent, Signals: signals,
	}
}

// DetailsOf returns the details of a run. It fills in Details.Open and Details.UnreadSignals only if the last argument
// is true.
func DetailsOf(v *core.View, number uint64, open bool) (Details, error) {
	row, err := v.Get(rows.Table, rows.NumberKey(rows.KindDetails, number))
	if err != nil {
		return Details{}, err
	}
	d, err := rows.ParseDetails(row)
	if err != nil {
		return Details{}, err
	}
	out := Details{Attributes: attr.JSON(d.Attributes), Memo: bytes.Clone(d.Memo), Note: string(d.Note), Parent: string(d.Parent), Scheduled: d.Scheduled}
	out.PausedBy, out.CanceledBy = d.PausedBy, d.CanceledBy
	out.Lineage = Lineage(d.Lineage)
	o, err := rows.OutcomeOf(v, number)
	if err != nil {
		return Details{}, err
	}
	out.Result, out.Failure = o.Result, o.Failure
	failing, err := failures.FirstFailing(v, number)
	if err != nil {
		return Details{}, err
	}
	out.Failing = FailingStep(failing)
	if out.Fault, err = failures.FaultOf(v, number, d.Note); err != nil {
		return Details{}, err
	}
	if out.Unfinished, err = rows.ParseUnfinished(v.Get(rows.Table, rows.NumberKey(rows.KindUnfinished, number))); err != nil {
		return Details{}, err
	}
	if !open {
		return out, nil
	}
	if out.UnreadSignals, err = unread.ByName(v, number); err != nil {
		return Details{}, err
	}
	out.Open, err = openOf(v, number)
	return out, err
}

func openOf(v *core.View, number uint64) ([]Open, error) {
	var list []Open
	r, err := rows.ViewRun(v, number)
	if err != nil || r.Status != rows.StatusRunning {
		return nil, err
	}
	for _, kind := range [...]byte{rows.KindTimer, rows.KindRequest, rows.KindAwait, rows.KindChild} {
		lo, hi := rows.PairsOf(kind, number)
		it := v.Scan(rows.Table, lo, hi, false)
		for it.Next() {
			o, err := openRow(v, r, kind, rows.LastNumber(it.Key()), it.Value())
			if err != nil {
				it.Close()
				return nil, err
			}
			list = append(list, o)
		}
		it.Close()
		if err := it.Err(); err != nil {
			return nil, err
		}
	}
	return list, nil
}

func openRow(v *core.View, r *rows.Run, kind byte, seq uint64, row []byte) (Open, error) {
	switch kind {
	case rows.KindTimer:
		due, _, err := rows.ParseTimer(row)
		o := Open{Kind: OpenTimer, Seq: seq, Due: due}
		if seq == 0 && r.Is(rows.FlagDelayed) {
			o.Kind = OpenDelay
		} else if seq == 0 {
			o.Kind = OpenTimeout
		}
		return o, err
	case rows.KindRequest:
		position, _, err := rows.ParsePair(row, "request of a run")
		return Open{Kind: OpenRequest, Seq: seq, What: fmt.Sprint(position)}, err
	case rows.KindAwait:
		typ, _, _, ok := waits.SplitWaiter(row)
		if !ok {
			return Open{}, rows.ErrCorrupt
		}
		return Open{Kind: OpenEvent, Seq: seq, What: typ}, nil
	}
	number, _, err := rows.ParsePair(row, "child of a run")
	if err != nil {
		return Open{}, err
	}
	child, err := rows.ViewRun(v, number)
	if err != nil {
		return Open{}, err
	}
	return Open{Kind: OpenChild, Seq: seq, What: child.Name()}, nil
}

// Definitions yields the known workflows as encoded edri.v1.DefineWorkflow messages, sorted by name. It stops after
// the first error.
func Definitions(v *core.View) iter.Seq2[[]byte, error] {
	return func(yield func([]byte, error) bool) {
		it := v.Scan(rows.Table, []byte{rows.KindDefinition}, []byte{rows.KindDefinition + 1}, false)
		defer it.Close()
		for it.Next() {
			b := wire.ReadRow(it.Value())
			b.Version(rows.Version)
			message := bytes.Clone(b.Rest())
			if err := b.Done(rows.ErrCorrupt, "workflow"); !yield(message, err) || err != nil {
				return
			}
		}
		if err := it.Err(); err != nil {
			yield(nil, err)
		}
	}
}

// Lineage links a run to the earlier runs that it replaces, so that readers know which of their output still counts. It
// is zero until the first retry or reset. Each successor inherits it, so it remains after the earlier runs are deleted.
type Lineage struct {
	// Original is the run that began the work, before any continue-as-new, retry or reset.
	Original uint64
	// Undone has the revisions of the run's history stream that a reset or retry has discarded, or that belong to
	// unrelated runs with the same id.
	Undone []run.Range
}

// LineageOf returns a run's Lineage, which says what earlier retries and resets have discarded.
func LineageOf(v *core.View, number uint64) (Lineage, error) {
	row, err := v.Get(rows.Table, rows.NumberKey(rows.KindDetails, number))
	if err != nil {
		return Lineage{}, err
	}
	d, err := rows.ParseDetails(row)
	return Lineage(d.Lineage), err
}

// RightTo returns the permission needed for an action (the verb) on a run of a workflow. Pass the run's id and number
// as the client gave them. Number 0 means the latest run with the id.
func RightTo(verb core.Verb, workflow, id string, number uint64) core.Right {
	return rights.ToRun(verb, workflow, id, number)
}

// Working returns a run that can make progress without waiting for time to pass. Such a run needs its code called, has
// a running step, or waits for the leader to search the journal for a past event. Paused runs are ignored. ok is false
// if all runs are idle.
func Working(v *core.View) (r Run, ok bool, err error) {
	for _, kind := range []byte{rows.KindReady, rows.KindLook} {
		if r, ok, err = firstUnpaused(v, kind); ok || err != nil {
			break
		}
	}
	return r, ok, err
}

// firstUnpaused returns the first run that has a row of the given kind and is not paused. The keys of that kind
// must begin with the run's number.
func firstUnpaused(v *core.View, kind byte) (Run, bool, error) {
	it := v.Scan(rows.Table, []byte{kind}, []byte{kind + 1}, false)
	defer it.Close()
	for it.Next() {
		r, err := RunByNumber(v, rows.LastNumber(it.Key()[:9]))
		if err != nil || !r.Paused {
			return r, err == nil, err
		}
	}
	return Run{}, false, it.Err()
}

// LastSuccessor returns the number of the last run that has taken over from a run, as after continue-as-new. If there
// is none, it returns the run's own number.
func LastSuccessor(v *core.View, id string, number uint64) (uint64, error) {
	r, err := rows.FindRun(v, rows.Target{ID: []byte(id), Number: number, Follow: true})
	if err != nil {
		return 0, err
	}
	return r.Number, nil
}
