package connector

import (
	"context"
	"strings"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/router/links"
)

const (
	// maxUnderWay limits the batches that a link has sent but that are not committed yet. Each batch counts once, and
	// once more for every slotBytes of its size.
	maxUnderWay = 64
	slotBytes   = 32 << 10
	// conflictWait is the pause after the destination refused a batch for starting at the wrong position. Batches of an
	// earlier attempt can finish meanwhile. The link then asks the destination where to continue.
	conflictWait = 20 * time.Millisecond
	// offerEvery is how often a link retries an event that the destination cluster has refused.
	offerEvery = 2 * time.Second
)

// source is the journal from which a link copies events. It may be in this cluster or in the other cluster.
type source interface {
	// read passes consecutive batches of events to the callback, starting after the given position. It returns when ctx
	// ends or the callback fails.
	read(ctx context.Context, after event.Position, yield func(*batch) error) error
}

// destination is the cluster to which a link copies events.
type destination interface {
	cursor(ctx context.Context) (event.Position, error)
	// open returns a writer that lasts until ctx ends.
	open(ctx context.Context) writer
}

// writer commits batches in their order. The methods send and result may run at the same time.
type writer interface {
	send(*batch)
	// result waits for the outcome of the oldest batch in flight. After an error, the writer cannot be used again.
	result() error
}

// copier copies the events of a link in one direction.
type copier struct {
	source      source
	destination destination
	flow        *flow
	// This is the largest number of events that the destination accepts in one commit.
	most int
}

func newCopier(from source, to destination, f *flow) *copier {
	return &copier{source: from, destination: to, flow: f, most: maxBatchEvents}
}

// run copies events until ctx ends, or until the source or the destination fails.
func (c *copier) run(ctx context.Context) error {
	for {
		cursor, err := c.destination.cursor(ctx)
		if err != nil {
			return err
		}
		c.flow.begin(cursor)
		failed, err := c.stream(ctx, cursor)
		if failed != nil && isRefusal(err) {
			err = c.bisect(ctx, failed, err)
		}
		if event.CodeOf(err) == event.CodeRevisionConflict {
			err = timing.Sleep(ctx, conflictWait)
		}
		if err != nil {
			return err
		}
	}
}

// stream copies events, and sends each batch without waiting for the previous batch's result. It returns the first
// batch that fails, or the source's error.
func (c *copier) stream(ctx context.Context, after event.Position) (failed *batch, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	w := c.destination.open(ctx)
	slots := make(chan struct{}, maxUnderWay)
	underWay := make(chan *batch, maxUnderWay)
	var readErr error
	go func() {
		defer close(underWay)
		readErr = c.source.read(ctx, after, func(rest *batch) error {
			for rest != nil {
				var b *batch
				b, rest = rest.split(c.most)
				for range slotsOf(b) {
					select {
					case slots <- struct{}{}:
					case <-ctx.Done():
						return ctx.Err()
					}
				}
				c.flow.offered(b)
				w.send(b)
				underWay <- b
			}
			return nil
		})
	}()
	for b := range underWay {
		if err := w.result(); err != nil {
			cancel()
			// Drain the channel until the reader has stopped.
			for range underWay {
			}
			return b, err
		}
		c.flow.committed(b)
		for range slotsOf(b) {
			<-slots
		}
	}
	return nil, readErr
}

func slotsOf(b *batch) int { return min(1+len(b.rows)/slotBytes, maxUnderWay) }

// isRefusal reports whether the destination rejected the batch, so that a retry would get the same error.
func isRefusal(err error) bool {
	switch event.CodeOf(err) {
	case event.CodeCheckFailed, event.CodeInvalid, event.CodeTooLarge, event.CodeDenied, event.CodeQuotaExceeded:
		return true
	}
	return false
}

// bisect splits a rejected batch into ever smaller parts and commits them, to find the events at fault. At each such
// event, it waits until the event is accepted or skipped.
func (c *copier) bisect(ctx context.Context, b *batch, why error) error {
	if b.count == 0 {
		return why
	}
	// If the destination refuses a batch without events, no event is at fault.
	part, rest := b.split(0)
	if err := c.commit(ctx, part); err != nil {
		return err
	}
	for n := rest.count; rest != nil; {
		part, others := rest.split(n)
		switch err := c.commit(ctx, part); {
		case err == nil:
			rest = others
		case !isRefusal(err):
			return err
		case part.count > 1:
			n = part.count / 2
			if event.CodeOf(err) == event.CodeTooLarge {
				c.most = n
			}
		default:
			if err := c.retryRefused(ctx, part, err); err != nil {
				return err
			}
			rest, n = others, c.most
		}
	}
	return nil
}

// commit commits one batch and waits for the outcome.
func (c *copier) commit(ctx context.Context, b *batch) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	w := c.destination.open(ctx)
	c.flow.offered(b)
	w.send(b)
	err := w.result()
	if err == nil {
		c.flow.committed(b)
	}
	return err
}

// retryRefused retries a rejected batch of one event until the destination accepts it, or an operator skips the event.
func (c *copier) retryRefused(ctx context.Context, b *batch, why error) error {
	defer c.flow.refuse(nil)
	for isRefusal(why) {
		refusal := refusalOf(b.first(), why)
		c.flow.refuse(refusal)
		select {
		case <-time.After(offerEvery):
			why = c.commit(ctx, b)
		case s := <-c.flow.skips:
			if s.position != refusal.Position {
				s.done <- errNotRefused(s.position)
				continue
			}
			err := c.commit(ctx, &batch{from: b.from, to: b.to, end: b.end, stamp: b.stamp, skipped: refusal})
			c.flow.refuse(nil)
			s.done <- err
			return err
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return why
}

func errNotRefused(position uint64) error {
	return event.Errorf(event.CodeCheckFailed, "the link does not stand at a refused event with position %d; look at it again", position)
}

func refusalOf(e entry, why error) *edriv1.LinkRefusal {
	cause := event.AsError(why)
	if len(cause.Violations) > 0 {
		cause = cause.Violations[0].Err
	}
	h, _ := event.ScanHeader(e.event) // If the header is malformed, the position alone identifies the event.
	return &edriv1.LinkRefusal{
		Position: uint64(e.position), Source: printable(string(h.Source)), Id: printable(string(h.ID)),
		Type: printable(string(h.Type)), Reason: printable(cause.Error()),
	}
}

// printable truncates and sanitizes a string from the other cluster, for use in a status or an event.
func printable(text string) string {
	text = strings.ToValidUTF8(text[:min(len(text), links.MaxReasonBytes)], "")
	return strings.Map(func(r rune) rune {
		if r < ' ' || r >= 0x7f && event.CheckText("", string(r), 4) != nil {
			return ' '
		}
		return r
	}, text)
}
