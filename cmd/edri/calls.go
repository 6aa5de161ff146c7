package main

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
)

// withClient runs f with a client, for a call that ends with --timeout.
func (a *app) withClient(ctx context.Context, f func(context.Context, *client.Client) error) error {
	c, err := a.connect(a.timeout)
	if err != nil {
		return err
	}
	defer c.Close()
	ctx, stop := a.waitFirst(ctx, client.Linearizable, 0)
	defer stop()
	err = f(ctx, c)
	if err != nil && event.CodeOf(err) != event.CodeOutcomeUnknown {
		return tooLong(ctx, err)
	}
	return err
}

// writeList writes the items of a listing, up to limit; 0: all. Its first answer comes
// within --timeout.
func writeList[T any](ctx context.Context, a *app, limit uint64, list func(context.Context, *client.Client) iter.Seq2[T, error],
	heading string, text func([]byte, T) []byte, asJSON func(T) any,
) error {
	c, err := a.connect(a.timeout)
	if err != nil {
		return err
	}
	defer c.Close()
	ctx, answered := a.waitFirst(ctx, client.Linearizable, 0)
	out := newListWriter(a.stdout, a.output)
	for item, err := range list(ctx, c) {
		if err != nil {
			return tooLong(ctx, err)
		}
		answered()
		if out.count == 0 && a.output == outputText && heading != "" {
			out.heading("%s", heading)
		}
		err := out.item(
			func(b []byte) ([]byte, error) { return text(b, item), nil },
			func(b []byte) ([]byte, error) { return appendJSONLine(b, asJSON(item)) },
		)
		if err != nil {
			return err
		}
		if limit > 0 && uint64(out.count) == limit {
			break
		}
	}
	answered()
	return out.close()
}

// only yields the items that keep accepts, and all errors of the list.
func only[T any](list iter.Seq2[T, error], keep func(T) bool) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		for item, err := range list {
			if (err != nil || keep(item)) && !yield(item, err) {
				return
			}
		}
	}
}

// withAccess calls f with the roles, tokens and revoked keys of the cluster.
func (a *app) withAccess(ctx context.Context, f func(context.Context, *client.Client, client.AccessList) error) error {
	return a.withClient(ctx, func(ctx context.Context, c *client.Client) error {
		list, err := c.Access(ctx)
		if err != nil {
			return err
		}
		return f(ctx, c, list)
	})
}

// errTookTooLong is the cause of a context that waitFirst ended.
var errTookTooLong = errors.New("no answer within --timeout")

// waitFirst limits to --timeout how long a read may wait for its first answer. The caller calls
// stop when that answer arrives; the rest may take any time. Stale reads without a minimum
// position never wait, and get no limit.
func (a *app) waitFirst(ctx context.Context, c client.Consistency, min event.Position) (_ context.Context, stop func()) {
	if c != client.Linearizable && min == 0 {
		return ctx, func() {}
	}
	ctx, cancel := context.WithCancelCause(ctx)
	timer := time.AfterFunc(a.timeout, func() { cancel(errTookTooLong) })
	return ctx, func() { timer.Stop() }
}

// tooLong returns deadline_exceeded in place of err if waitFirst ended the read.
func tooLong(ctx context.Context, err error) error {
	if errors.Is(context.Cause(ctx), errTookTooLong) {
		why := ""
		if last := client.LastTry(err); last != nil {
			if own, ok := errors.AsType[*event.Error](err); ok && own == last {
				return last // to this command it is an answer
			}
			why = fmt.Sprintf("; last error: %v", last)
		}
		return event.Errorf(event.CodeDeadlineExceeded, "no node could answer within --timeout%s", why)
	}
	return err
}

// repeatSoon ends the advice to repeat an append whose outcome is unknown.
const repeatSoon = "Do it now: the cluster detects duplicates only among its latest events, which under load cover a few seconds"
