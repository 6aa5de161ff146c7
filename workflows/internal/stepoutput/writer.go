package stepoutput

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/wakeup"
	"github.com/edri-io/edri/internal/format/runoutput"
)

const (
	// outputInterval is how long a step's output items are collected before they are appended as one event.
	outputInterval = 50 * time.Millisecond
	// MaxBytes limits the size of one output item, and the total size of the items in one event.
	MaxBytes = 256 << 10
)

// ErrEnded is the error for an item that comes after the end of its attempt.
var ErrEnded = errors.New("output: the step's attempt has ended")

// appender is the part of a cluster that stores output; see workflows.OutputAppender.
type appender interface {
	AppendOutput(ctx context.Context, stream string, e event.Event) error
}

// Start returns a writer that appends to a stream until ctx ends. The writer fails if the cluster cannot store output.
// The caller must call Close.
func Start(ctx context.Context, cluster any, stream string, origin runoutput.Origin, step string) *Writer {
	w := &Writer{
		next:  runoutput.Data{Origin: origin, Step: step, Try: rand.Text()},
		added: make(chan struct{}, 1), urgent: make(chan struct{}, 1), stopped: make(chan struct{}), taken: make(chan struct{}),
	}
	w.life, w.stop = context.WithCancelCause(ctx)
	go func() {
		defer close(w.stopped)
		if err := w.send(cluster, stream); err != nil {
			w.stop(fmt.Errorf("append to %s: %w", stream, err))
		}
	}()
	return w
}

// Writer appends the output items of one attempt of a step, in order. Its goroutine ends with the
// attempt at the latest.
type Writer struct {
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

// Finish stores the remaining items. It returns the output.done event, which the caller commits with the step's result.
func (w *Writer) Finish() (event.Event, error) {
	w.mu.Lock()
	w.closed = true
	w.mu.Unlock()
	wakeup.Send(w.added)
	wakeup.Send(w.urgent)
	<-w.stopped
	if err := context.Cause(w.life); err != nil {
		return event.Event{}, err
	}
	return w.next.Done(), nil
}

// Fail stops the writer. Add and Finish then return err.
func (w *Writer) Fail(err error) { w.stop(err) }

// Close drops the items that are not stored yet, and waits for the writer's goroutine.
func (w *Writer) Close() {
	w.stop(ErrEnded)
	<-w.stopped
}

// Add queues an item of at most MaxBytes. It waits while the next event is full.
func (w *Writer) Add(ctx context.Context, item json.RawMessage) error {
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
func (w *Writer) offer(item json.RawMessage) (room <-chan struct{}, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.closed {
		return nil, ErrEnded
	}
	if w.bytes+len(item) > MaxBytes {
		return w.taken, nil
	}
	w.pending = append(w.pending, item)
	w.bytes += len(item) + len(",")
	wakeup.Send(w.added)
	return nil, nil
}

func (w *Writer) take() (items []json.RawMessage, last bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	items = w.pending
	w.pending, w.bytes = nil, 0
	close(w.taken)
	w.taken = make(chan struct{})
	return items, w.closed
}

// send appends items until the writer is closed or stopped.
func (w *Writer) send(cluster any, stream string) error {
	store, ok := cluster.(appender)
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
			if err := store.AppendOutput(w.life, stream, data.Part()); err != nil {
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
