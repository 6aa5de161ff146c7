package machine

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
)

// waits asks for one of each that a run can wait for, all at once.
var waits = define("waits", 1, func(ctx Context, _ struct{}) (string, error) {
	step := testStep{&Step{Name: "step"}}
	if err := get(ctx, step.Start(ctx, "first")); err != nil {
		return "", err
	}
	timer := StartTimer(ctx, time.Hour)
	next := AwaitEvent(ctx, Match{Type: "paid", Values: map[string]string{"/order": "7"}})
	child, _ := StartChild(ctx, "other", nil, ChildOptions{ID: "child"})
	request := StartRequest(ctx, "price", RequestOptions{}, "lamp")
	again := step.Start(ctx, "second")
	for _, err := range []error{get(ctx, timer), get(ctx, next), get(ctx, child), get(ctx, request), get(ctx, again)} {
		if err != nil {
			return "", err
		}
	}
	return "all", nil
})

// told renders a history of which each line is a kind and its data.
func told(lines ...string) []event.Recorded {
	list := make([]event.Recorded, len(lines))
	for i, line := range lines {
		kind, data, _ := strings.Cut(line, " ")
		list[i] = event.Recorded{
			Event:    event.Event{Type: run.HistoryPrefix + kind, Data: []byte(data), Time: time.Unix(int64(i), 0).UTC()},
			Revision: event.Revision(i + 1), Stream: run.HistoryStream("r"),
		}
	}
	return list
}

var beforeReset = []string{
	`started {"type":"waits","version":1,"seed":"1"}`,
	`step.completed {"seq":1,"name":"step","attempt":1,"started":"2026-01-01T00:00:00Z"}`,
	`timer.set {"seq":2,"for":"1h0m0s"}`,
	`event.awaited {"seq":3,"type":"paid","match":{"/order":"7"}}`,
	`child.started {"seq":4,"id":"child","type":"other","on_close":"terminate"}`,
	`request.sent {"seq":5,"name":"price","attempt":1,"timeout":"30s"}`,
	`step.failed {"seq":6,"name":"step","attempt":1,"started":"2026-01-01T00:00:00Z","error":{"type":"x","message":""},"retry_in":"1h0m0s","heartbeat":5}`,
	`reset {"from":"3","revision":7}`,
}

func TestARunThatWasResetAsksAgainForWhatItWaitsFor(t *testing.T) {
	t.Parallel()
	m := New(waits, run.Run{ID: "r", Number: 9, Type: "waits", Version: 1}, Config{StuckAfter: time.Minute})
	defer m.Close()
	err := m.Replay(func(yield func(event.Recorded, error) bool) {
		for _, e := range told(beforeReset...) {
			if !yield(e, nil) {
				return
			}
		}
	}, time.Time{})
	if err != nil || m.outcome.halt != nil {
		t.Fatalf("replay: %v, %+v", err, m.outcome.halt)
	}
	var got []string
	records, _ := m.recorder.take(len(m.recorder.out), &new(run.Advance).Effects)
	for _, r := range records {
		got = append(got, fmt.Sprintf("%s %T", r.Kind, r.Do))
		if c, ok := r.Do.(run.SendRequest); ok && c.Event.ID != "9/5/1" {
			t.Errorf("the request has the id %q", c.Event.ID)
		}
	}
	want := "timer.set run.SetTimer; event.awaited run.AwaitEvent; child.started run.StartChild; request.sent run.SendRequest"
	if s := strings.Join(got, "; "); s != want {
		t.Errorf("asked again for\n\t%s, want\n\t%s", s, want)
	}
	if o := m.ops.open[6]; o.state != opAsked || o.attempt != 2 || o.heartbeat != nil || !slices.Contains(m.steps.todo, o) {
		t.Errorf("the step that was to be tried again: %+v", o)
	}
}

func TestARunThatWasResetIsReplayed(t *testing.T) {
	t.Parallel()
	history := append([]string{}, beforeReset...)
	history = append(history, beforeReset[2:6]...)
	history = append(history,
		`timer.fired {"seq":2}`,
		`step.completed {"seq":6,"name":"step","attempt":2,"started":"2026-01-01T00:00:00Z"}`,
	)
	if err := Check(waits, told(history...)); err != nil {
		t.Error(err)
	}
	history[8] = `timer.canceled {"seq":2}`
	if err := Check(waits, told(history...)); err == nil {
		t.Error("what was asked again for is not held to what is recorded")
	}
}

// A problem and the result of a step came together, the code was called once with both, and then
// asked for the next try of the request. The reset has cut this off.
func TestAResetBetweenTheInputsOfOneCall(t *testing.T) {
	t.Parallel()
	both := define("both", 1, func(ctx Context, _ struct{}) (string, error) {
		retry := Retry{Initial: time.Minute}
		price := StartRequest(ctx, "price", RequestOptions{Retry: retry}, "lamp")
		step := testStep{&Step{Name: "step", Options: StepOptions{Retry: retry}}}.Start(ctx, "x")
		return "", errors.Join(get(ctx, price), get(ctx, step))
	})
	history := []string{
		`started {"type":"both","version":1,"seed":"1"}`,
		`request.sent {"seq":1,"name":"price","attempt":1,"timeout":"30s"}`,
		`signal.received {"name":"word"}`,
		`request.completed {"seq":1,"position":5,"response":{"specversion":"1.0","id":"a","source":"/s","type":"price.response","datacontenttype":"application/problem+json","data":{"status":500,"title":"not yet"}}}`,
		`step.failed {"seq":2,"name":"step","attempt":1,"started":"2026-01-01T00:00:00Z","error":{"type":"x","message":""},"retry_in":"1m0s"}`,
		`reset {"from":"3","revision":5}`,
	}
	if err := Check(both, told(history...)); err != nil {
		t.Error(err)
	}
	if err := Check(both, told(append(history[:4:4], `reset {"from":"3","revision":4}`)...)); err != nil {
		t.Errorf("without the step: %v", err)
	}
}

func TestAnAtMostOnceStepRestartsWhereTheHistorySays(t *testing.T) {
	pay := testStep{&Step{Name: "pay", Options: StepOptions{Retry: Retry{Attempts: 1}}}}
	order := define("order", 1, func(ctx Context, _ struct{}) (int, error) {
		wait, paid := StartTimer(ctx, time.Hour), pay.Start(ctx, 0)
		if err := get(ctx, wait); err != nil {
			return 0, err
		}
		return Get[int](ctx, paid)
	})
	const (
		timer  = `timer.set {"seq":1,"for":"1h0m0s"}`
		fired  = `timer.fired {"seq":1}`
		start  = `step.started {"seq":2,"name":"pay","attempt":1}`
		queued = `permit.asked {"seq":2,"name":"pay","attempt":1,"queue":"bank"}`
		reset  = `reset {}`
		retry  = `reset {"retry":true,"failures":[4]}`
	)
	for _, failure := range []string{`worker.lost {}`, `step.resolved {"name":"pay","error":{"type":"down"}}`} {
		for name, rest := range map[string][]string{
			"not at a reset":              {reset, timer, fired, retry, start},
			"not at a paused run's retry": {`retry.requested {}`, fired, retry, start},
			"at a reset":                  {reset, timer, retry, start, timer},
			"in its queue at a reset":     {reset, timer, retry, queued, timer},
		} {
			lines := append([]string{`started {"type":"order","version":1,"seed":"1"}`, timer, start, failure}, rest...)
			if err := Check(order, told(lines...)); err != nil {
				t.Errorf("%s, after %s: %v", name, failure, err)
			}
		}
	}
}
