package consoletest

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/workflows"
)

// Order is the input of the workflow fulfil.
type Order struct {
	Customer string `json:"customer"`
	// Fault says how the step charge fails: "blocks", "retries" or "fails". With "panics" the code panics, and
	// with "waits" the run waits for the signal approved. Error is the message of the failure.
	Fault string `json:"fault,omitempty"`
	Error string `json:"error,omitempty"`
}

// define returns the workflows. The run of import has as many steps as its input says, and its tenth step fails.
func (s *Scene) define() []workflows.Defined {
	step := func(name string, took time.Duration, failsOnce bool) workflows.Step[string, map[string]string] {
		return workflows.NewStep(name, func(ctx context.Context, item string) (map[string]string, error) {
			time.Sleep(took)
			if failsOnce && workflows.Attempt(ctx) == 1 {
				return nil, errors.New("the depot did not answer")
			}
			return map[string]string{"item": item}, nil
		}, workflows.StepOptions{Retry: workflows.Retry{Initial: 20 * time.Millisecond}})
	}
	check, reserve := step("check address", 5*time.Millisecond, false), step("reserve desk", 10*time.Millisecond, true)
	charge := workflows.NewStep("charge", func(_ context.Context, o Order) (string, error) {
		time.Sleep(10 * time.Millisecond)
		if o.Error != "" && !s.Mended.Load() {
			return "", workflows.NewError("bank", o.Error, map[string]string{"customer": o.Customer})
		}
		return "receipt 4711", nil
	})
	retries := map[string]workflows.Retry{
		"blocks":  {Initial: 15 * time.Millisecond, Attempts: 3, Exhausted: workflows.Pause},
		"fails":   {Initial: time.Millisecond, Attempts: 2},
		"retries": {Initial: time.Hour},
	}
	pack := workflows.Define("pack", 1, func(ctx workflows.Context, _ string) (string, error) {
		return "parcel X1", workflows.Sleep(ctx, 25*time.Millisecond)
	})
	fulfil := workflows.Define("fulfil", 3, func(ctx workflows.Context, o Order) (string, error) {
		workflows.HandleQuery(ctx, "customer", func(any) (string, error) { return o.Customer, nil })
		workflows.HandleUpdate(ctx, "rename", func(_ workflows.Context, name string) (string, error) {
			o.Customer = name
			return "renamed", nil
		}, nil)
		parcel := workflows.StartChildNamed[string](ctx, "pack", "desk", workflows.ChildOptions{})
		if err := workflows.All(ctx, check.Start(ctx, o.Customer), reserve.Start(ctx, "desk"), parcel); err != nil {
			return "", err
		}
		switch {
		case o.Fault == "panics" && !s.Mended.Load():
			panic(o.Error)
		case o.Fault == "waits":
			by, _, err := workflows.NewSignal[string]("approved").ReceiveFor(ctx, 48*time.Hour)
			return "approved by " + by, err
		}
		return charge.With(workflows.StepOptions{Retry: retries[o.Fault]}).Do(ctx, o)
	}, workflows.Options{Attributes: map[string]workflows.AttributeType{"customer": workflows.TypeString}})
	row := workflows.NewStep("copy row", func(_ context.Context, i int) (int, error) {
		if i == 9 {
			return 0, workflows.Final(errors.New("the row is empty"))
		}
		return i, nil
	})
	long := workflows.Define("import", 1, func(ctx workflows.Context, n int) (int, error) {
		for first := 0; first < n; first += 100 {
			var rows []*workflows.Future[int]
			for i := first; i < min(first+100, n); i++ {
				rows = append(rows, row.Start(ctx, i))
			}
			for _, r := range rows {
				_, _ = r.Get(ctx) // an empty row is left out
			}
		}
		return n, nil
	})
	return []workflows.Defined{pack, fulfil, long}
}

// fillRuns starts runs of fulfil whose ids say how they stand. The workflow count has no worker.
func (s *Scene) fillRuns() {
	s.ok(s.client.Define(s.ctx, workflows.Definition{Name: "count", Version: 1}))
	runner, err := workflows.NewRunner(workflows.Config{Name: "shop-2", Logger: slog.New(slog.DiscardHandler)}, s.define()...)
	s.ok(err)
	s.running.Go(func() { _ = runner.Run(s.ctx, s.client) }) // ends with the test
	Await(s.t, "the workflows are defined", func() bool {
		list, err := s.client.Definitions(s.ctx)
		defined := map[string]bool{}
		for _, d := range list {
			defined[d.Name] = true
		}
		return err == nil && defined["pack"] && defined["fulfil"] && defined["import"]
	})
	const down = "card service: 503 Service Unavailable"
	orders := map[string]Order{
		"blocked-1": {"c-17", "blocks", down}, "blocked-2": {"c-18", "blocks", down}, "blocked-3": {"c-19", "blocks", down},
		"retrying-1": {"c-20", "retries", "the bank is busy"}, "retrying-2": {"c-21", "retries", "the bank is busy"},
		"failed-1": {"c-22", "fails", "card 4242 was declined"}, "failed-2": {"c-23", "fails", "card 5555 was declined"},
		"waiting-1": {"c-24", "waits", ""}, "waiting-2": {"c-25", "waits", ""}, "waiting-3": {"c-26", "waits", ""},
		"panicked": {"c-27", "panics", "no such country"}, "done": {Customer: "c-28"},
		HostileName: {HostileName, "blocks", Hostile},
	}
	for _, id := range slices.Sorted(maps.Keys(orders)) {
		input, _ := json.Marshal(orders[id]) // texts never fail
		s.ok(s.client.StartRun(s.ctx, workflows.Start{Type: "fulfil", ID: id, Input: input, Attributes: map[string]any{"customer": orders[id].Customer}}))
	}
	for id, o := range orders {
		s.AwaitRun(id, func(r client.Run) bool {
			switch o.Fault {
			case "blocks", "panics":
				return r.Paused
			case "retries":
				return r.Failing != nil && r.Failing.Name == "charge"
			case "waits":
				return len(r.Signals) > 0
			}
			return r.Status != workflows.Running
		})
	}
	s.show("runs", "runs?status=running", "failures", "workflows", "workers", "run?id=blocked-1", "run?id=retrying-1", "run?id=failed-1", "run?id=waiting-1", "run?id=panicked", "history?id=done")
	s.showHostile("run?id=")
}

// AwaitRun waits until the latest run with an id meets a condition, and returns the run.
func (s *Scene) AwaitRun(id string, holds func(client.Run) bool) (r client.Run) {
	s.t.Helper()
	Await(s.t, "run "+id+" stands as expected", func() bool {
		var err error
		r, err = s.client.Run(s.ctx, client.RunID{ID: id}, client.Linearizable)
		return err == nil && holds(r)
	})
	return r
}

// Import completes a run with many steps, and returns the path of its page.
func (s *Scene) Import(steps int) (path string) {
	s.t.Helper()
	s.ok(s.client.StartRun(s.ctx, workflows.Start{Type: "import", ID: "catalogue", Input: []byte(strconv.Itoa(steps))}))
	s.AwaitRun("catalogue", func(r client.Run) bool { return r.Status == workflows.Completed })
	return "run?id=catalogue"
}
