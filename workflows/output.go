package workflows

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/wakeup"
	"github.com/edri-io/edri/internal/format/runoutput"
	"github.com/edri-io/edri/managers"
)

const (
	// outputInterval is how long a step's output items are collected before they are appended as one event.
	outputInterval = 50 * time.Millisecond
	// maxOutputBytes limits the size of one output item, and the total size of the items in one event.
	maxOutputBytes = 256 << 10
)

var errOutputEnded = errors.New("output: the step's attempt has ended")

// OutputPart is one piece of the live output that a run's steps write with Output. A reader builds one list of
// items for each call of a step, and applies each part to that list.
type OutputPart struct {
	// Call identifies one call of a step, over all its attempts.
	Call string `json:"call"`
	// Step is the step's name.
	Step string `json:"step"`
	// Items are values that the step has passed to Output. Add them to the call's list.
	Items []json.RawMessage `json:"items"`
	// Replaces tells the reader to empty the call's list first, for example because the step is retried.
	Replaces bool `json:"replaces"`
	// Done says that the reader's list for this call now has all items of the attempt whose result was committed.
	Done bool `json:"done"`
	// Position is an opaque string with which a reader resumes after this part.
	Position string `json:"position"`
}

// OutputAppender is a Cluster that can store output. Packages client and workflowstest implement it.
type OutputAppender interface {
	// AppendOutput appends an event to a stream, once.
	AppendOutput(ctx context.Context, stream string, e event.Event) error
}

// OutputStream returns the stream of a run's output.
func OutputStream(run string) string { return runoutput.StreamPrefix + run }

// Output adds an item, such as a token of a language model, to the output of the step's run. Clients can read
// the item while the step is still running. The item is encoded as JSON, and may have 256 KiB.
//
// Items are sent in the background, and Output waits only if the cluster falls behind. If an item cannot be
// encoded or stored, the attempt fails even if the step ignores the error. Output is safe for concurrent use.
func Output(ctx context.Context, item any) error {
	t := taskOf(ctx)
	t.output.once.Do(func() { t.output.writer = t.startOutput() })
	w := t.output.writer
	if w == nil {
		return errOutputEnded
	}
	data, err := json.Marshal(item)
	if err != nil {
		w.stop(invalid("output of step %s: %v", t.step.name, err))
	} else if len(data) > maxOutputBytes {
		w.stop(tooLarge("output of step "+t.step.name, len(data), maxOutputBytes))
	}
	return w.add(ctx, data)
}

// taskOutput is the state of the items that one attempt of a step writes with Output.
type taskOutput struct {
	origin runoutput.Origin
	once   sync.Once     // starts the writer, or prevents its start once the attempt has ended
	writer *outputWriter // nil: the step has written nothing
}

// outputOrigin identifies the run and the step of an attempt that begins now, so that readers can tell where its
// output items come from.
func (r *live) outputOrigin(seq uint64) runoutput.Origin {
	o := runoutput.Origin{Run: r.run.Number}
	for _, part := range r.run.History {
		o.History = append(o.History, runoutput.Range{part.From, part.To})
	}
	if len(o.History) > 0 {
		o.Call = strconv.FormatUint(uint64(o.History[0][0]), 10) + "/" + strconv.FormatUint(seq, 10)
	}
	return o
}

// locateOutputResult puts the revision of a step's result into the step's output.done event.
// Readers need the revision to see whether a reset has discarded the result.
func (r *live) locateOutputResult(a *Advance) {
	at := slices.IndexFunc(a.Effects.Appends, func(e managers.Append) bool {
		return e.Event.Type == runoutput.TypeDone && e.Event.Source == runoutput.Source && e.Stream == OutputStream(r.run.ID)
	})
	if at < 0 || len(r.run.History) == 0 {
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
		if record.Kind != KindStepCompleted || json.Unmarshal(record.Data, &step) != nil {
			continue
		}
		if origin := r.outputOrigin(step.Seq); origin.Call == done.Origin.Call {
			origin.History[len(origin.History)-1][1] += recorded
			done.Origin.History = origin.History
			a.Effects.Appends = slices.Clone(a.Effects.Appends) // an earlier commit may share the list
			a.Effects.Appends[at].Event.Data = done.Done().Data
			return
		}
	}
}

// outputWriter appends the output items of one attempt of a step, in order. Its goroutine ends with the
// attempt at the latest.
type outputWriter struct {
	life    context.Context // canceled, with the reason, when no more items are accepted
	stop    context.CancelCauseFunc
	next    runoutput.Data // the next event's data; only the writer's goroutine uses it until that goroutine exits
	added   chan struct{}  // wakes the goroutine after an item was added
	urgent  chan struct{}  // makes the goroutine send without waiting for outputInterval
	stopped chan struct{}

	mu      sync.Mutex
	pending []json.RawMessage // unsent items, which always fit into one event
	bytes   int
	taken   chan struct{} // is closed and replaced when the goroutine takes the unsent items
	closed  bool
}

func (t *task) startOutput() *outputWriter {
	w := &outputWriter{
		next:  runoutput.Data{Origin: t.output.origin, Step: t.step.name, Try: rand.Text()},
		added: make(chan struct{}, 1), urgent: make(chan struct{}, 1), stopped: make(chan struct{}), taken: make(chan struct{}),
	}
	// A step that is canceled may still succeed, so only the end of its function or its worker stops the writer.
	w.life, w.stop = context.WithCancelCause(t.r.h.base)
	cluster, stream := t.r.h.cluster, OutputStream(t.r.run.ID)
	go func() {
		defer close(w.stopped)
		if err := w.send(cluster, stream); err != nil {
			w.stop(fmt.Errorf("append to %s: %w", stream, err))
		}
	}()
	return w
}

// finishOutput stores the remaining output items. It then adds an output.done event to the step's effects,
// which tells readers that this attempt's output is final.
func (t *task) finishOutput() error {
	t.output.once.Do(func() {})
	w := t.output.writer
	if w == nil {
		return nil
	}
	w.mu.Lock()
	w.closed = true
	w.mu.Unlock()
	wakeup.Send(w.added)
	wakeup.Send(w.urgent)
	<-w.stopped
	if err := context.Cause(w.life); err != nil {
		return err
	}
	t.effects.Appends = append(t.effects.Appends, managers.Append{Stream: OutputStream(t.r.run.ID), Expected: event.ExpectAny, Event: w.next.Done()})
	return nil
}

// stopOutput drops the items that are not stored yet, and waits for the writer.
func (t *task) stopOutput() {
	t.output.once.Do(func() {})
	if w := t.output.writer; w != nil {
		w.stop(errOutputEnded)
		<-w.stopped
	}
}

func (w *outputWriter) add(ctx context.Context, item json.RawMessage) error {
	for w.life.Err() == nil {
		room, err := w.offer(item)
		if room == nil {
			return err
		}
		wakeup.Send(w.urgent)
		select {
		case <-room:
		case <-w.life.Done():
		case <-ctx.Done():
			w.stop(context.Cause(ctx)) // fail, because the output would have a gap without this item
		}
	}
	return context.Cause(w.life)
}

// offer adds an item to the next event. If that event is full, it returns a channel to wait for.
func (w *outputWriter) offer(item json.RawMessage) (room <-chan struct{}, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.closed {
		return nil, errOutputEnded
	}
	if w.bytes+len(item) > maxOutputBytes {
		return w.taken, nil
	}
	w.pending = append(w.pending, item)
	w.bytes += len(item) + len(",")
	wakeup.Send(w.added)
	return nil, nil
}

func (w *outputWriter) take() (items []json.RawMessage, last bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	items = w.pending
	w.pending, w.bytes = nil, 0
	close(w.taken)
	w.taken = make(chan struct{})
	return items, w.closed
}

// send appends items until the writer is closed or stopped.
func (w *outputWriter) send(cluster Cluster, stream string) error {
	appender, ok := cluster.(OutputAppender)
	if !ok {
		return fmt.Errorf("%T does not implement workflows.OutputAppender", cluster)
	}
	for {
		select {
		case <-w.added:
		case <-w.life.Done():
			return nil
		}
		interval := time.After(outputInterval)
		items, last := w.take()
		if len(items) > 0 {
			data := w.next
			data.Items = items
			if err := appender.AppendOutput(w.life, stream, data.Part()); err != nil {
				return err
			}
			w.next.Index += len(items)
		}
		if last {
			return nil
		}
		select {
		case <-interval:
		case <-w.urgent:
		case <-w.life.Done():
			return nil
		}
	}
}
