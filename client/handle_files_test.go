package client

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
)

func TestEachReadOfAFileStartsTheTimeoutAnew(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const timeout, size = 30 * time.Second, 100
		m := newMember(&Client{}, t.Context(), t.Context(), "sub", managers.Consumer{Concurrency: 1, Timeout: timeout})
		d := &delivery{ctx: lazyContext{parent: t.Context()}, lease: time.Second, renewed: time.Now()}
		d.Extensions = map[string]event.Value{managers.FilesAttribute: event.String("key")}
		m.held[1] = d
		keepsLease := func() bool {
			m.extend = nil
			m.renew(time.Now())
			return len(m.extend) == 1
		}
		m.consumer.Handle = func(ctx context.Context, _ managers.Delivery) managers.Settlement {
			file := m.client.OpenFile(ctx, "sub", "key", "", size).(*fileReader)
			defer file.Close()
			file.data = make([]byte, size) // the piece has arrived
			for n := range size {
				time.Sleep(timeout - time.Second)
				if _, err := file.Read(make([]byte, 1)); err != nil || !keepsLease() {
					t.Fatalf("read %d: got %v, or no lease", n, err)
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
		m.handle(d)
	})
}
