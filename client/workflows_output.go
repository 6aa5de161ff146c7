package client

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"sync"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/runoutput"
)

var (
	errOutputLeft = errors.New("the caller has stopped reading the output")
	errRunEnded   = errors.New("the run has ended")
)

// AppendOutput implements workflows.OutputAppender. Steps call workflows.Output instead.
func (c *Client) AppendOutput(ctx context.Context, stream string, e event.Event) error {
	_, err := c.Append(ctx, stream, event.ExpectAny, e)
	return err
}

// Output follows the items that a run's steps pass to workflows.Output. To resume, pass the Position of the last
// received part. An empty string reads from the beginning. The sequence ends when the run and the runs that continue it
// have ended, without an error even if the run has failed.
//
// The error code is compacted if the position or a part of a step's output no longer exists. The sequence ends after
// the first error.
func (c *Client) Output(ctx context.Context, run RunID, after string) iter.Seq2[run.OutputPart, error] {
	return c.output(ctx, run, after, true)
}

// StoredOutput is like Output, but ends with the last stored part instead of waiting for more.
func (c *Client) StoredOutput(ctx context.Context, run RunID, after string) iter.Seq2[run.OutputPart, error] {
	return c.output(ctx, run, after, false)
}

func (c *Client) output(ctx context.Context, id RunID, after string, waits bool) iter.Seq2[run.OutputPart, error] {
	return func(yield func(run.OutputPart, error) bool) {
		o := outputRead{client: c, id: id.ID, yield: yield}
		err := o.open(ctx, id.Number, after)
		if err == nil {
			err = o.read(ctx, waits)
		}
		if err != nil && !errors.Is(err, errOutputLeft) {
			yield(run.OutputPart{}, err)
		}
	}
}

// outputRead is one iteration over a run's output.
type outputRead struct {
	client *Client
	id     string
	yield  func(run.OutputPart, error) bool
	reader *runoutput.Reader
	rest   Query // selects the output events that have not been read yet
}

func (o *outputRead) open(ctx context.Context, number uint64, after string) error {
	epoch, err := o.client.Epoch(ctx)
	if err != nil {
		return err
	}
	o.rest = Query{Stream: run.OutputStream(o.id), Epoch: epoch, Consistency: Linearizable}
	again := func(from event.Position) iter.Seq2[event.Recorded, error] {
		q := o.rest
		q.From = from
		return o.client.Read(ctx, q)
	}
	o.reader, err = runoutput.NewReader(number, after, again, func(number uint64) (runoutput.Run, error) {
		r, err := o.client.Run(ctx, RunID{ID: o.id, Number: number}, Linearizable)
		found := runoutput.Run{Number: r.Number, First: cmp.Or(r.Original, r.First), Next: r.Next, Ended: r.Status != run.Running, Completed: r.Status == run.Completed}
		for _, part := range r.History {
			found.History = append(found.History, runoutput.Range{part.From, part.To})
		}
		for _, part := range r.Undone {
			found.Undone = append(found.Undone, runoutput.Range{part.From, part.To})
		}
		return found, err
	})
	return err
}

func (o *outputRead) read(ctx context.Context, waits bool) error {
	for {
		if err := o.reader.Follow(); err != nil {
			return err
		}
		before := o.reader.Run() // if the run has ended, the following read finds all of its output
		for e, err := range o.client.Read(ctx, o.rest) {
			if err == nil {
				err = o.take(&e)
			}
			if err != nil {
				return err
			}
		}
		if err := o.reader.CheckResumed(); err != nil {
			return err
		}
		if before.Ended && before.Number == o.reader.Run().Number {
			return o.give(o.reader.End())
		}
		if err := o.give(o.reader.CaughtUp(before.Number)); err != nil || !waits {
			return err
		}
		if err := o.tail(ctx); err != nil {
			return err
		}
	}
}

// tail passes new output events to the caller as they arrive, until the run ends.
func (o *outputRead) tail(ctx context.Context) error {
	var waiter sync.WaitGroup
	defer waiter.Wait()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	run := RunID{ID: o.id, Number: o.reader.Run().Number}
	waiter.Go(func() {
		_, err := o.client.WaitRun(ctx, run)
		if err == nil {
			err = errRunEnded
		}
		cancel(err)
	})
	for e, err := range o.client.Tail(ctx, o.rest) {
		if err != nil {
			cancel(err)
			break
		}
		if err := o.take(&e); err != nil {
			return err
		}
	}
	if cause := context.Cause(ctx); !errors.Is(cause, errRunEnded) {
		return cause
	}
	return nil
}

func (o *outputRead) take(e *event.Recorded) error {
	o.rest.From = e.Position + 1
	parts, err := o.reader.Take(e)
	if err != nil {
		return err
	}
	return o.give(parts)
}

func (o *outputRead) give(parts []runoutput.Part) error {
	for _, part := range parts {
		if !o.yield(run.OutputPart(part), nil) {
			return errOutputLeft
		}
	}
	return nil
}
