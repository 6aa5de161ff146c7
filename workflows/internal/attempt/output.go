package attempt

import (
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"sync"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/runoutput"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows/internal/stepoutput"
)

// Output implements workflows.Output.
func Output(ctx context.Context, item any) error {
	a := attemptOf(ctx)
	a.output.once.Do(func() { a.output.writer = a.startOutput() })
	w := a.output.writer
	if w == nil {
		return stepoutput.ErrEnded
	}
	data, err := json.Marshal(item)
	if err != nil {
		w.Fail(run.Invalid("output of step %s: %v", a.Call.Name, err))
	} else if len(data) > stepoutput.MaxBytes {
		w.Fail(run.TooLarge("output of step "+a.Call.Name, len(data), stepoutput.MaxBytes))
	}
	return w.Add(ctx, data)
}

// output is the state of the items that one attempt of a step writes with Output.
type output struct {
	origin runoutput.Origin
	once   sync.Once          // starts the writer, or prevents its start once the attempt has ended
	writer *stepoutput.Writer // nil: the step has written nothing
}

// outputOrigin identifies the run and the step of an attempt that begins now, so that readers can tell where its
// output items come from.
func outputOrigin(of *run.Run, seq uint64) runoutput.Origin {
	o := runoutput.Origin{Run: of.Number}
	for _, part := range of.History {
		o.History = append(o.History, runoutput.Range{part.From, part.To})
	}
	if len(o.History) > 0 {
		o.Call = strconv.FormatUint(uint64(o.History[0][0]), 10) + "/" + strconv.FormatUint(seq, 10)
	}
	return o
}

// LocateOutputResult puts the revision of a step's result into the step's output.done event.
// Readers need the revision to see whether a reset has discarded the result.
func LocateOutputResult(of *run.Run, a *run.Advance) {
	at := slices.IndexFunc(a.Effects.Appends, func(e managers.Append) bool {
		return e.Event.Type == runoutput.TypeDone && e.Event.Source == runoutput.Source && e.Stream == run.OutputStream(of.ID)
	})
	if at < 0 || len(of.History) == 0 {
		return
	}
	done, ok := runoutput.Parse(&a.Effects.Appends[at].Event)
	if !ok {
		return
	}
	var recorded event.Revision
	for _, record := range a.Records {
		if record.Reject == nil {
			recorded++
		}
		var step struct{ Seq uint64 }
		if record.Kind != run.KindStepCompleted || json.Unmarshal(record.Data, &step) != nil {
			continue
		}
		if origin := outputOrigin(of, step.Seq); origin.Call == done.Origin.Call {
			origin.History[len(origin.History)-1][1] += recorded
			done.Origin.History = origin.History
			a.Effects.Appends = slices.Clone(a.Effects.Appends) // an earlier commit may share the list
			a.Effects.Appends[at].Event.Data = done.Done().Data
			return
		}
	}
}

func (a *attempt) startOutput() *stepoutput.Writer {
	// A step that is canceled may still succeed, so only the end of its function or its worker stops the writer.
	return stepoutput.Start(a.worker.Base, a.worker.Cluster, run.OutputStream(a.run.ID), a.output.origin, a.Call.Name)
}

// finishOutput stores the remaining output items. It then adds an output.done event to the step's effects,
// which tells readers that this attempt's output is final.
func (a *attempt) finishOutput() error {
	a.output.once.Do(func() {})
	w := a.output.writer
	if w == nil {
		return nil
	}
	done, err := w.Finish()
	if err != nil {
		return err
	}
	a.effects.Appends = append(a.effects.Appends, managers.Append{Stream: run.OutputStream(a.run.ID), Expected: event.ExpectAny, Event: done})
	return nil
}

// stopOutput drops the items that are not stored yet, and waits for the writer.
func (a *attempt) stopOutput() {
	a.output.once.Do(func() {})
	if w := a.output.writer; w != nil {
		w.Close()
	}
}
