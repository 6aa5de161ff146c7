package server

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
)

func TestSilentReceiversShareTheMemoryOfPushes(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	const pushes, events, eventBytes = 3, 20, 100_000
	cfg := pushing(t)
	cfg.PushMemory = 2 << 20
	g := newGateOf(t, cfg)
	var requests atomic.Int64
	answer := make(chan struct{})
	silent := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		requests.Add(1)
		select {
		case <-answer:
		case <-g.ctx.Done():
		}
	}))
	t.Cleanup(silent.Close)
	for i := range pushes {
		s := ofType(fmt.Sprint("silent", i), "order.placed", event.Target{Push: silent.URL})
		s.AckWait, s.MaxDeliver = 5*time.Minute, 1
		g.subscribe(access.Admin, s)
	}
	g.subscribe(access.Admin, ofType("bills", "order.placed", event.Target{Push: newReceiver(t).URL}))
	for range events {
		g.emit("order.placed", `"`+strings.Repeat("x", eventBytes)+`"`)
	}
	g.awaitBills(events)
	await(g.ctx, t, "several requests at a time", func() bool { return requests.Load() > pushes })
	if got, most := requests.Load(), cfg.PushMemory/(2*eventBytes)+pushes; got > most {
		t.Errorf("%d requests are unanswered, want at most %d", got, most)
	}
	close(answer)
	await(g.ctx, t, "all events", func() bool { return requests.Load() >= pushes*events })
}
