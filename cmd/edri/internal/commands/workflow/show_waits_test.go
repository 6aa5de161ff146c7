package workflow

import (
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/workflows"
)

// Each thing that the run waits for is shown once, an event with the values that it
// must have.
func TestShowSaysWhatIsWaitedFor(t *testing.T) {
	t.Parallel()
	r := runOf(workflows.Running)
	r.Open = []client.OpenItem{{Kind: "event", Seq: 5, What: "visa.granted"}, {Kind: "event", Seq: 6, What: "paid"}, {Kind: "child", Seq: 7, What: "t6/9"}}
	_, got := shownAs(t, r,
		timelineEvent(0, "event.awaited", `{"seq":5,"type":"visa.granted","match":{"/id":"t9","/by":"c 1"}}`),
		timelineEvent(0, "event.awaited", `{"seq":6,"type":"paid","filter":{"prefix":{"subject":"c"}}}`),
		timelineEvent(0, "child.started", `{"seq":7,"id":"t6","type":"pack"}`),
	)
	_, got, _ = strings.Cut(got, "waits for\n")
	wantShown(t, got, `
  event  5  visa.granted, /by = "c 1", /id = "t9"
  event  6  paid, filter {"prefix":{"subject":"c"}}
  child  7  pack t6/9
`)
}

// The code's requests are drawn at the time of the request, not at that of the signal by
// which the code went on: a signal may wait for long while the run is paused. A blocked step
// that is to be tried again is under way.
func TestShowDrawsWhatCameOfAPause(t *testing.T) {
	t.Parallel()
	r := runOf(workflows.Running)
	r.Busy = true
	_, got := shownAs(t, r,
		timelineEvent(0, "step.failed", `{"seq":1,"name":"ship","attempt":2,"started":"2026-01-01T00:00:00Z","error":{"type":"late","message":"not yet"},"blocks":true}`),
		timelineEvent(0, "paused", `{"reason":"step failed"}`),
		stamped(timelineEvent(50, "resumed", `{"reason":"the road is free"}`), 50),
		stamped(timelineEvent(25, "signal.received", `{"name":"approved"}`), 50),
		stamped(timelineEvent(25, "request.sent", `{"seq":2,"name":"price.asked","attempt":1}`), 50),
		stamped(timelineEvent(50, "retry.requested", `{"reason":"the road is free"}`), 50),
		timelineEvent(75, "step.failed", `{"seq":3,"name":"bill","attempt":1,"started":"2026-01-01T00:00:50Z","error":{"type":"late","message":"not yet"},"retry_in":"9s"}`),
		timelineEvent(100, "timer.canceled", `{"seq":3}`),
	)
	wantShown(t, got, `
WHAT     NAME         NO  TRIES  AT    TOOK                                     STATE
step     ship         1   2      +0s   1m40s  ████████████████████████████████  failed: late: not yet, tried again
pause    step failed             +0s   50s    ████████████████················  resumed: the road is free
signal   approved                +25s         ········█·······················  taken
request  price.asked  2   1      +50s  50s    ················████████████████  open
step     bill         3   1      +50s  50s    ················████████████████  failed: late: not yet, canceled
`)
}

// A run that was reset is drawn from the begin of the history that it took over, and says so.
func TestShowOfAResetHasOneTimeBase(t *testing.T) {
	t.Parallel()
	r := runOf(workflows.Running)
	r.Started, r.Busy = timelineBegin.Add(50*time.Second), true
	head, got := shownAs(t, r,
		timelineEvent(0, "started", `{"type":"fulfil"}`),
		timelineEvent(0, "timer.set", `{"seq":1,"for":"1h0m0s"}`),
		timelineEvent(25, "step.completed", `{"seq":2,"name":"take","attempt":1,"started":"2026-01-01T00:00:00Z"}`),
		timelineEvent(50, "reset", `{"from":"3","revision":4,"reason":"again"}`),
		timelineEvent(50, "timer.set", `{"seq":1,"for":"1h0m0s"}`),
	)
	if want := "\ntook      50s, and 50s before it was reset, from which the timeline counts\n"; !strings.Contains(head+"\n", want) {
		t.Errorf("its head is\n%s\nwant in it%s", head, want)
	}
	wantShown(t, got, `
WHAT   NAME   NO  TRIES  AT    TOOK                                    STATE
timer  1h     1          +0s   50s   ████████████████················  asked again
step   take   2   1      +0s   25s   ████████························  completed
reset  again             +50s        ················█···············  from run 3 at event 4
timer  1h     1          +50s  50s   ················████████████████  open
`)
}

// A run of which nothing is open but its own timeout can be woken by a signal or an update alone.
func TestShowSaysThatARunWaitsForInput(t *testing.T) {
	t.Parallel()
	timeout := client.OpenItem{Kind: "timeout", Due: timelineBegin.Add(200 * time.Second)}
	for name, test := range map[string]struct {
		change func(*client.Run)
		want   string
	}{
		"with nothing open": {func(*client.Run) {}, "waits for\n  a signal or an update\n"},
		"with its timeout":  {func(r *client.Run) { r.Open = []client.OpenItem{timeout} }, "waits for\n  timeout      due 2026-01-01T00:03:20.000Z, in 1m40s\n  a signal or an update\n"},
		"with a timer":      {func(r *client.Run) { r.Open = []client.OpenItem{{Kind: "timer", Seq: 1}} }, "waits for\n  timer  1\n"},
		"for a signal":      {func(r *client.Run) { r.Signals = []string{"approved"} }, "waits for\n  signal    approved\n"},
		"for a signal, with a timer": {func(r *client.Run) {
			r.Open, r.Signals = []client.OpenItem{{Kind: "timer", Seq: 1}}, []string{"approved", "stop"}
		}, "waits for\n  timer   1\n  signal     approved\n  signal     stop\n"},
		"at work":            {func(r *client.Run) { r.Busy = true }, ""},
		"paused":             {func(r *client.Run) { r.Paused = true }, ""},
		"with what has come": {func(r *client.Run) { r.Unread = 1 }, ""},
		"that has ended":     {func(r *client.Run) { r.Status = workflows.Completed }, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := runOf(workflows.Running)
			test.change(&r)
			if _, rest := shownAs(t, r); rest != test.want {
				t.Errorf("it shows\n%q\nwant\n%q", rest, test.want)
			}
		})
	}
}

// A run at work says so, though nothing is recorded of the step that is under way.
func TestShowSaysWhoIsAtWork(t *testing.T) {
	t.Parallel()
	r := runOf(workflows.Running)
	r.Busy, r.Worker = true, "w-1"
	const line = "\nat work  worker w-1, since 1m20s: a step shows once something of it is recorded\n"
	began := stamped(timelineEvent(0, "started", `{}`), 20)
	if head, rest := shownAs(t, r, began); "\n"+rest != line {
		t.Errorf("it shows\n%s\n\n%s\nwant at its end%s", head, rest, line)
	}
	if _, rest := shownAs(t, r, began, timelineEvent(20, "step.started", `{"seq":1,"name":"once","attempt":1}`)); strings.Contains(rest, "at work") {
		t.Errorf("with a step that is known it shows\n%s", rest)
	}
	r.Busy = false
	if _, rest := shownAs(t, r, began); strings.Contains(rest, "at work") {
		t.Errorf("of a run that waits it shows\n%s", rest)
	}
}
