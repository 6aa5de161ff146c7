package client

import (
	"testing"
	"time"

	"github.com/edri-io/edri/managers"
)

func TestTheHandlerOfAFrozenProcessGetsAFurtherTimeout(t *testing.T) {
	t.Parallel()
	m := newMember(new(Client), t.Context(), t.Context(), "mail", managers.Consumer{Concurrency: 1, Timeout: time.Minute})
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
