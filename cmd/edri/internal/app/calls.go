package app

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/explain"
)

// WithClient runs f with a client, for a call that ends with --timeout.
func (a *App) WithClient(ctx context.Context, f func(context.Context, *client.Client) error) error {
	c, err := a.Connect(a.Timeout)
	if err != nil {
		return err
	}
	defer c.Close()
	ctx, stop := a.WaitFirst(ctx, client.Linearizable, 0)
	defer stop()
	err = f(ctx, c)
	if err != nil && event.CodeOf(err) != event.CodeOutcomeUnknown {
		return TooLong(ctx, err)
	}
	return err
}

// WriteList writes the items of a listing, up to limit; 0: all. Its first answer comes
// within --timeout.
func WriteList[T any](ctx context.Context, a *App, limit uint64, list func(context.Context, *client.Client) iter.Seq2[T, error],
	heading string, text func([]byte, T) []byte, asJSON func(T) any,
) error {
	c, err := a.Connect(a.Timeout)
	if err != nil {
		return err
	}
	defer c.Close()
	ctx, answered := a.WaitFirst(ctx, client.Linearizable, 0)
	out := output.NewListWriter(a.Stdout, a.Output)
	for item, err := range list(ctx, c) {
		if err != nil {
			return TooLong(ctx, err)
		}
		answered()
		if out.Count == 0 && a.Output == output.Text && heading != "" {
			out.Heading("%s", heading)
		}
		err := out.Item(
			func(b []byte) ([]byte, error) { return text(b, item), nil },
			func(b []byte) ([]byte, error) { return output.AppendJSONLine(b, asJSON(item)) },
		)
		if err != nil {
			return err
		}
		if limit > 0 && uint64(out.Count) == limit {
			break
		}
	}
	answered()
	return out.Close()
}

// Only yields the items that keep accepts, and all errors of the list.
func Only[T any](list iter.Seq2[T, error], keep func(T) bool) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		for item, err := range list {
			if (err != nil || keep(item)) && !yield(item, err) {
				return
			}
		}
	}
}

// WithAccess calls f with the roles, tokens and revoked keys of the cluster.
func (a *App) WithAccess(ctx context.Context, f func(context.Context, *client.Client, client.AccessList) error) error {
	return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
		list, err := c.Access(ctx)
		if err != nil {
			return err
		}
		return f(ctx, c, list)
	})
}

// ErrTookTooLong is the cause of a context that WaitFirst ended.
var ErrTookTooLong = errors.New("no answer within --timeout")

// WaitFirst limits to --timeout how long a read may wait for its first answer. The caller calls
// stop when that answer arrives; the rest may take any time. Stale reads without a minimum
// position wait at most a second, and get no limit.
func (a *App) WaitFirst(ctx context.Context, c client.Consistency, min event.Position) (_ context.Context, stop func()) {
	if c != client.Linearizable && min == 0 {
		return ctx, func() {}
	}
	ctx, cancel := context.WithCancelCause(ctx)
	timer := time.AfterFunc(a.Timeout, func() { cancel(ErrTookTooLong) })
	return ctx, func() { timer.Stop() }
}

// TooLong returns deadline_exceeded in place of err if WaitFirst ended the read.
func TooLong(ctx context.Context, err error) error {
	if errors.Is(context.Cause(ctx), ErrTookTooLong) {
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

// RepeatSoon ends the advice to repeat an append whose outcome is unknown.
const RepeatSoon = "Do it now: the cluster detects duplicates only among its latest events, which under load cover a few seconds"

// WarnOfMissingPermissions repeats the alarms about permissions that block a workflow, subscription or schedule.
func (a *App) WarnOfMissingPermissions(ctx context.Context, c *client.Client, kind, name string) {
	nodes := explain.AskNodes(ctx, c, min(AskEachFor, a.Timeout))
	a.WarnOperator(explain.MissingPermissions(explain.Alarms(nodes), kind, name)...)
}

// AskEachFor bounds the question to one node, so that one that hangs does not
// hold up the others.
const AskEachFor = 2 * time.Second
