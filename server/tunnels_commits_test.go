package server

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
)

func TestCommitsAndClosesOfKeptTunnels(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for name, test := range map[string]func(tunneler){
		"a loop marks nothing":                   aLoopMarksNothing,
		"an ignored refusal still fails":         anIgnoredRefusalFailsTheAttempt,
		"a reader may reply before each commit":  aReaderMayReplyBeforeEachCommit,
		"a late reply is refused":                aLateReplyIsRefused,
		"other messages may follow a commit":     otherMessagesMayFollowACommit,
		"effects that would be lost are refused": effectsThatWouldBeLostAreRefused,
		"an abort cancels the handler":           anAbortCancelsTheHandler,
		"close sends the whole input first":      closeSendsTheWholeInput,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(newLinked(t, single(t)).tunneler())
		})
	}
}

func isFirstAttempt(ctx context.Context) bool { return managers.DeliveryFrom(ctx).Attempt == 1 }

func aLoopMarksNothing(u tunneler) {
	c := u.open(u.serve(func(ctx context.Context, h *textHandler) error {
		all := ""
		for m := range h.Receive() {
			all += m
		}
		if isFirstAttempt(ctx) {
			return errors.New("the first attempt fails")
		}
		return h.Send(all)
	}), keptTunnel)
	u.ok(errors.Join(c.Send("a"), c.Send("b"), c.CloseSend()))
	u.receives(c, "ab")
}

func anIgnoredRefusalFailsTheAttempt(u tunneler) {
	c := u.open(u.serve(func(ctx context.Context, h *textHandler) error {
		for range h.Receive() {
		}
		if isFirstAttempt(ctx) {
			codeIs(u.T, "a commit of two messages", h.Commit(managers.Effects{}, "first"), event.CodeInvalid)
			return nil
		}
		codeIs(u.T, "a commit of a later message", h.CommitThrough(3, managers.Effects{}), event.CodeInvalid)
		return h.CommitThrough(h.Received(), managers.Effects{}, "second")
	}), keptTunnel)
	u.ok(errors.Join(c.Send("a"), c.Send("b"), c.CloseSend()))
	u.receives(c, "second")
}

// isGivenUp checks that a handler gets a refusal, and that the tunnel is given up although the handler ignores it.
func isGivenUp(u tunneler, refusal string, handle func(context.Context, *textHandler) error) {
	refused := make(chan error, 1)
	c := u.open(u.serve(func(ctx context.Context, h *textHandler) error {
		for range h.Receive() {
			refused <- handle(ctx, h)
		}
		return nil
	}), keptTunnel)
	u.ok(errors.Join(c.Send("a"), c.CloseSend()))
	if err := <-refused; err == nil || !strings.Contains(err.Error(), refusal) {
		u.Errorf("the handler got %v, want an error with %q", err, refusal)
	}
	if m, err := c.Next(); err == nil || !strings.Contains(err.Error(), "given up") {
		u.Errorf("the caller got %q and %v, want that the tunnel is given up", m, err)
	}
}

func aLateReplyIsRefused(u tunneler) {
	isGivenUp(u, "replies after it has committed", func(_ context.Context, h *textHandler) error {
		return errors.Join(h.Commit(managers.Effects{}), h.Send("late"))
	})
}

func aReaderMayReplyBeforeEachCommit(u tunneler) {
	c := u.open(u.serve(func(_ context.Context, h *textHandler) (err error) {
		for range 2 {
			_, readErr := h.Reader().Read(make([]byte, 100))
			err = errors.Join(err, readErr, h.Send("read"), h.Commit(managers.Effects{}))
		}
		return err
	}), keptTunnel)
	u.ok(c.Send("a"))
	_, err := c.Next() // otherwise one read could get both messages
	u.ok(errors.Join(err, c.Send("b"), c.CloseSend()))
	u.receives(c, "read")
}

func effectsThatWouldBeLostAreRefused(u tunneler) {
	isGivenUp(u, "pass them to Commit", func(ctx context.Context, h *textHandler) error {
		managers.EffectsFrom(ctx).Emit("s", "booked", 1)
		return h.Commit(managers.Effects{})
	})
}

func otherMessagesMayFollowACommit(u tunneler) {
	c := u.open(u.serve(func(_ context.Context, h *textHandler) error {
		pushed := make(chan error, 1)
		err := h.Send("hello")
		for m := range h.Receive() {
			err = errors.Join(err, h.Commit(managers.Effects{}, m))
			go func() { pushed <- h.Send("news") }()
		}
		return errors.Join(err, <-pushed, h.Commit(managers.Effects{}), h.Send("bye"))
	}), keptTunnel)
	u.ok(errors.Join(c.Send("a"), c.CloseSend()))
	u.receives(c, "hello", "a", "news", "bye")
}

func anAbortCancelsTheHandler(u tunneler) {
	outcome := make(chan error, 1)
	c := u.open(u.serve(func(ctx context.Context, h *textHandler) error {
		outcome <- echoText(ctx, h)
		return nil
	}), keptTunnel)
	u.echoes(c, "a")
	u.ok(errors.Join(c.Abort(), c.Close()))
	codeIs(u.T, "the handler's loop", <-outcome, event.CodeBroken)
}

func closeSendsTheWholeInput(u tunneler) {
	input, size := strings.Repeat("x", 1<<20), make(chan int, 1)
	c := u.open(u.serve(func(_ context.Context, h *textHandler) error {
		total := 0
		for m := range h.Receive() {
			total += len(m)
		}
		size <- total
		return nil
	}), client.TunnelOptions{Kept: true, Input: strings.NewReader(input)})
	u.ok(c.Close())
	if got := <-size; got != len(input) {
		u.Errorf("the handler got %d of %d bytes", got, len(input))
	}
}
