package server

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/runoutput"
	"github.com/edri-io/edri/workflows"
)

var speak = workflows.NewStep("speak", func(ctx context.Context, text string) (string, error) {
	return text, workflows.Output(ctx, text)
}, workflows.StepOptions{Retry: workflows.Retry{Attempts: 1}})

// workAs runs a worker until stop is called or the test ends.
func (g *gate) workAs(as string, flows ...workflows.Defined) (stop func()) {
	ctx, cancel := context.WithCancel(g.ctx)
	runner := must[*workflows.Runner](g.T)(workflows.NewRunner(workflows.Config{Logger: slog.New(slog.DiscardHandler)}, flows...))
	c := g.as(as)
	var running sync.WaitGroup
	running.Go(func() { _ = runner.Run(ctx, c) })
	stop = func() { cancel(); running.Wait() }
	g.Cleanup(stop)
	return stop
}

func (g *gate) startFlow(flow *workflows.Function[string, string], id, input string) workflows.RunOf[string] {
	return must[workflows.RunOf[string]](g.T)(flow.Start(g.ctx, g.admin, input, workflows.StartOptions{ID: id}))
}

// wantSecrets checks which of the words "red" and "blue" a query reveals.
func (g *gate) wantSecrets(as string, q client.Query, want string) {
	g.Helper()
	var data, got []string
	for _, e := range g.read(as, q) {
		data = append(data, string(e.Data))
	}
	for _, secret := range []string{"red", "blue"} {
		if strings.Contains(strings.Join(data, ""), `"`+secret+`"`) {
			got = append(got, secret)
		}
	}
	if strings.Join(got, " ") != want {
		g.Errorf("%s finds %q in the stream %q, want %q", as, got, q.Stream, want)
	}
}

func TestRunsWithOneIDShowEachTeamOnlyItsOwnEvents(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	var runs []client.RunID
	for _, team := range []string{"red", "blue"} {
		flow := workflows.Define(team+".größe", 1, speak.Do) // the source of its events has the name escaped
		g.role(team, "read workflows "+team+".*")
		g.role(team+"-worker", "define,work workflows "+team+".*")
		g.workAs(team+"-worker", flow)
		run := g.startFlow(flow, "shared", team)
		must[string](t)(run.Result(g.ctx))
		runs = append(runs, run.RunID())
	}
	history, output := client.Query{Stream: "run/shared"}, client.Query{Stream: "output/shared"}
	g.role("starter", "start,signal,define workflows *")
	g.role("all", "read workflows *")
	for as, want := range map[string]string{"red": "red", "blue": "blue", "all": "red blue"} {
		for _, q := range []client.Query{history, output, {}} {
			g.wantSecrets(as, q, want)
		}
	}
	g.wantSecrets("starter", client.Query{}, "")
	for _, stream := range []string{history.Stream, output.Stream} {
		if got, answer := g.send(g.ctx, "starter", http.MethodGet, "/v1/events?stream="+stream, "", nil); got != http.StatusForbidden {
			t.Errorf("a caller who may read no workflow reads %s: %d %s", stream, got, answer)
		}
	}
	g.wantSecrets("red-worker", history, "red")
	g.wantSecrets("red-worker", output, "")
	first := g.read("red", history)[0].Position
	for as, want := range map[string]event.Code{"red": "", "blue": event.CodeNotFound} {
		_, got := g.as(as).Get(g.ctx, first, client.ReadOptions{})
		_, told := g.as(as).Story(g.ctx, first, client.Linearizable)
		if event.CodeOf(got) != want || event.CodeOf(told) != want {
			t.Errorf("%s gets red's event: %v, and its story: %v; want %q", as, got, told, want)
		}
	}

	part := func(run uint64) event.Event {
		origin := runoutput.Origin{Run: run, History: []runoutput.Range{{1, 1}}}
		return runoutput.Data{Origin: origin, Try: "late", Items: []json.RawMessage{[]byte(`"red"`)}}.Part()
	}
	otherType, otherSource := part(runs[0].Number), part(runs[0].Number)
	otherType.Type, otherSource.Source = "order.placed", "/blue"
	for i, e := range []event.Event{part(runs[1].Number), part(0), part(99), otherType, otherSource} {
		if err := g.as("red-worker").AppendOutput(g.ctx, output.Stream, e); event.CodeOf(err) != event.CodeDenied {
			t.Errorf("event %d, which is not red's output: %v", i, err)
		}
	}
	for as, stream := range map[string]string{"red-worker": "output/other", "red": output.Stream} {
		if err := g.as(as).AppendOutput(g.ctx, stream, part(runs[0].Number)); event.CodeOf(err) != event.CodeDenied {
			t.Errorf("%s appends to %s: %v", as, stream, err)
		}
	}

	must[client.Retention](t)(g.admin.SetRetention(g.ctx, client.RetentionChange{KeepRunHistory: new(true)}))
	// A deleted run's events do not pass to the next run with its id, even if they were written late.
	g.fine(g.as("red-worker").AppendOutput(g.ctx, output.Stream, part(runs[0].Number)), g.admin.DeleteRun(g.ctx, runs[0]))
	g.wantSecrets("blue", output, "blue")
	g.wantSecrets("blue", history, "blue")

	g.fine(g.admin.PurgeStream(g.ctx, output.Stream, 2))
	for as, want := range map[string]int{"blue": http.StatusGone, "red": http.StatusOK} {
		if got, answer := g.send(g.ctx, as, http.MethodGet, "/v1/events?stream=output/shared&from=1", "", nil); got != want {
			t.Errorf("%s reads the purged stream: %d %s, want %d", as, got, answer, want)
		}
	}
}

func TestWorkReplaysReadShowsAndControlRepairsARunWithAnotherTeamsChild(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	var fixed atomic.Bool
	pay := workflows.NewStep("pay", func(context.Context, string) (string, error) {
		if !fixed.Load() {
			return "", workflows.Final(errors.New("account XX00 is closed"))
		}
		return "paid", nil
	})
	child := workflows.Define("child", 1, func(ctx workflows.Context, _ string) (string, error) {
		if _, err := speak.Do(ctx, "blue"); err != nil {
			return "", err
		}
		return pay.Do(ctx, "")
	})
	parent := workflows.Define("parent", 1, func(ctx workflows.Context, in string) (string, error) {
		if _, err := speak.Do(ctx, in); err != nil {
			return "", err
		}
		return child.RunChild(ctx, "", workflows.ChildOptions{ID: "c"})
	})
	g.role("parents", "define,work workflows parent", "start workflows child")
	g.role("children", "define,work workflows child")
	g.role("viewer", "read workflows parent")
	g.role("fixer", "control workflows parent")
	g.fine(g.admin.Define(g.ctx, workflows.Definition{Name: "child", Version: 1}))
	g.workAs("children", child)
	stop := g.workAs("parents", parent)
	failed := g.startFlow(parent, "p", "red")
	if _, err := failed.Result(g.ctx); !strings.Contains(fmt.Sprint(err), "XX00") {
		t.Fatalf("the run ends with %v", err)
	}
	stop()
	g.workAs("parents", parent)
	fixed.Store(true)

	if outline := g.must("fixer", "Workflows/Get", `{"id":"p"}`); strings.Contains(outline, "XX00") || !strings.Contains(outline, "is hidden") {
		t.Errorf("control alone shows %s", outline)
	}
	fixer := g.as("fixer")
	for _, stream := range []string{"run/p", "output/p"} {
		if got, answer := g.send(g.ctx, "fixer", http.MethodGet, "/v1/events?stream="+stream, "", nil); got != http.StatusForbidden {
			t.Errorf("control alone reads %s: %d %s", stream, got, answer)
		}
	}
	if _, err := fixer.RetryFailedRun(g.ctx, client.RunID{ID: "c"}, "", ""); event.CodeOf(err) != event.CodeNotFound {
		t.Errorf("a retry of the other team's run: %v", err)
	}
	must[client.RunID](t)(fixer.RetryFailedRun(g.ctx, client.RunID{ID: "p"}, "", ""))
	must[string](t)(parent.Attach(g.admin, "p").Result(g.ctx))

	g.fine(g.admin.DeleteRun(g.ctx, failed.RunID())) // the retry keeps its history and output
	for stream, want := range map[string]string{"run/p": "red", "output/p": "red", "run/c": "", "output/c": "", "": "red"} {
		g.wantSecrets("viewer", client.Query{Stream: stream}, want)
	}
	g.wantSecrets("parents", client.Query{Stream: "run/c"}, "")
	must[client.RunID](t)(fixer.ResetRun(g.ctx, client.RunID{ID: "p"}, client.Reset{Revision: 1, Accept: workflows.AllRisks, Repeat: []string{"speak"}}))
	must[string](t)(parent.Attach(g.admin, "p").Result(g.ctx)) // the worker writes its output again
}
