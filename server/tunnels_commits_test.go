package server

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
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
		"a loop marks nothing":              aLoopMarksNothing,
		"an ignored refusal still fails":    anIgnoredRefusalFailsTheAttempt,
		"a late reply is not taken back":    aLateReplyIsNotTakenBack,
		"only a late reply is warned of":    onlyALateReplyIsWarnedOf,
		"an abort cancels the handler":      anAbortCancelsTheHandler,
		"close sends the whole input first": closeSendsTheWholeInput,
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

func aLateReplyIsNotTakenBack(u tunneler) {
	c := u.open(u.serve(func(ctx context.Context, h *textHandler) error {
		for m := range h.Receive() {
			if m == "b" && isFirstAttempt(ctx) {
				return errors.New("the first attempt fails")
			}
			if err := errors.Join(h.Commit(managers.Effects{}), h.Send(m)); err != nil {
				return err
			}
		}
		return nil
	}), keptTunnel)
	u.ok(errors.Join(c.Send("a"), c.Send("b"), c.CloseSend()))
	u.receives(c, "a", "b")
}

func onlyALateReplyIsWarnedOf(u tunneler) {
	for _, late := range []bool{false, true} {
		var logged bytes.Buffer
		typ, cfg := newTunnelType[string, string](), managers.Config{Logger: slog.New(slog.NewTextHandler(&logged, nil))}
		stop := serveTunnels(u, typ, cfg, func(_ context.Context, h *textHandler) error {
			err := h.Send("hello")
			for m := range h.Receive() {
				if late {
					err = errors.Join(err, h.Commit(managers.Effects{}), h.Send(m))
				} else {
					err = errors.Join(err, h.Commit(managers.Effects{}, m))
				}
			}
			return errors.Join(err, h.Send("bye"))
		})
		c := u.open(typ, keptTunnel)
		u.ok(errors.Join(c.Send("a"), c.CloseSend()))
		u.receives(c, "hello", "a", "bye")
		stop()
		if strings.Contains(logged.String(), "tunnel-reply-after-commit") != late {
			u.Errorf("the reply is late: %v, but the log has %q", late, &logged)
		}
	}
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
