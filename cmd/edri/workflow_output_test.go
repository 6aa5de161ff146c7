package main

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/runoutput"
	"github.com/edri-io/edri/workflows"
)

// startChat starts the run c. Its first step writes a draft, and fails when retry is closed. The next attempt succeeds.
func startChat(r *restorable, retry <-chan struct{}) {
	answer := workflows.NewStep("answer", func(ctx context.Context, _ any) (any, error) {
		if workflows.Attempt(ctx) > 1 {
			return nil, errors.Join(workflows.Output(ctx, "Hello, "), workflows.Output(ctx, "world"))
		}
		err := workflows.Output(ctx, "a draft")
		select {
		case <-retry:
		case <-ctx.Done():
		}
		return nil, errors.Join(err, errors.New("the model is gone"))
	}, workflows.StepOptions{Retry: workflows.Retry{Initial: time.Millisecond}})
	bill := workflows.NewStep("bill", func(ctx context.Context, _ any) (string, error) {
		return "billed", errors.Join(workflows.Output(ctx, "cost:"), workflows.Output(ctx, map[string]int{"tokens": 2}))
	})
	chat := workflows.Define("chat", 1, func(ctx workflows.Context, _ any) (string, error) {
		if _, err := answer.Do(ctx, nil); err != nil {
			return "", err
		}
		return bill.Do(ctx, nil)
	})
	runner := sure(workflows.NewRunner(workflows.Config{Logger: slog.New(slog.DiscardHandler), Grace: 1}, chat))
	c, ended := r.client(io.Discard), make(chan error, 1)
	go func() { ended <- runner.Run(r.Context(), c) }()
	r.Cleanup(func() { <-ended })
	r.awaits(exitOK, "workflow start chat --id c")
}

func TestTheOutputOfARunHasOnlyTheLastAttemptOfEachStep(t *testing.T) {
	slow.Test(t)
	r, retry := newRestorable(t), make(chan struct{})
	startChat(r, retry)
	r.awaits(exitOK, "workflow output c", "a draft\n") // it does not wait for the run's end
	close(retry)
	if got := r.says(exitOK, "workflow result c"); got != "\"billed\"\n" {
		t.Errorf("the result is %q", got)
	}
	for _, command := range []string{"workflow output c", "workflow output c --follow"} {
		if got, want := r.says(exitOK, command), "Hello, world\ncost:\n{\"tokens\":2}\n"; got != want {
			t.Errorf("%s: got %q, want %q", command, got, want)
		}
	}
	var parts []workflows.OutputPart
	if err := json.Unmarshal([]byte(r.says(exitOK, "workflow output c -o json")), &parts); err != nil || len(parts) < 2 {
		t.Fatalf("got the parts %v, %v", parts, err)
	}
	if last := parts[len(parts)-1]; last.Step != "bill" || !last.Done {
		t.Errorf("the last part is %+v", last)
	}
	r.says(exitNotFound, "workflow output nobody")
}

func TestFollowedOutputSaysWhatARetryReplaces(t *testing.T) {
	slow.Test(t)
	r, retry := newRestorable(t), make(chan struct{})
	startChat(r, retry)
	printed, out := io.Pipe()
	env := func(name string) (string, bool) {
		value, ok := map[string]string{"EDRI_URL": r.address}[name]
		return value, ok
	}
	go func() {
		defer out.Close()
		if code := run(t.Context(), strings.Fields("workflow output c -f"), env, nil, out, out); code != exitOK {
			t.Errorf("exit code %d", code)
		}
	}()
	draft := make([]byte, len("a draft"))
	sure(io.ReadFull(printed, draft))
	close(retry)
	got := string(draft) + string(sure(io.ReadAll(printed)))
	want := "a draft\ndiscard the output of step answer above: that attempt does not count\nHello, world\ncost:\n{\"tokens\":2}\n"
	if got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestTheOutputOfOverlappingCallsIsPrintedCallByCall(t *testing.T) {
	slow.Test(t)
	r := newRestorable(t)
	r.startRuns("o-1")
	c := r.client(io.Discard)
	started := sure(c.Run(t.Context(), client.RunID{ID: "o-1"}, client.Linearizable))
	counts := map[string]int{}
	for _, item := range [][2]string{{"a", `"one"`}, {"b", `"two"`}, {"a", `1`}, {"b", `""`}, {"b", `"three"`}, {"a", `"four"`}} {
		call := item[0]
		origin := runoutput.Origin{Run: started.Number, Call: call, History: []runoutput.Range{{1, 1}}}
		part := runoutput.Data{Origin: origin, Try: call, Index: counts[call], Items: []json.RawMessage{[]byte(item[1])}}.Part()
		sure(c.Append(t.Context(), workflows.OutputStream("o-1"), event.ExpectAny, part))
		counts[call]++
	}
	if got, want := r.says(exitOK, "workflow output o-1"), "one\n1\nfour\ntwothree\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestARunWithoutOutputPointsToItsResult(t *testing.T) {
	slow.Test(t)
	r := newRestorable(t)
	r.startRuns("o-1")
	r.says(exitOK, "workflow output o-1", "has no output", "edri workflow result o-1")
	r.says(exitOK, "workflow output o-1 -o json", "[]")
}
