package recipes

import (
	"cmp"
	"encoding/json"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/workflows"
)

// After each way to change a run's status, the table must equal the list of runs.
func agreesWithTheList(t *testing.T, r *Recipe) {
	r.TypeAll()
	l := newLives(t, r)
	ctx := t.Context()
	agrees := func(id, statuses string) {
		t.Helper()
		l.are(id, statuses)
		l.handled("run-status")
		table, list := map[string]string{}, map[string]string{}
		for entry, err := range l.Bucket("default").List(ctx, "runs/", client.KeyReadOptions{}) {
			must(t, err)
			var row struct{ Workflow, Status string }
			must(t, json.Unmarshal(entry.Value, &row))
			table[entry.Key] = row.Workflow + " " + row.Status
		}
		for _, run := range l.runs("") {
			list[fmt.Sprintf("runs/%s/%d", run.ID, run.Number)] = run.Type + " " + statusOf(run)
		}
		equal(t, "the table when "+id+" is "+statuses, table, list)
	}
	do := func(command, id, statuses string) {
		t.Helper()
		r.Run("edri workflow " + command + " '" + id + "'")
		agrees(id, statuses)
	}
	reset := func(id string) string {
		runs := l.runs(id)
		return fmt.Sprint("reset --revision ", runs[len(runs)-1].History[0].From)
	}

	l.start("a/1", "wait")
	agrees("a/1", "running")
	must(t, l.PauseRun(ctx, client.RunID{ID: "a/1"}, "audit"))
	agrees("a/1", "paused")
	must(t, l.ResumeRun(ctx, client.RunID{ID: "a/1"}, ""))
	agrees("a/1", "running")
	l.signal("a/1", "pay")
	agrees("a/1", "continued completed")

	l.start("reused", "wait")
	l.start("reused", "wait", workflows.Start{Conflict: workflows.ConflictTerminate})
	agrees("reused", "terminated running")
	do("pause", "reused", "terminated paused")
	do(reset("reused"), "reused", "terminated terminated running")
	do("cancel", "reused", "terminated terminated canceled")
	do(reset("reused")+" --accept decided", "reused", "terminated terminated canceled running")
	do("pause", "reused", "terminated terminated canceled paused")
	do("terminate", "reused", "terminated terminated canceled terminated")

	l.start("front", "wait", workflows.Start{Type: "queued"})
	l.start("behind", "pay", workflows.Start{Type: "queued"})
	agrees("behind", "running")
	l.signal("front", "")
	agrees("behind", "completed")
	l.start("delayed", "pay", workflows.Start{Delay: time.Hour})
	do("cancel", "delayed", "canceled")
	l.start("late", "wait", workflows.Start{Timeout: 100 * time.Millisecond})
	agrees("late", "timed_out")

	l.start("parent", "parent")
	agrees("canceled child", "running")
	r.Run("edri workflow terminate parent")
	l.are("stopped child", "terminated")
	agrees("canceled child", "canceled")

	for id, mode := range map[string]string{"retried": "fail", "bulk": "fail", "dismissed": "fail", "stuck": "pause", "helped": "pause"} {
		l.start(id, mode)
		agrees(id, map[string]string{"fail": "failed", "pause": "paused"}[mode])
	}
	r.Crash("status.py")
	l.mended.Store(true)
	do("dismiss", "dismissed", "failed")
	do("retry --note mended", "retried", "failed completed")
	do("retry", "stuck", "completed")
	do(`complete --step pause --result '"by hand"'`, "helped", "completed")
	_, err := l.StartBulkRepair(ctx, workflows.BulkRepair{Workflow: life}, "")
	must(t, err)
	agrees("bulk", "failed completed")

	l.start("deployed", "deploy")
	l.hasPaid("deployed")
	l.deploy("new")
	l.signal("deployed", "")
	agrees("deployed", "paused")
	l.deploy("old")
	do("resume", "deployed", "completed")

	allSDKsReadTheSame(t, l)

	l.start("expired", "pay", workflows.Start{Type: "brief"})
	l.are("expired", "")
	l.handled("run-status")
	r.Run("edri workflow rm dismissed && edri streams purge --stream-prefix run/dismissed && edri retention erase")
	r.Run("python3 prune.py")
	agrees("dismissed", "")
}

// allSDKsReadTheSame compares what the three SDKs make of the run events in the journal, which must have every kind.
func allSDKsReadTheSame(t *testing.T, l *lives) {
	var rows []any
	var kinds []string
	lines := map[string]bool{}
	for e, err := range l.Read(t.Context(), client.Query{StreamPrefix: "run/"}) {
		must(t, err)
		change, err := workflows.ParseRunEvent(e.Event)
		equal(t, "a run event of type "+e.Type, err == nil, slices.Contains(workflows.RunEventTypes(), e.Type))
		if err != nil {
			continue
		}
		failure := cmp.Or(change.Error, new(workflows.Error))
		rows = append(rows, []any{
			change.Kind, change.Workflow, change.Run.ID, change.Run.Number, change.Status, change.Paused, change.Blocked,
			change.Reason, change.Previous, change.Input, change.Result, failure.Type, failure.Message, failure.Details,
		})
		kinds = append(kinds, e.Type)
		lines[strings.Join(strings.Fields(fmt.Sprintf("%s %s blocked=%t previous=%t %s %s %s %s %s %s", change.Run.ID, change.Kind, change.Blocked,
			change.Previous != 0, change.Reason, string(change.Input), string(change.Result), failure.Type, failure.Message, string(failure.Details))), " ")] = true
	}
	slices.Sort(kinds)
	equal(t, "kinds", slices.Compact(kinds), workflows.RunEventTypes())
	for _, want := range []string{
		`a/1 started blocked=false previous=false "wait"`,
		`a/1 paused blocked=false previous=false audit`,
		`a/1 continued blocked=false previous=false "pay"`,
		`a/1 started blocked=false previous=true "pay"`,
		`a/1 completed blocked=false previous=false "paid"`,
		`retried failed blocked=false previous=false down the bank is down [503]`,
		`retried reset blocked=false previous=true mended`,
		`stuck paused blocked=true previous=false step failed`,
		`deployed paused blocked=true previous=false divergence`,
		`late timed_out blocked=false previous=false the run took longer than it may`,
	} {
		if !lines[want] {
			t.Errorf("no event is %s: %v", want, lines)
		}
	}

	want, err := json.Marshal(rows)
	must(t, err)
	testdata, err := filepath.Abs("testdata")
	must(t, err)
	l.r.installSDK(programs)
	l.r.Run("cp '" + testdata + "'/run_events.* .")
	for _, program := range []string{"python3 run_events.py", "node run_events.mjs"} {
		got := items[any](t, l.r.Run(program))
		equal(t, "events of "+program, len(got), len(rows))
		for i, row := range items[any](t, string(want))[:min(len(got), len(rows))] {
			equal(t, program, got[i], row)
		}
	}
}

func alertsOnce(t *testing.T, r *Recipe) {
	r.Service.Hold(func(_, _ string) bool { return true })
	r.TypeAll()
	r.Await("the alert is being sent", func() bool { return r.Service.Held() > 0 })
	r.Service.Hold(nil)
	r.Crash("alerts.py")

	l := newLives(t, r)
	for _, run := range []struct{ id, mode, status string }{
		{"paid", "pay", "completed"},
		{`a "fäiled" one`, "fail", "failed"},
		{"stuck", "pause", "paused"},
		{"declined", "decline", "failed"},
		{"fallback", "fallback", "completed"},
		{"audited", "wait", "running"},
	} {
		l.start(run.id, run.mode)
		l.are(run.id, run.status)
	}
	r.Run("edri workflow pause audited && edri workflow terminate audited")
	l.start("late", "wait", workflows.Start{Timeout: 100 * time.Millisecond})
	l.start("owing", "owe")
	l.hasPaid("owing")
	r.Run("edri workflow terminate owing --reason enough")
	l.start("deployed", "deploy")
	l.hasPaid("deployed")
	l.deploy("new")
	l.signal("deployed", "")
	l.are("deployed", "paused")
	l.are("late", "timed_out")
	l.handled("run-alerts")

	// These runs are dealt with before the handler hears of them.
	r.Run("edri subscriptions pause run-alerts")
	for _, id := range []string{"dismissed", "deleted"} {
		l.start(id, "fail")
		l.are(id, "failed")
	}
	r.Run("edri workflow dismiss dismissed && edri workflow rm deleted && edri subscriptions resume run-alerts")
	l.handled("run-alerts")

	number := regexp.MustCompile(`/\d+ `)
	var got []string
	for _, text := range items[string](t, "["+strings.Join(r.Service.Applied("/alerts"), ",")+"]") {
		got = append(got, number.ReplaceAllString(strings.TrimPrefix(text, life+" "), " "))
	}
	slices.Sort(got)
	equal(t, "alerts", got, []string{
		`a "fäiled" one failed: down: the bank is down`,
		"checkout order-2 failed: declined: the amount is above the card's limit",
		"deleted failed: down: the bank is down",
		"deployed paused: divergence",
		"late timed_out: the run took longer than it may",
		"owing terminated: enough",
		"stuck paused: step failed",
	})
	equal(t, "the second handler sent the same alert", r.Service.Repeats() > 0, true)
}
