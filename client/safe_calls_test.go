package client_test

import (
	"context"
	"errors"
	"maps"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
)

// nodeClient is a client of its own node.
type nodeClient struct {
	*client.Client
	*follower
	t   *testing.T
	url string
}

func withNode(t *testing.T, test func(*testing.T, context.Context, nodeClient)) {
	slow.Test(t)
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	url := node(t)
	c, f := viaFollower(t, url)
	test(t, ctx, nodeClient{c, f, t, url})
}

// wantCode checks an error's code. The empty code stands for success.
func (c nodeClient) wantCode(what string, err error, want event.Code) {
	c.t.Helper()
	if event.CodeOf(err) != want {
		c.t.Errorf("%s: got %v, want the code %q", what, err, want)
	}
}

func TestReadsAreLinearizableByDefault(t *testing.T) {
	withNode(t, func(t *testing.T, ctx context.Context, c nodeClient) {
		appendOne(t, newClient(t, client.Config{Servers: []string{c.url}}))
		for k, want := range map[client.Consistency]string{client.Stale: "linearizable", client.AllowStale: "stale", client.Linearizable: "linearizable"} {
			reads := eventReads(ctx, c.Client, k)
			maps.Copy(reads, stateReads(ctx, c.Client, k))
			for name, read := range reads {
				c.expect(t, name, read, want)
			}
		}
		c.expect(t, "Streams", func() error { return firstError(c.Streams(ctx, "")) }, "linearizable")
		c.expect(t, "Tail", func() error { return firstError(c.Tail(ctx, client.Query{From: 1})) }, "stale")
		c.expect(t, "CountRuns", func() error { return errorOf(c.CountRuns(ctx)) }, "linearizable")
	})
}

func TestEmptyValuesNeverWidenACall(t *testing.T) {
	withNode(t, func(t *testing.T, ctx context.Context, c nodeClient) {
		appendOne(t, c.Client)
		for name, q := range map[string]client.Query{
			"no types":        {Types: client.TypesOf()},
			"an empty type":   {Types: client.TypesOf("")},
			"no prefixes":     {StreamPrefixes: client.PrefixesOf()},
			"an empty prefix": {StreamPrefixes: client.PrefixesOf("a", "")},
		} {
			q.From = 1
			c.wantCode(name, firstError(c.Read(ctx, q)), event.CodeInvalid)
			c.wantCode("a tail with "+name, firstError(c.Tail(ctx, q)), event.CodeInvalid)
		}
		succeed(t, firstError(c.Read(ctx, client.Query{Stream: "", Types: client.TypesOf("placed")})))
		succeed(t, c.Subscribe(ctx, event.Subscription{Name: "s"}, managers.Start{}))
		c.wantCode("Dismiss", errorOf(c.Dismiss(ctx, "s", "why")), event.CodeInvalid)
		c.wantCode("Redrive", errorOf(c.Redrive(ctx, "s")), event.CodeInvalid)
		succeed(t, errorOf(c.DismissAll(ctx, "s", "why")))
		succeed(t, errorOf(c.RedriveAll(ctx, "s")))
	})
}

func TestAnEmptyListEqualsTheZeroValue(t *testing.T) {
	if q := (client.Query{Types: client.TypesOf(), StreamPrefixes: client.PrefixesOf("")}); q != (client.Query{}) {
		t.Errorf("got %+v", q)
	}
}

func TestAMissingBucketIsAnError(t *testing.T) {
	withNode(t, func(t *testing.T, ctx context.Context, c nodeClient) {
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
			c.wantCode(name, err, event.CodeInvalid)
			if !errors.Is(err, client.ErrNoBucket) {
				t.Errorf("%s: got %v, want ErrNoBucket", name, err)
			}
		}
		c.wantCode("BucketInfo", errorOf(c.BucketInfo(ctx, "misspelt", latest)), event.CodeNotFound)
		succeed(t, errorOf(c.CreateBucket(ctx, "stock", client.BucketConfig{})))
		for _, bucket := range []string{"stock", "default"} {
			c.wantCode("a missing key", errorOf(c.ReadKey(ctx, bucket, "k")), event.CodeNotFound)
			succeed(t, watch(bucket, 0))
		}
		succeed(t, c.DeleteBucket(ctx, "stock"))
		c.wantCode("a watch of a deleted bucket", watch("stock", 0), event.CodeInvalid)
		c.wantCode("such a watch from a position", watch("stock", 1), event.CodeInvalid)
	})
}

func TestADuplicateFailsACommitThatHasOtherChanges(t *testing.T) {
	withNode(t, func(t *testing.T, ctx context.Context, c nodeClient) {
		paid, put := client.AppendOp("orders", event.ExpectAny, placed), client.PutKeyOp("default", "k", nil, client.PutOptions{})
		once := client.OnceOp(client.Once{Key: "first"})
		first, err := c.Commit(ctx, once, paid, put)
		succeed(t, err)
		if _, used := client.UsedAt(errorOf(c.Commit(ctx, once, paid, put))); !used {
			t.Error("a repeat with the idempotency key is not recognized")
		}

		_, err = c.Commit(ctx, paid, put)
		c.wantCode("with a put", err, event.CodeCheckFailed)
		if e := event.AsError(err); e != nil && (e.Violations[0].Err.Code != event.CodeExists || e.Violations[0].Err.Position != first.Results[1].Position) {
			t.Errorf("got %v, want exists with the first event's position", err)
		}
		deletes := client.KeyTxnOp(client.KeyTxn{Then: []client.KeyStep{client.DeleteKey("default", "k", client.DeleteOptions{})}})
		c.wantCode("with a transaction", errorOf(c.Commit(ctx, paid, deletes)), event.CodeCheckFailed)
		c.wantCode("with appends and checks", errorOf(c.Commit(ctx,
			client.OnceOp(client.Once{Key: "second"}), paid, client.AppendOp("orders", event.ExpectAny, placed),
			client.CheckStreamOp("orders", event.ExpectExists), client.CompareKeyOp(client.KeyAt("default", "none", 0)),
		)), "")

		p, err := c.Producer(ctx, "p")
		succeed(t, err)
		pending, err := p.Commit(ctx, 1, 1, false, []client.Op{paid, put})
		succeed(t, err)
		c.wantCode("a producer", errorOf(pending.Wait(ctx)), event.CodeCheckFailed)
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

func TestANewSubscriptionBeginsAtTheFirstEvent(t *testing.T) {
	withNode(t, func(t *testing.T, ctx context.Context, c nodeClient) {
		old, err := c.Append(ctx, "orders", event.ExpectAny, placed)
		succeed(t, err)
		succeed(t, c.Subscribe(ctx, event.Subscription{Name: "existing"}, managers.Start{Now: true}))
		succeed(t, c.Subscribe(ctx, event.Subscription{Name: "existing"}, managers.Start{}))
		succeed(t, c.Subscribe(ctx, event.Subscription{Name: "ensured"}, managers.Start{}))
		succeed(t, c.Subscribe(ctx, event.Subscription{Name: "now"}, managers.Start{Now: true}))
		succeed(t, errorOf(c.CreateSubscription(ctx, event.Subscription{Name: "created"}, managers.Start{})))
		appendOne(t, c.Client)
		for name, want := range map[string]bool{"existing": false, "now": false, "ensured": true, "created": true} {
			if got, _ := firstDelivered(t, ctx, c.Client, name, managers.Effects{}); (got == old.Position) != want {
				t.Errorf("%s begins at %d; want the earlier event at %d: %v", name, got, old.Position, want)
			}
		}
	})
}

func TestANewTargetNeedsAStartIfItMatchesStoredEvents(t *testing.T) {
	withNode(t, func(t *testing.T, ctx context.Context, c nodeClient) {
		succeed(t, c.Define(ctx, workflows.Definition{Name: "order", Version: 1}))
		appendOne(t, c.Client)
		ensure := func(name, stream string, start managers.Start) error {
			s := event.Subscription{Name: name, Stream: stream, Target: &event.Target{StartWorkflow: "order"}}
			return errorOf(c.EnsureSubscription(ctx, s, start))
		}
		c.wantCode("no stored events", ensure("refunds", "refunds", managers.Start{}), "")
		c.wantCode("stored events", ensure("orders", "orders", managers.Start{}), event.CodeInvalid)
		c.wantCode("a start", ensure("orders", "orders", managers.Start{Now: true}), "")
		c.wantCode("an existing subscription", ensure("orders", "orders", managers.Start{}), "")
	})
}

func TestAStartNeverUsesARunOfAnotherWorkflow(t *testing.T) {
	withNode(t, func(t *testing.T, ctx context.Context, c nodeClient) {
		for _, name := range []string{"order", "refund"} {
			succeed(t, c.Define(ctx, workflows.Definition{Name: name, Version: 1}))
		}
		start := workflows.Start{ID: "7", Type: "order", Conflict: workflows.ConflictUse}
		for range 2 {
			succeed(t, errorOf(c.Commit(ctx, client.StartRunOp(start))))
		}
		start.Type = "refund"
		_, _, err := c.StartRun(ctx, start)
		c.wantCode("StartRun", err, event.CodeExists)

		spec := client.ScheduleSpec{Cron: "@yearly", Action: client.ScheduleAction{Start: &start}}
		created, err := c.CreateSchedule(ctx, "s", spec)
		succeed(t, err)
		updated, err := c.UpdateSchedule(ctx, "s", 0, spec)
		succeed(t, err)
		for _, s := range []client.Schedule{created, updated} {
			if !s.Spec.Action.Start.SameWorkflow {
				t.Error("a schedule's start lacks SameWorkflow")
			}
		}

		succeed(t, c.Subscribe(ctx, event.Subscription{Name: "s"}, managers.Start{Now: true}))
		appendOne(t, c.Client)
		_, err = firstDelivered(t, ctx, c.Client, "s", managers.Effects{Runs: []managers.RunChange{{ID: "7", Workflow: "refund", Signal: "go"}}})
		c.wantCode("a handler's effect", err, event.CodeCheckFailed)

		target := event.Subscription{Name: "t", Target: &event.Target{StartWorkflow: "refund", Signal: "go", RunID: "subject"}}
		made, err := c.CreateSubscription(ctx, target, managers.Start{Now: true})
		succeed(t, err)
		ensured, err := c.EnsureSubscription(ctx, target, managers.Start{})
		succeed(t, err)
		if !made.Target.SameWorkflow || !ensured.Target.SameWorkflow {
			t.Errorf("got the targets %+v and %+v", made.Target, ensured.Target)
		}
	})
}
