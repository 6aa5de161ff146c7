package consumer

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/worker/foreign"
	"github.com/edri-io/edri/managers"
)

func TestEachReadOfAFileStartsTheTimeoutAnew(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const timeout, size = 30 * time.Second, 100
		m := newMember(new(nodes.Cluster), nil, t.Context(), t.Context(), "sub", managers.Consumer{Concurrency: 1, Timeout: timeout})
		d := &delivery{ctx: lazyContext{parent: t.Context()}, lease: time.Second, renewed: time.Now()}
		d.Extensions = map[string]event.Value{managers.FilesAttribute: event.String("key")}
		m.held[1] = d
		keepsLease := func() bool {
			m.extend = nil
			m.renew(time.Now())
			return len(m.extend) == 1
		}
		m.consumer.Handle = func(ctx context.Context, _ managers.Delivery) managers.Settlement {
			for n := range size {
				time.Sleep(timeout - time.Second)
				foreign.Progress(ctx)() // see TestEachReadOfAFileReportsProgress in package client
				if !keepsLease() {
					t.Fatalf("read %d: no lease", n)
				}
			}
			lastRead := time.Now()
			<-ctx.Done()
			if idle, cause := time.Since(lastRead), context.Cause(ctx); idle != timeout || !errors.Is(cause, errTimeout) {
				t.Errorf("ended %v after the last read with %v, want a timeout after %v", idle, cause, timeout)
			}
			if time.Sleep(time.Second); keepsLease() {
				t.Error("an overdue handle keeps its lease")
			}
			return managers.Settlement{}
		}
		m.handle(&d.ctx, d)
	})
}

func TestTheHandlerOfAFrozenProcessGetsAFurtherTimeout(t *testing.T) {
	t.Parallel()
	m := newMember(new(nodes.Cluster), nil, t.Context(), t.Context(), "mail", managers.Consumer{Concurrency: 1, Timeout: time.Minute})
	began := time.Now()
	d := &delivery{overdue: began.Add(time.Minute)}
	d.ctx.parent = m.base
	m.workers[&worker{current: d}] = struct{}{}
	m.handles.Add(1)
	for _, after := range []time.Duration{time.Second, time.Hour, time.Hour + time.Minute} {
		if m.abandonHung(began.Add(after)) {
			t.Fatalf("the member gives up after %v", after)
		}
	}
	if !m.abandonHung(began.Add(time.Hour + 2*time.Minute)) {
		t.Error("the member never gives up")
	}
}
