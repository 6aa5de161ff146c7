package sdk_test

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/schema"
)

// The Go program for the conversations of tunnel_drawn_test.go. Each SDK has a program like it among its tests.

func playInGo(t *testing.T, url, name string, list []conversation) []heard {
	c := harness.Connect(t, url)
	m, err := managers.New(name, managers.Config{
		Logger: slog.New(slog.DiscardHandler), Subscription: event.Subscription{MaxDeliver: 10, Backoff: []time.Duration{time.Millisecond}},
	})
	harness.Must(t, err)
	typ := schema.Tunnel[string, string](name)
	managers.HandleTunnel(m, typ, serveConversation)
	ctx, stop := context.WithCancel(harness.Within(t, time.Minute))
	var running, callers sync.WaitGroup
	running.Go(func() { _ = m.Run(ctx, c) }) // a failure leaves tunnels open, which the judge reports
	defer running.Wait()
	defer stop()
	harness.WaitUntil(t, ctx, func() bool {
		_, err := c.Subscription(ctx, name, client.Linearizable)
		return err == nil
	})
	all := make([]heard, len(list))
	for i, plan := range list {
		callers.Go(func() {
			if err := callConversation(ctx, c, typ, plan, &all[i]); err != nil {
				all[i].Error = err.Error()
			}
		})
	}
	callers.Wait()
	awaitEndOfTunnels(t, url)
	return all
}

func callConversation(ctx context.Context, c *client.Client, typ schema.Tunnel[string, string], plan conversation, h *heard) error {
	data, _ := json.Marshal(plan)
	t, err := client.OpenTunnel(ctx, c, typ, string(data), client.TunnelOptions{Kept: true, Timeout: time.Hour})
	if err != nil {
		return err
	}
	defer t.Detach()
	h.ID = t.ID()
	if plan.Caller == "restarts" {
		t.OnRestart(func(count int) { h.Items = append(h.Items, float64(count)) })
	}
	for m := range plan.Messages {
		err = errors.Join(err, t.Send(strconv.Itoa(m)))
	}
	switch plan.Caller {
	case "leaves":
		return errors.Join(err, t.Close())
	case "aborts":
		return errors.Join(err, t.Abort())
	}
	err = errors.Join(err, t.CloseSend())
	if _, failed := t.Flush(); failed != nil || err != nil {
		return errors.Join(err, failed)
	}
	for word, err := range t.Receive() {
		if err != nil {
			return err
		}
		h.Items = append(h.Items, word)
	}
	return nil
}

func serveConversation(ctx context.Context, t *managers.Tunnel[string, string]) error {
	var plan conversation
	if err := json.Unmarshal([]byte(t.First()), &plan); err != nil {
		return err
	}
	attempt, calls := plan.Attempts[min(managers.DeliveryFrom(ctx).Attempt, len(plan.Attempts))-1], 0
	var failed error // once it is set, no call is made
	call := func(f func() error) {
		calls++
		if failed == nil && calls == attempt.FailsAt {
			failed = errors.New("as drawn")
		}
		if failed == nil {
			failed = f()
		}
	}
	if plan.Greets && !t.Resumed() {
		call(func() error { return t.Send("hello") })
	}
	type received struct {
		text   string
		number uint64
	}
	var queue []received
	for ended := false; failed == nil && (!ended || len(queue) > 0); {
		if !ended && len(queue) <= attempt.Ahead {
			call(func() error {
				text, err := t.Next()
				if ended = errors.Is(err, io.EOF); ended {
					return nil
				}
				queue = append(queue, received{text, t.Received()})
				return err
			})
			continue
		}
		next := queue[0]
		queue = queue[1:]
		message, _ := strconv.Atoi(next.text)
		answer := attempt.Answers[message]
		for _, word := range answer.Before {
			call(func() error { return t.Send(word) })
		}
		effects := managers.Emit(plan.Name, "handled", handled{message, slices.Concat(answer.Before, answer.With)})
		call(func() error {
			if attempt.Names {
				return t.CommitThrough(next.number, effects, answer.With...)
			}
			return t.Commit(effects, answer.With...)
		})
	}
	if attempt.Swallows && event.CodeOf(failed) == event.CodeInvalid {
		return nil
	}
	return failed
}
