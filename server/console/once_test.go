package console_test

import (
	"fmt"
	"net/http"
	"slices"
	"sync"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/server/console"
	"github.com/edri-io/edri/server/console/consoletest"
	"github.com/edri-io/edri/workflows"
)

func TestRepeatsOfAClickGetTheFirstAnswer(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	answers := make([]string, 8)
	var clicks sync.WaitGroup
	for i := range answers {
		clicks.Go(func() { answers[i] = h.do("token.create", "name", "reports", "once", "click").Text() })
	}
	clicks.Wait()
	if different := slices.Compact(answers); len(different) != 1 {
		t.Errorf("one click made %d tokens, want 1", len(different))
	}
	if h.do("token.create", "name", "reports").Text() == answers[0] {
		t.Error("another click got the same token")
	}
}

// A new handler knows no clicks, like another node or a restarted one.
func TestTheSameInputTakesEffectOnceThroughAnyNode(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	ctx := t.Context()
	twice := func(action string, pairs ...string) {
		t.Helper()
		for range 2 {
			h.handler = console.New(console.Config{Client: h.client})
			h.expect(h.do(action, append(pairs, "once", "dialog")...), http.StatusOK)
		}
	}
	h.must(h.client.Define(ctx, workflows.Definition{Name: "count", Version: 1}))
	twice("runs.start", "type", "count")
	twice("runs.start", "type", "count", "id", "named")
	h.expect(h.get("runs"), http.StatusOK, "2 all")
	named := h.run("named")
	h.must(h.client.TerminateRun(ctx, named.RunID, ""))
	twice("runs.start", "type", "count", "id", "named")
	if again := h.run("named"); again.Number != named.Number {
		t.Error("a repeat has started the ended run again")
	}
	h.expect(h.do("run.signal", "run", fmt.Sprint("named/", named.Number), "name", "go"), http.StatusConflict, "has ended")

	twice("events.append", "stream", "s", "type", "t", "data", "1")
	twice("events.append", "stream", "s", "type", "t", "data", "2")
	if s, err := h.client.Stream(ctx, "s", client.ReadOptions{}); err != nil || s.Revision != 2 {
		t.Errorf("got %d events (%v), want 2", s.Revision, err)
	}

	action := client.ScheduleAction{Stream: "reports", Event: event.Event{Type: "report.due"}}
	_, err := h.client.CreateSchedule(ctx, "report", client.ScheduleSpec{Cron: "0 0 29 2 *", Action: action})
	h.must(err)
	twice("schedule.trigger", "name", "report")
	twice("schedule.backfill", "name", "report", "from", "2024-01-01 00:00", "to", "2024-12-31 00:00")
	var s client.Schedule
	consoletest.Await(t, "the backfill is done", func() bool {
		s, err = h.client.Schedule(ctx, "report", client.Linearizable)
		return err == nil && len(s.Backfills) == 0
	})
	if s.Fired != 2 {
		t.Errorf("the schedule has fired %d times, want 2", s.Fired)
	}
}

func TestASeekAndANewTokenTakeEffectOnceThroughAnyNode(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	ctx := t.Context()
	restart := func() { h.handler = console.New(console.Config{Client: h.client}) }
	seek := func(to string, status int) (generation uint64) {
		t.Helper()
		restart()
		h.expect(h.do("subscription.seek", "name", "invoices", "to", to, "retype", "invoices", "once", "dialog"), status)
		s, _ := h.client.Subscription(ctx, "invoices", client.Linearizable)
		return s.Generation
	}
	seek("first", http.StatusNotFound) // a refusal does not use up the key
	_, err := h.client.CreateSubscription(ctx, event.Subscription{Name: "invoices"}, managers.Start{First: true})
	h.must(err)
	first, repeat, other := seek("first", http.StatusOK), seek("first", http.StatusOK), seek("now", http.StatusOK)
	if repeat != first || other == first {
		t.Errorf("got the generations %d, %d and %d, want a new one only for the other input", first, repeat, other)
	}

	h.expect(h.do("token.create", "name", "reports", "once", "dialog"), http.StatusOK, "Save this token")
	restart()
	h.expect(h.do("token.create", "name", "reports", "once", "dialog"), http.StatusConflict, "already created the token")
	h.expect(h.do("token.create", "name", "reports", "expires-in", "1h", "once", "dialog"), http.StatusOK, "Save this token")
	list, err := h.client.Access(ctx)
	h.must(err)
	if made := slices.DeleteFunc(list.Tokens, func(t client.TokenInfo) bool { return t.Name != "reports" }); len(made) != 2 {
		t.Errorf("got %d tokens, want 2", len(made))
	}
}
