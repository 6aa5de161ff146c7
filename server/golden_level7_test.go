package server

import (
	"context"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
)

// This file has the part of the golden files that feature level 7 has added: how it is made, listed and used again.

// decades outlasts the golden files, whose timers must not fire.
const decades = 80 * 365 * 24 * time.Hour

// declaredClient returns a client with the defaults of 0.7.
func declaredClient(t *testing.T, c *client.Client, token string) *client.Client {
	t.Helper()
	cfg := client.Config{Servers: c.Servers(), Defaults: "0.7"}
	if token != "" {
		cfg.Token = func(context.Context) (string, error) { return token, nil }
	}
	declared := must[*client.Client](t)(client.New(cfg))
	t.Cleanup(func() { _ = declared.Close() })
	return declared
}

// shipping returns two workflows. Ship returns without waiting for its child, and so enters its grace period.
// Label answers updates, and waits for an event from a printer.
func shipping(printer string) []workflows.Defined {
	ship := workflows.Define("ship", 1, func(ctx workflows.Context, p parcel) (string, error) {
		workflows.StartChildNamed[parcel](ctx, "pack", p, workflows.ChildOptions{ID: "s-1/pack"})
		return "shipped", nil
	}, workflows.Options{GracePeriod: decades})
	label := workflows.Define("label", 1, func(ctx workflows.Context, p parcel) (parcel, error) {
		workflows.HandleUpdate(ctx, "note", func(_ workflows.Context, note string) (int, error) {
			p.Steps = append(p.Steps, note)
			return len(p.Steps), nil
		}, nil)
		if _, err := packing("weigh").Do(ctx, p); err != nil {
			return p, err
		}
		_, err := workflows.NextEvent(ctx, workflows.Match{Type: "label.printed", Values: map[string]string{"/printer": printer}}).Get(ctx)
		return p, err
	})
	return []workflows.Defined{ship, label, untilAddress()}
}

// level7 is told by a person with a name, because edri does not audit anonymous callers.
func (s story) level7() {
	ctx := s.Context()
	s.ok(s.c.BindRole(ctx, "token/ann", "admin"))
	token, err := s.c.CreateToken(ctx, "ann", time.Time{})
	s.ok(err)
	s.c = declaredClient(s.T, s.c, token)
	s.lose("strict", "")
	s.lose("allowed", event.OnLossAllow)

	s.ok(s.c.DeclareQueue(ctx, workflows.QueueStatus{Name: "printers", Limits: workflows.Limits{AtOnce: 2, Rate: 5}}.Queue()))
	s.ok(s.c.SetQueue(ctx, "printers", workflows.Limits{AtOnce: 7}))
	s.ok(s.c.SetQueue(ctx, "scales", workflows.Limits{AtOnce: 3}))

	reminder := event.Event{ID: "r-1", Source: "/clock", Type: "reminder"}
	for _, year := range []int{2150, 2151} {
		_, err := s.c.AppendLater(ctx, "reminders", reminder, time.Date(year, 1, 1, 0, 0, 0, 0, time.UTC))
		s.ok(err)
	}
	s.runsWithRules7()
	s.optionsOfLevel7()
}

// optionsOfLevel7 uses the options that only the Raft log shows. core/testdata/record/entries records them from here.
func (s story) optionsOfLevel7() {
	ctx := s.Context()
	s.ok(s.c.CancelLater(ctx, "/clock", "never-scheduled"))
	_, err := s.c.DismissAllLosses(ctx, "link", "branch")
	s.ok(err)
	target := &event.Target{StartWorkflow: "pack", Signal: "address", RunID: "subject"}
	s.ok(s.c.Subscribe(ctx, event.Subscription{Name: "moves", Stream: "moves", Target: target}, managers.Start{Now: true}))

	// A signal and a cancel follow a run through its reset.
	stop := workWith(s.T, s.c, untilAddress())
	first, _, err := s.c.StartRun(ctx, workflows.Start{ID: "p-3", Type: "pack", Input: []byte(`{"item":"chair"}`)})
	s.ok(err)
	s.rest("p-3")
	_, err = s.c.ResetRun(ctx, first, client.Reset{Step: "take"})
	s.ok(err)
	s.ok(s.c.SignalRun(ctx, first, workflows.Signal{Name: "unread"}))
	s.ok(s.c.CancelRun(ctx, first, "enough"))
	s.until(func() bool {
		return must[client.Run](s.T)(s.c.Run(ctx, client.RunID{ID: "p-3"}, client.Linearizable)).Status == workflows.Canceled
	})
	stop()

	// A handler repeats the start of a run that has ended.
	consuming, cancel := context.WithCancel(ctx)
	defer cancel()
	s.ok(s.c.Consume(consuming, "strict", managers.Consumer{Handle: func(context.Context, managers.Delivery) managers.Settlement {
		cancel()
		return managers.Settlement{Effects: managers.Effects{Runs: []managers.RunChange{{ID: "p-1", Workflow: "pack", Once: true}}}}
	}}))
}

// lose makes a subscription, and purges two events that it has not handled.
func (s story) lose(name, onLoss string) {
	ctx, stream := s.Context(), "lost/"+name
	s.ok(s.c.Subscribe(ctx, event.Subscription{Name: name, Stream: stream, OnLoss: onLoss}, managers.Start{First: true}))
	for i := range 3 {
		s.append(stream, i, "parcel-lost")
	}
	s.ok(s.c.PurgeStream(ctx, stream, 3))
	s.until(func() bool {
		for _, err := range s.c.Losses(ctx, client.LossQuery{Name: name}) {
			s.ok(err)
			return true
		}
		return false
	})
}

func (s story) until(holds func() bool) {
	s.Helper()
	deadline := time.After(time.Minute)
	for !holds() {
		select {
		case <-deadline:
			s.Fatal("the cluster does not get there")
		case <-time.After(5 * time.Millisecond):
		}
	}
}

// rest waits until some runs exist, and have nothing to do.
func (s story) rest(ids ...string) {
	for _, id := range ids {
		s.until(func() bool {
			r, err := s.c.Run(s.Context(), client.RunID{ID: id}, client.Linearizable)
			return err == nil && r.Advance > 0 && !r.Busy
		})
	}
}

// runsWithRules7 leaves a run in its grace period, and a run that was reset and has answered an update.
// It also leaves the answer that the second run needs after a deploy.
func (s story) runsWithRules7() {
	defer workWith(s.T, s.c, shipping("old")...)()
	ctx, label := s.Context(), client.RunID{ID: "l-1"}
	for id, workflow := range map[string]string{"s-1": "ship", "l-1": "label"} {
		s.ok(s.c.Define(ctx, workflows.Definition{Name: workflow, Version: 1}))
		start := workflows.Start{ID: id, Type: workflow, Input: []byte(`{"item":"lamp"}`), Conflict: workflows.ConflictUse, Timeout: decades}
		_, _, err := s.c.StartRun(ctx, start)
		s.ok(err)
	}
	s.rest("s-1", "s-1/pack", "l-1")
	label = must[client.Run](s.T)(s.c.Run(ctx, label, client.Linearizable)).RunID // the update follows this run
	_, err := s.c.ResetRun(ctx, label, client.Reset{Step: "weigh", Accept: workflows.RiskRepeat, Strict: true})
	s.ok(err)
	_, err = s.c.UpdateRun(ctx, label, "u-1", "note", []byte(`"fragile"`))
	s.ok(err)
	s.rest("l-1")
	s.ok(s.c.AnswerChanges(ctx, "label", 0, workflows.ChangeAnswer{Name: "label.printed", Work: workflows.OtherWork}))
}

// goOnAtLevel7 leaves operations of level 7 in the part of the Raft log that the state lacks.
func (s story) goOnAtLevel7() {
	ctx := s.Context()
	_, err := s.c.DismissAllLosses(ctx, "subscription", "allowed")
	s.ok(err)
	s.ok(s.c.ResetQueue(ctx, "scales"))
	s.ok(s.c.DeclareQueue(ctx, workflows.QueueStatus{Name: "scales", Limits: workflows.Limits{AtOnce: 4}}.Queue()))
	s.ok(s.c.AnswerChanges(ctx, "label", time.Minute, workflows.ChangeAnswer{Name: "weigh", Work: workflows.SameWork, RenamedTo: "measure"}))
}

// listLevel7 writes nothing for the files of earlier releases.
func (s story) listLevel7(w io.Writer) {
	ctx := s.Context()
	for sub, err := range s.c.Subscriptions(ctx, "", client.Linearizable) {
		s.ok(err)
		if sub.OnLoss != "" {
			fmt.Fprintf(w, "subscription %s: on loss %s\n", sub.Name, sub.OnLoss)
		}
	}
	for l, err := range s.c.Losses(ctx, client.LossQuery{Consistency: client.Linearizable}) {
		s.ok(err)
		fmt.Fprintf(w, "loss %d of %s %s by %s: %d events in %v, alarm %v\n", l.Number, l.Kind, l.Name, l.By, l.Events, l.Positions, l.Alarm)
	}
	for _, q := range must[[]workflows.QueueStatus](s.T)(s.c.Queues(ctx)) {
		fmt.Fprintf(w, "queue %s: %d at once, rate %d, overridden %v\n", q.Name, q.Limits.AtOnce, q.Limits.Rate, q.Overridden)
	}
	for d, err := range s.c.DelayedEvents(ctx, client.DelayedQuery{Consistency: client.Linearizable}) {
		s.ok(err)
		fmt.Fprintf(w, "delayed event %s for %s at %v\n", d.Event.ID, d.Stream, d.At.UTC())
	}
	for _, v := range must[[]client.WorkflowVersions](s.T)(s.c.WorkflowVersions(ctx, "")) {
		for _, a := range v.Answers {
			fmt.Fprintf(w, "answer about %s: %s work %q until %v\n", a.Name, a.Work, a.RenamedTo, a.Until.UTC())
		}
	}
	for listed, err := range s.c.ListRuns(ctx, `status = "running"`, client.ListOptions{Consistency: client.Linearizable}) {
		s.ok(err)
		r := must[client.Run](s.T)(s.c.Run(ctx, listed.RunID, client.Linearizable))
		if r.Defaults == "" {
			continue
		}
		fmt.Fprintf(w, "run %v has the defaults %s, original %d, undone %v\n", r.RunID, r.Defaults, r.Original, r.Undone)
		for _, o := range r.Open {
			fmt.Fprintf(w, "  waits for %s %d %s until %v\n", o.Kind, o.Seq, o.What, o.Due.UTC())
		}
	}
}

// finishLevel7 uses the stored state of level 7, if the listing of the files has it.
func finishLevel7(t *testing.T, node running, listing string) {
	t.Helper()
	if !strings.Contains(listing, "has the defaults 0.7") {
		return
	}
	s := story{t, declaredClient(t, clientOf(t, node), "")}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()

	s.ok(s.c.DeclareQueue(ctx, workflows.QueueStatus{Name: "printers", Limits: workflows.Limits{AtOnce: 1, Rate: 9}}.Queue()))
	if got := must[workflows.QueueStatus](t)(s.c.Queue(ctx, "printers", "")).Limits; got.AtOnce != 7 || got.Rate != 9 {
		t.Errorf("the queue has the limits %+v, want the operator's 7 at once and the code's rate of 9", got)
	}

	defer workWith(t, s.c, shipping("new")...)()
	label := client.RunID{ID: "l-1"}
	if _, err := s.c.UpdateRun(ctx, label, "u-1", "other", nil); event.CodeOf(err) != event.CodeIDConflict {
		t.Errorf("an answered update's id with another name gives %v, want id_conflict", err)
	}
	printed := event.Event{Source: "/printer", Type: "label.printed", DataContentType: "application/json", Data: []byte(`{"printer":"new"}`)}
	_, err := s.c.Append(ctx, "labels", event.ExpectAny, printed)
	s.ok(err)
	s.ok(s.c.SignalRun(ctx, label, workflows.Signal{Name: "wake"}))
	s.ok(s.c.SignalRun(ctx, client.RunID{ID: "s-1/pack"}, workflows.Signal{Name: "address", Input: []byte(`"here"`)}))
	for id, want := range map[string]string{
		"l-1": `{"item":"lamp","Steps":["fragile"]}`, "s-1": `"shipped"`, "s-1/pack": `{"item":"lamp","Steps":["take","here"]}`,
	} {
		if o, err := s.c.WaitRun(ctx, client.RunID{ID: id}); err != nil || string(o.Result) != want {
			t.Errorf("run %s gives %s, %v; want %s", id, o.Result, err, want)
		}
	}
}
