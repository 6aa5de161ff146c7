package client_test

import (
	"context"
	"errors"
	"maps"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/defaults"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
)

// versioned is a client of its own node, with or without the defaults of 0.7.
type versioned struct {
	*client.Client
	*follower
	t        *testing.T
	url      string
	declared bool
}

func withBothDefaults(t *testing.T, test func(*testing.T, context.Context, versioned)) {
	slow.Test(t)
	t.Parallel()
	for name, version := range map[string]string{"undeclared": "", "0.7": "0.7"} {
		t.Run(name, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			url := node(t)
			c, f := viaFollower(t, url, version)
			test(t, ctx, versioned{c, f, t, url, version != ""})
		})
	}
}

// wantCodes compares an error's code with the one for the client's defaults.
func (c versioned) wantCodes(what string, err error, undeclared, declared event.Code) {
	c.t.Helper()
	want := undeclared
	if c.declared {
		want = declared
	}
	if event.CodeOf(err) != want {
		c.t.Errorf("%s: got %v, want the code %q", what, err, want)
	}
}

func TestDefaultsOfReads(t *testing.T) {
	withBothDefaults(t, func(t *testing.T, ctx context.Context, c versioned) {
		appendOne(t, newClient(t, client.Config{Servers: []string{c.url}}))
		byDefault, beforeCounting := "stale", ""
		if c.declared {
			byDefault, beforeCounting = "linearizable", "linearizable"
		}
		for k, want := range map[client.Consistency]string{client.Stale: byDefault, client.AllowStale: "stale", client.Linearizable: "linearizable"} {
			reads := eventReads(ctx, c.Client, k)
			maps.Copy(reads, stateReads(ctx, c.Client, k))
			for name, read := range reads {
				c.expect(t, name, read, want)
			}
		}
		c.expect(t, "Streams", func() error { return firstError(c.Streams(ctx, "")) }, byDefault)
		c.expect(t, "Tail", func() error { return firstError(c.Tail(ctx, client.Query{From: 1})) }, "stale")
		c.expect(t, "CountRuns", func() error { return errorOf(c.CountRuns(ctx)) }, beforeCounting)
	})
}

func TestDefaultsOfEmptyValues(t *testing.T) {
	withBothDefaults(t, func(t *testing.T, ctx context.Context, c versioned) {
		appendOne(t, c.Client)
		for name, q := range map[string]client.Query{
			"no types":        {Types: client.TypesOf()},
			"an empty type":   {Types: client.TypesOf("")},
			"no prefixes":     {StreamPrefixes: client.PrefixesOf()},
			"an empty prefix": {StreamPrefixes: client.PrefixesOf("a", "")},
		} {
			q.From = 1
			c.wantCodes(name, firstError(c.Read(ctx, q)), "", event.CodeInvalid)
			c.wantCodes("a tail with "+name, firstError(c.Tail(ctx, q)), "", event.CodeInvalid)
		}
		succeed(t, firstError(c.Read(ctx, client.Query{Stream: "", Types: client.TypesOf("placed")})))
		succeed(t, c.Subscribe(ctx, event.Subscription{Name: "s"}, managers.Start{}))
		c.wantCodes("Dismiss", errorOf(c.Dismiss(ctx, "s", "why")), "", event.CodeInvalid)
		c.wantCodes("Redrive", errorOf(c.Redrive(ctx, "s")), "", event.CodeInvalid)
		succeed(t, errorOf(c.DismissAll(ctx, "s", "why")))
		succeed(t, errorOf(c.RedriveAll(ctx, "s")))
	})
}

func TestAnEmptyListEqualsTheZeroValue(t *testing.T) {
	if q := (client.Query{Types: client.TypesOf(), StreamPrefixes: client.PrefixesOf("")}); q != (client.Query{}) {
		t.Errorf("got %+v", q)
	}
}

func TestAClientThatSharesItsWorkersDeclarationFollowsTheRun(t *testing.T) {
	withBothDefaults(t, func(t *testing.T, ctx context.Context, c versioned) {
		read := func(worker, run defaults.Version) error {
			return errorOf(c.ReadKey(defaults.WithRun(defaults.With(ctx, worker), run), "misspelt", "k"))
		}
		const missingKey, refused = event.CodeNotFound, event.CodeInvalid
		c.wantCodes("an older run", read(defaults.V07, defaults.Undeclared), missingKey, missingKey)
		c.wantCodes("a newer run", read(defaults.Undeclared, defaults.V07), refused, refused)
		c.wantCodes("a worker without a declaration", read(defaults.Undeclared, defaults.Undeclared), missingKey, refused)
	})
}

func TestDefaultsOfBuckets(t *testing.T) {
	withBothDefaults(t, func(t *testing.T, ctx context.Context, c versioned) {
		watch := func(bucket string, from event.Position) error {
			w := c.Bucket(bucket).Watch(ctx, client.WatchOptions{From: from})
			defer w.Close()
			w.Next()
			return w.Err()
		}
		b, latest := c.Bucket("misspelt"), client.KeyReadOptions{}
		_, _, historyErr := b.History(ctx, "k", latest)
		for name, err := range map[string]error{
			"Get":         errorOf(b.Get(ctx, "k", latest)),
			"a stale Get": errorOf(b.Get(ctx, "k", client.KeyReadOptions{Stale: true})),
			"ReadKey":     errorOf(c.ReadKey(ctx, "misspelt", "k")),
			"List":        firstError(b.List(ctx, "", latest)),
			"History":     historyErr,
			"Watch":       watch("misspelt", 0),
			"Watch from":  watch("misspelt", 1),
		} {
			c.wantCodes(name, err, event.CodeNotFound, event.CodeInvalid)
			if got := errors.Is(err, client.ErrNoBucket); got != c.declared {
				t.Errorf("%s: is ErrNoBucket: got %v, want %v", name, got, c.declared)
			}
		}
		c.wantCodes("BucketInfo", errorOf(c.BucketInfo(ctx, "misspelt", latest)), event.CodeNotFound, event.CodeNotFound)
		succeed(t, errorOf(c.CreateBucket(ctx, "stock", client.BucketConfig{})))
		for _, bucket := range []string{"stock", "default"} {
			c.wantCodes("a missing key", errorOf(c.ReadKey(ctx, bucket, "k")), event.CodeNotFound, event.CodeNotFound)
			succeed(t, watch(bucket, 0))
		}
		succeed(t, c.DeleteBucket(ctx, "stock"))
		c.wantCodes("a watch of a deleted bucket", watch("stock", 0), "", event.CodeInvalid)
		c.wantCodes("such a watch from a position", watch("stock", 1), "", event.CodeInvalid)
	})
}

func TestDefaultsOfDuplicates(t *testing.T) {
	withBothDefaults(t, func(t *testing.T, ctx context.Context, c versioned) {
		paid, put := client.AppendOp("orders", event.ExpectAny, placed), client.PutKeyOp("default", "k", nil, client.PutOptions{})
		once := client.OnceOp(client.Once{Key: "first"})
		first, err := c.Commit(ctx, once, paid, put)
		succeed(t, err)
		if _, used := client.UsedAt(errorOf(c.Commit(ctx, once, paid, put))); !used {
			t.Error("a repeat with the idempotency key is not recognized")
		}

		_, err = c.Commit(ctx, paid, put)
		c.wantCodes("with a put", err, "", event.CodeCheckFailed)
		if e := event.AsError(err); e != nil && (e.Violations[0].Err.Code != event.CodeExists || e.Violations[0].Err.Position != first.Results[1].Position) {
			t.Errorf("got %v, want exists with the first event's position", err)
		}
		deletes := client.KeyTxnOp(client.KeyTxn{Then: []client.KeyStep{client.DeleteKey("default", "k", client.DeleteOptions{})}})
		c.wantCodes("with a transaction", errorOf(c.Commit(ctx, paid, deletes)), "", event.CodeCheckFailed)
		c.wantCodes("with appends and checks", errorOf(c.Commit(ctx,
			client.OnceOp(client.Once{Key: "second"}), paid, client.AppendOp("orders", event.ExpectAny, placed),
			client.CheckStreamOp("orders", event.ExpectExists), client.CompareKeyOp(client.KeyAt("default", "none", 0)),
			client.KeyTxnOp(client.KeyTxn{Then: []client.KeyStep{client.GetKey("default", "k")}}),
		)), "", "")

		p, err := c.Producer(ctx, "p")
		succeed(t, err)
		pending, err := p.Commit(ctx, 1, 1, false, []client.Op{paid, put})
		succeed(t, err)
		c.wantCodes("a producer", errorOf(pending.Wait(ctx)), "", event.CodeCheckFailed)
		pending, err = p.Commit(ctx, 2, 2, true, []client.Op{paid, put})
		succeed(t, err)
		if result, err := pending.Wait(ctx); err != nil || !result.Results[0].Duplicate {
			t.Errorf("independent operations: got %+v and %v, want a duplicate", result, err)
		}
	})
}

// firstDelivered returns the position of a subscription's next event, and the cluster's refusal of the effects.
func firstDelivered(t *testing.T, ctx context.Context, c *client.Client, name string, effects managers.Effects) (first event.Position, refused error) {
	t.Helper()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	succeed(t, c.Consume(ctx, name, managers.Consumer{
		Refused: func(_ managers.Delivery, err error) { refused = err },
		Handle: func(_ context.Context, d managers.Delivery) managers.Settlement {
			if first == 0 {
				first = d.Position
			}
			stop()
			return managers.Settlement{Effects: effects}
		},
	}))
	return first, refused
}

func TestDefaultsOfSubscriptions(t *testing.T) {
	withBothDefaults(t, func(t *testing.T, ctx context.Context, c versioned) {
		old, err := c.Append(ctx, "orders", event.ExpectAny, placed)
		succeed(t, err)
		undeclared := newClient(t, client.Config{Servers: []string{c.url}})
		succeed(t, undeclared.Subscribe(ctx, event.Subscription{Name: "existing"}, managers.Start{}))
		succeed(t, c.Subscribe(ctx, event.Subscription{Name: "existing"}, managers.Start{}))
		succeed(t, c.Subscribe(ctx, event.Subscription{Name: "ensured"}, managers.Start{}))
		succeed(t, c.Subscribe(ctx, event.Subscription{Name: "now"}, managers.Start{Now: true}))
		succeed(t, errorOf(c.CreateSubscription(ctx, event.Subscription{Name: "created"}, managers.Start{})))
		appendOne(t, c.Client)
		for name, want := range map[string]bool{"existing": false, "now": false, "ensured": c.declared, "created": c.declared} {
			if got, _ := firstDelivered(t, ctx, c.Client, name, managers.Effects{}); (got == old.Position) != want {
				t.Errorf("%s begins at %d; want the earlier event at %d: %v", name, got, old.Position, want)
			}
		}
	})
}

func TestDefaultsOfStarts(t *testing.T) {
	withBothDefaults(t, func(t *testing.T, ctx context.Context, c versioned) {
		for _, name := range []string{"order", "refund"} {
			succeed(t, c.Define(ctx, workflows.Definition{Name: name, Version: 1}))
		}
		start := workflows.Start{ID: "7", Type: "order", Conflict: workflows.ConflictUse}
		for range 2 {
			succeed(t, errorOf(c.Commit(ctx, client.StartRunOp(start))))
		}
		start.Type = "refund"
		_, _, err := c.StartRun(ctx, start)
		c.wantCodes("StartRun", err, "", event.CodeExists)

		spec := client.ScheduleSpec{Cron: "@yearly", Action: client.ScheduleAction{Start: &start}}
		created, err := c.CreateSchedule(ctx, "s", spec)
		succeed(t, err)
		updated, err := c.UpdateSchedule(ctx, "s", 0, spec)
		succeed(t, err)
		for _, s := range []client.Schedule{created, updated} {
			if got := s.Spec.Action.Start.SameWorkflow; got != c.declared {
				t.Errorf("a schedule's SameWorkflow: got %v, want %v", got, c.declared)
			}
		}

		succeed(t, c.Subscribe(ctx, event.Subscription{Name: "s"}, managers.Start{Now: true}))
		appendOne(t, c.Client)
		_, err = firstDelivered(t, ctx, c.Client, "s", managers.Effects{Runs: []managers.RunChange{{ID: "7", Workflow: "refund", Signal: "go"}}})
		c.wantCodes("a handler's effect", err, "", event.CodeCheckFailed)

		target := event.Subscription{Name: "t", Target: &event.Target{StartWorkflow: "refund", Signal: "go", RunID: "subject"}}
		made, err := c.CreateSubscription(ctx, target, managers.Start{Now: true})
		succeed(t, err)
		ensured, err := c.EnsureSubscription(ctx, target, managers.Start{})
		succeed(t, err)
		if made.Target.SameWorkflow != c.declared || ensured.Target.SameWorkflow != c.declared {
			t.Errorf("got the targets %+v and %+v", made.Target, ensured.Target)
		}
	})
}

func TestAHandlersClientFollowsTheDefaultsOfItsManager(t *testing.T) {
	withBothDefaults(t, func(t *testing.T, ctx context.Context, c versioned) {
		undeclared := newClient(t, client.Config{Servers: []string{c.url}})
		appendOne(t, undeclared)
		m, err := managers.New("m", managers.Config{Defaults: c.Defaults(), Start: managers.Start{First: true}})
		succeed(t, err)
		running, stop := context.WithCancel(ctx)
		defer stop()
		var inHandler error
		managers.Handle(m, placed.Type, func(ctx context.Context, _ struct{}) (managers.Effects, error) {
			defer stop()
			_, inHandler = undeclared.ReadKey(ctx, "misspelt", "k")
			return managers.Effects{}, nil
		})
		succeed(t, m.Run(running, undeclared))
		c.wantCodes("in the handler", inHandler, event.CodeNotFound, event.CodeInvalid)
		c.wantCodes("elsewhere", errorOf(undeclared.ReadKey(ctx, "misspelt", "k")), event.CodeNotFound, event.CodeNotFound)
	})
}
