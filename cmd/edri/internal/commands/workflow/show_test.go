package workflow

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

// The timeline draws all of a history, also the events that no script reaches.
func TestTimeline(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	begin := timelineBegin
	r := client.Run{
		RunID: client.RunID{ID: "o-1", Number: 7}, Type: "fulfil", Version: 2, Status: workflows.Running, Busy: true, Worker: "w",
		Started: begin, Events: 20, Advance: 9, Correlation: "o-1", Attributes: map[string]any{"total": 7.0},
		Open: []client.OpenItem{
			{Kind: "timer", Seq: 4, Due: begin.Add(2 * time.Hour)}, {Kind: "child", Seq: 6, What: "c-1/9"}, {Kind: "timeout", Due: begin.Add(24 * time.Hour)},
		},
	}
	line := explain.NewTimeline(r, begin.Add(100*time.Second))
	for _, e := range []struct {
		at   int // seconds
		kind string
		data string
	}{
		{0, "started", `{"type":"fulfil"}`},
		{1, "step.failed", `{"seq":1,"name":"take","attempt":1,"started":"2026-01-01T00:00:00Z","error":{"type":"late","message":"not yet"},"retry_in":"1s"}`},
		{2, "timer.fired", `{"seq":1}`},
		{10, "step.completed", `{"seq":1,"name":"take","attempt":2,"started":"2026-01-01T00:00:02Z"}`},
		{10, "request.sent", `{"seq":2,"name":"price.asked","attempt":1}`},
		{12, "request.expired", `{"seq":2}`},
		{12, "request.sent", `{"seq":2,"name":"price.asked","attempt":2}`},
		{15, "request.completed", `{"seq":2}`},
		{15, "event.awaited", `{"seq":3,"type":"paid"}`},
		{20, "event.received", `{"seq":3}`},
		{20, "timer.set", `{"seq":4,"for":"2h0m0s"}`},
		{20, "step.started", `{"seq":5,"name":"once","attempt":1,"started":"2026-01-01T00:00:20Z"}`},
		{21, "step.failed", `{"seq":5,"name":"once","attempt":1,"started":"2026-01-01T00:00:20Z","error":{"type":"late","message":"not yet"},"blocks":true}`},
		{21, "paused", `{"reason":"step failed"}`},
		{30, "resumed", `{}`},
		{30, "child.started", `{"seq":6,"id":"c-1","type":"pack"}`},
		{40, "child.canceled", `{"seq":6}`},
		{50, "signal.received", `{"name":"approved"}`},
		{50, "update.accepted", `{"id":"u","name":"rename"}`},
		{60, "update.completed", `{"id":"u","error":{"type":"x","message":"no"}}`},
		{70, "worker.lost", `{}`},
		{80, "cancel.requested", `{"reason":"enough"}`},
		{80, "request.sent", `no JSON`},
		{85, "step.failed", `{"seq":7,"name":"ship","attempt":1,"started":"2026-01-01T00:01:20Z","error":{"type":"late","message":"not yet"},"retry_in":"5s"}`},
		{90, "timer.fired", `{"seq":7}`},
		{95, "step.heartbeat", `{"seq":8,"name":"copy","attempt":2,"started":"2026-01-01T00:01:25Z","heartbeat":{"rows":4100}}`},
	} {
		line.Add(timelineEvent(e.at, e.kind, e.data))
	}
	got := string(renderRun(r, line, 0))
	want, err := os.ReadFile(filepath.Join("testdata", "timeline.txt"))
	if err != nil {
		t.Fatal(err)
	}
	if got != string(want) {
		t.Errorf("the timeline is\n%s\nwant\n%s", got, want)
	}
	const long = "the history is long"
	if strings.Contains(got, long) {
		t.Errorf("20 events are long")
	}
	r.Events = longHistory
	if got := string(renderRun(r, line, 0)); !strings.Contains(got, long) {
		t.Errorf("%d events are not long:\n%s", r.Events, got)
	}
}

// A paused run is shown with the reason and the ways to go on.
func TestShowSaysWhyARunIsPaused(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct{ data, want string }{
		"by its code that diverges": {
			`{"reason":"divergence","details":{"seq":1,"revision":4,"recorded":"step.completed 1 \"take\"","asked":"timer.set 1"}}`, `
paused
  why       divergence: the code asks for something other than what is recorded
  event     4
  recorded  step.completed 1 "take"
  asked     timer.set 1
  next      fix the code, then: edri workflow resume o-1
            or run it again from before that: edri workflow reset o-1 --revision 3
`},
		"by its code that diverges at the begin": {
			`{"reason":"divergence","details":{"seq":1,"revision":3,"recorded":"timer.set 1","asked":"nothing"}}`, `
paused
  why       divergence: the code asks for something other than what is recorded
  event     3
  recorded  timer.set 1
  asked     nothing
  next      fix the code, then: edri workflow resume o-1
`},
		"by a panic": {
			`{"reason":"panic","details":{"text":"no\nname","stack":"goroutine 7 [running]:\nruntime/debug.Stack()\n\t/go/stack.go:26 +0x5e\nworkflows.run.func1()\n\t/w/c.go:3 +0x1\npanic({0x1, 0x2})\n\t/go/panic.go:783 +0x132\nruntime.goPanicIndex(0x3)\n\t/go/panic.go:115 +0x1\nmain.price(...)\n\t/orders/main.go:12\nmain.fulfil({0x1})\n\t/orders/main.go:31 +0x8\nworkflows.call()\n\t/w/d.go:1 +0x2\nworkflows.main()\n\t/w/d.go:2 +0x2\n"}}`, `
paused
  why    panic: no\nname
  stack  main.price(...)
             /orders/main.go:12
         main.fulfil({0x1})
             /orders/main.go:31 +0x8
         workflows.call()
             /w/d.go:1 +0x2
         …
  next   fix the code, then: edri workflow resume o-1
         or run it again from an earlier point: edri workflow reset o-1 --revision N
         to find N: edri workflow history o-1
`},
		"by code that is stuck": {
			`{"reason":"stuck","details":{"text":"did not wait","stack":"goroutine 7 [sleep]:\ntime.Sleep(0x1)\n\t/go/time.go:3 +0x5e\nmain.fulfil({0x1})\n\t/orders/main.go:31 +0x8\n"}}`, `
paused
  why    stuck: did not wait
  stack  time.Sleep(0x1)
             /go/time.go:3 +0x5e
         main.fulfil({0x1})
             /orders/main.go:31 +0x8
  next   fix the code, then: edri workflow resume o-1
         or run it again from an earlier point: edri workflow reset o-1 --revision N
         to find N: edri workflow history o-1
`},
		"by a step": {
			`{"reason":"step failed","details":[{"seq":2,"name":"charge card","error":{"type":"late","message":"not yet"}},{"seq":3,"name":"ship","error":{"type":"broken","message":"no wheel"}}]}`, `
paused
  why   step failed
  step  2 charge card: late: not yet
  step  3 ship: broken: no wheel
  next  retry the step: edri workflow retry o-1
        or give its result yourself: edri workflow complete o-1 --step 'charge card' --seq 2 --result JSON
        or restart the run from before the step: edri workflow reset o-1 --seq 2
`},
		"by a limit": {
			`{"reason":"too_large","details":{"reason":"memo and attributes leave no room"}}`, `
paused
  why   too_large: memo and attributes leave no room
  next  fix the code, then: edri workflow resume o-1
        or run it again from an earlier point: edri workflow reset o-1 --revision N
        to find N: edri workflow history o-1
`},
		"by a missing permission": {
			`{"reason":"denied","details":{"reason":"token/shop lacks a right"}}`, `
paused
  why   denied: token/shop lacks a right
  next  add the permission to the worker's role, then: edri workflow resume o-1
`},
		"by a signal": {
			`{"reason":"invalid signal","details":{"reason":"input of signal approved: is a number, and not a text","signal":"approved"}}`, `
paused
  why    invalid signal: input of signal approved: is a number, and not a text
  event  5
  next   fix the code, then: edri workflow resume o-1
         or run it again from before that, without the signals since: edri workflow reset o-1 --revision 4 --drop-signals
`},
		"by a person": {
			`{"reason":"a count"}`, `
paused
  why   a count
  next  edri workflow resume o-1
`},
		"by a person who does not say why": {
			`{}`, `
paused
  why   by request
  next  edri workflow resume o-1
`},
		"by what is not known yet": {
			`{"reason":"tired","details":{"hours":[7]}}`, `
paused
  why      tired
  details  {"hours":[7]}
  next     edri workflow resume o-1
`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := client.Run{
				RunID: client.RunID{ID: "o-1", Number: 7}, Status: workflows.Running, Paused: true, Started: timelineBegin,
				History: []workflows.Range{{From: 1, To: 1}, {From: 3, To: 9}},
			}
			line := explain.NewTimeline(r, timelineBegin.Add(100*time.Second))
			line.Add(timelineEvent(10, "paused", `{"reason":"earlier"}`))
			line.Add(timelineEvent(20, "resumed", `{}`))
			for revision, name := range []string{3: "approved", 5: "approved", 6: "counted"} {
				came := timelineEvent(25, "signal.received", fmt.Sprintf(`{"name":%q}`, name))
				came.Revision = event.Revision(revision)
				line.Add(came)
			}
			line.Add(timelineEvent(30, "paused", test.data))
			if got := string(renderRun(r, line, 0)); !strings.HasSuffix(got, test.want) {
				t.Errorf("it shows\n%s\nwant at its end%s", got, test.want)
			}
			line.Add(timelineEvent(40, "resumed", `{}`))
			r.Paused = false
			if got := string(renderRun(r, line, 0)); strings.Contains(got, "\npaused\n") {
				t.Errorf("a run that goes on shows\n%s", got)
			}
		})
	}
}

var timelineBegin = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// timelineEvent is an event of a history, so many seconds from its begin.
func timelineEvent(at int, kind, data string) *event.Recorded {
	return &event.Recorded{Event: event.Event{
		Type: workflows.HistoryPrefix + kind, Time: timelineBegin.Add(time.Duration(at) * time.Second), Data: []byte(data),
	}}
}

// shownAs returns the text that shows a run 100 s after its begin: the head, and the
// timeline with the rest.
func shownAs(t *testing.T, r client.Run, history ...*event.Recorded) (head, rest string) {
	t.Helper()
	line := explain.NewTimeline(r, timelineBegin.Add(100*time.Second))
	for _, e := range history {
		line.Add(e)
	}
	shown := string(renderRun(r, line, 0))
	if strings.Contains(shown, " \n") {
		t.Errorf("a line ends with a blank:\n%s", shown)
	}
	head, rest, _ = strings.Cut(shown, "\n\n")
	return head, rest
}

func runOf(status workflows.Status) client.Run {
	r := client.Run{RunID: client.RunID{ID: "o-1", Number: 7}, Status: status, Started: timelineBegin}
	if status != workflows.Running {
		r.Ended = timelineBegin.Add(100 * time.Second)
	}
	return r
}

func stamped(e *event.Recorded, at int) *event.Recorded {
	e.Stamp = timelineBegin.Add(time.Duration(at) * time.Second)
	return e
}

func wantShown(t *testing.T, got, want string) {
	t.Helper()
	if got != strings.TrimPrefix(want, "\n") {
		t.Errorf("it shows\n%s\nwant%s", got, want)
	}
}

func TestShowCountsCommits(t *testing.T) {
	t.Parallel()
	for advance, want := range []string{"0 commits", "1 commit", "2 commits"} {
		r := client.Run{RunID: client.RunID{ID: "o-1", Number: 7}, Status: workflows.Running, Events: 3, Advance: uint64(advance)}
		if got := string(renderRun(r, explain.NewTimeline(r, timelineBegin), 0)); !strings.Contains(got, "  3 in "+want+"\n") {
			t.Errorf("it shows\n%s\nwant %s", got, want)
		}
	}
}

func TestShowLeavesNothingOpenOfARunThatHasEnded(t *testing.T) {
	t.Parallel()
	_, got := shownAs(t, runOf(workflows.Failed),
		timelineEvent(0, "timer.set", `{"seq":1,"for":"20s"}`),
		timelineEvent(0, "step.failed", `{"seq":2,"name":"ship","attempt":1,"started":"2026-01-01T00:00:00Z","error":{"type":"late","message":"not yet"},"retry_in":"5s"}`),
		timelineEvent(50, "step.heartbeat", `{"seq":3,"name":"copy","attempt":1,"started":"2026-01-01T00:00:00Z","heartbeat":7}`),
		timelineEvent(50, "child.started", `{"seq":4,"id":"c-1","type":"pack","on_close":"terminate"}`),
		timelineEvent(50, "child.started", `{"seq":5,"id":"c-2","type":"pack","on_close":"abandon"}`),
		timelineEvent(50, "update.accepted", `{"id":"u","name":"rename"}`),
		timelineEvent(75, "paused", `{"reason":"a count"}`),
	)
	wantShown(t, got, `
WHAT    NAME      NO  TRIES  AT      TOOK                                     STATE
timer   20s       1          +0s     1m40s  ████████████████████████████████  unfinished
step    ship      2   1      +0s     1m40s  ████████████████████████████████  failed: late: not yet, unfinished
step    copy      3   1      +0s     1m40s  ████████████████████████████████  at 7, unfinished
child   pack c-1  4          +50s    50s    ················████████████████  unfinished
child   pack c-2  5          +50s    50s    ················████████████████  abandoned
update  rename               +50s    50s    ················████████████████  unfinished
pause   a count              +1m15s  25s    ························████████  unfinished
`)
}

// A step that runs at most once fails when its worker is lost: its history says no more than that.
func TestShowOfAStepWhoseOutcomeIsUnknown(t *testing.T) {
	t.Parallel()
	r := runOf(workflows.Failed)
	r.Err = workflows.NewError("sold out", "no lamp", map[string]int{"left": 0})
	head, got := shownAs(t, r,
		timelineEvent(0, "step.started", `{"seq":1,"name":"charge","attempt":1,"started":"2026-01-01T00:00:00Z"}`),
		timelineEvent(0, "step.heartbeat", `{"seq":2,"name":"copy","attempt":1,"started":"2026-01-01T00:00:00Z","heartbeat":7}`),
		timelineEvent(50, "worker.lost", `{}`),
	)
	wantShown(t, got, `
WHAT         NAME    NO  TRIES  AT    TOOK                                     STATE
step         charge  1   1      +0s   50s    ████████████████················  failed: edri.outcome_unknown
step         copy    2   1      +0s   1m40s  ████████████████████████████████  at 7, unfinished
worker lost                     +50s         ················█···············
`)
	if want := "\nerror     sold out: no lamp\ndetails   {\"left\":0}"; !strings.HasSuffix(head, want) {
		t.Errorf("its head is\n%s\nwant at its end%s", head, want)
	}
}

// The attempts of a step after a retry have a line of their own.
func TestShowOfARunThatWasRetried(t *testing.T) {
	t.Parallel()
	failed := timelineEvent(50, "step.failed", `{"seq":1,"name":"charge","attempt":2,"started":"2026-01-01T00:00:00Z","error":{"type":"late","message":"not yet"}}`)
	failed.Revision = 2
	_, got := shownAs(t, runOf(workflows.Completed), failed,
		timelineEvent(50, "reset", `{"from":"6","revision":2,"reason":"again","failures":[2]}`),
		timelineEvent(100, "step.completed", `{"seq":1,"name":"charge","attempt":1,"started":"2026-01-01T00:00:50Z"}`),
	)
	wantShown(t, got, `
WHAT   NAME    NO  TRIES  AT    TOOK                                    STATE
step   charge  1   2      +0s   50s   ████████████████················  failed: late: not yet, tried again
retry  again              +50s        ················█···············  retried
step   charge  1   1      +50s  50s   ················████████████████  completed
`)
}

func TestShowOfStepsThatAPersonCompleted(t *testing.T) {
	t.Parallel()
	_, got := shownAs(t, runOf(workflows.Completed),
		timelineEvent(10, "step.failed", `{"seq":1,"name":"charge","attempt":2,"started":"2026-01-01T00:00:00Z","retry_in":"1h","error":{"type":"late","message":"not yet"}}`),
		timelineEvent(50, "step.resolved", `{"seq":1,"name":"charge","result":7,"reason":"they rang"}`),
		timelineEvent(50, "timer.canceled", `{"seq":1}`),
		timelineEvent(60, "step.resolved", `{"name":"ship","error":{"type":"lost","message":"at sea"}}`),
		timelineEvent(70, "step.resolved", `{"seq":1,"name":"charge","result":8}`),
	)
	wantShown(t, got, `
WHAT  NAME    NO  TRIES  AT      TOOK                                    STATE
step  charge  1   2      +0s     50s   ████████████████················  completed by a person: they rang
step  ship               +1m           ···················█············  failed: lost: at sea, given by a person
step  charge             +1m10s        ······················█·········  given a result by a person, after it had ended
`)
}
