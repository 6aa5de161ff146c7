package main

import (
	"bufio"
	"context"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/decider"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/seen"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/schema"
)

func TestAfterARestoreOnlyTheWorkThatReadsARevisionMayExpectIt(t *testing.T) {
	slow.Test(t)
	r, ctx := newRestorable(t), t.Context()
	booked := event.Event{Source: "/bank", Type: "booked", Subject: "account"}
	// The same writes get the same revisions in both epochs.
	write := func(c *client.Client) event.Position {
		sure(c.Append(ctx, "account", 0, booked))
		return sure(c.Bucket("default").Put(ctx, "lock", nil, client.PutOptions{}))
	}
	backup := r.backup()
	var log transcript
	writer := r.client(&log)
	lock := write(writer)
	holds := client.CompareKeyOp(client.KeyAt("default", "lock", lock))
	cases := map[string]struct {
		see func(context.Context, *client.Client)
		op  client.Op
	}{
		"get": {func(ctx context.Context, c *client.Client) { sure(c.ReadKey(ctx, "default", "lock")) }, holds},
		"stale get": {func(ctx context.Context, c *client.Client) {
			sure(c.Bucket("default").Get(ctx, "lock", client.KeyReadOptions{Stale: true}))
		}, holds},
		"list": {func(ctx context.Context, c *client.Client) {
			sure(c.Bucket("default").Page(ctx, "", "", 0, client.KeyReadOptions{}))
		}, holds},
		"transaction": {func(ctx context.Context, c *client.Client) {
			sure(c.Txn(ctx, client.KeyTxn{Then: []client.KeyStep{client.GetKey("default", "lock")}}))
		}, holds},
		"watch": {func(ctx context.Context, c *client.Client) {
			w := c.Bucket("default").Watch(ctx, client.WatchOptions{From: lock})
			defer w.Close()
			for w.Next() && len(w.Changes()) == 0 {
			}
		}, holds},
		"stream":         {func(ctx context.Context, c *client.Client) { sure(c.Stream(ctx, "account", client.ReadOptions{})) }, client.AppendOp("account", 1, booked)},
		"checked stream": {func(ctx context.Context, c *client.Client) { sure(c.Stream(ctx, "account", client.ReadOptions{})) }, client.CheckStreamOp("account", 1)},
		"history": {func(ctx context.Context, c *client.Client) {
			c.Bucket("default").History(ctx, "lock", client.KeyReadOptions{})
		}, holds},
		"read": {func(ctx context.Context, c *client.Client) {
			for e, err := range c.Read(ctx, client.Query{Stream: "account"}) {
				sure(e, err)
			}
		}, client.AppendOp("", 1, booked)},
	}
	clients := map[string]*client.Client{}
	for name, c := range cases {
		clients[name] = r.client(io.Discard)
		c.see(ctx, clients[name])
	}
	r.restore(backup)
	if again := write(r.client(io.Discard)); again != lock {
		t.Fatalf("the lock has revision %d, want %d again", again, lock)
	}

	for i, op := range []client.Op{
		client.AppendOp("account", 1, booked), client.CheckStreamOp("account", 1), holds,
		client.PutKeyOp("default", "lock", nil, client.PutOptions{Expected: &lock}),
		client.DeleteKeyOp("default", "lock", client.DeleteOptions{Expected: &lock}),
		client.KeyTxnOp(client.KeyTxn{If: []client.KeyCondition{client.KeyAt("default", "lock", lock)}}),
		client.KeyTxnOp(client.KeyTxn{Then: []client.KeyStep{client.DeleteKey("default", "lock", client.DeleteOptions{Expected: &lock})}}),
	} {
		if _, err := writer.Commit(ctx, op); event.CodeOf(err) != event.CodeEpochChanged {
			t.Errorf("operation %d: %v", i, err)
		}
	}
	if _, err := sure(writer.Producer(ctx, "p")).Commit(ctx, 1, 1, false, []client.Op{holds}); event.CodeOf(err) != event.CodeEpochChanged {
		t.Errorf("a producer: %v", err)
	}
	sure(writer.Append(ctx, "new", 0, booked))
	if n := strings.Count(log.String(), "moved to another epoch"); n != 1 {
		t.Errorf("got %d warnings, want 1:\n%s", n, &log)
	}
	for name, c := range cases {
		work := seen.Begin(ctx)
		c.see(ctx, clients[name])
		c.see(seen.Begin(ctx), clients[name])
		for _, writing := range []context.Context{ctx, work} {
			if _, err := clients[name].Commit(writing, c.op); event.CodeOf(err) != event.CodeEpochChanged || !strings.Contains(err.Error(), "make a new client") {
				t.Errorf("after an unrelated %s: %v", name, err)
			}
		}
		c.see(work, clients[name])
		if _, err := clients[name].Commit(work, c.op); err != nil && event.CodeOf(err) != event.CodeRevisionConflict {
			t.Errorf("after its own %s: %v", name, err)
		}
	}
	sure(r.client(io.Discard).Commit(ctx, holds))
}

func TestADeciderGoesOnAfterARestoreUnlessItGetsARevision(t *testing.T) {
	slow.Test(t)
	r, ctx := newRestorable(t), t.Context()
	counter := decider.Decider[int, int, int]{
		Events:    []schema.Type{schema.Notification[int]("added")},
		Evolve:    func(sum, n int) int { return sum + n },
		Decide:    func(_, n int) ([]int, error) { return slices.Repeat([]int{n}, 101), nil },
		Snapshots: "sums",
	}
	backup, c := r.backup(), r.client(io.Discard)
	cached := sure(counter.Execute(ctx, c, "sum", "", 1)).Revision
	r.restore(backup)
	sure(counter.Execute(ctx, r.client(io.Discard), "sum", "", 2))
	sure(counter.Load(ctx, c, "sum"))
	stale := decider.Options{Expected: &cached}
	if _, err := counter.Execute(ctx, c, "sum", "", 3, stale); event.CodeOf(err) != event.CodeEpochChanged {
		t.Fatalf("a command with a cached revision: %v", err)
	}
	for _, options := range []decider.Options{stale, {}} {
		attempt, _ := seen.Attempt(ctx, sure(c.Epoch(ctx)))
		var effects managers.Effects
		sure(counter.Prepare(attempt, c, &effects, "sum", "", 3, options))
		_, err := c.Commit(attempt, client.CheckStreamOp("sum", effects.Appends[0].Expected))
		if isRefused := event.CodeOf(err) == event.CodeEpochChanged; isRefused != (options.Expected != nil) {
			t.Errorf("effects with the options %v: %v", options, err)
		}
	}
	before := sure(c.Bucket("default").Put(ctx, "mark", nil, client.PutOptions{}))
	if got := sure(counter.Execute(ctx, c, "sum", "", 4)).State; got != 101*(2+4) {
		t.Errorf("got the sum %d, want %d", got, 101*(2+4))
	}
	sure(counter.Execute(ctx, c, "sum", "", 5))
	if snapshot := sure(c.ReadKey(ctx, "sums", "sum")); snapshot.Revision <= before {
		t.Error("no snapshot was stored")
	}
}

func TestEarlierRevisionsAllowNoLaterOneAfterARestore(t *testing.T) {
	slow.Test(t)
	r, ctx := newRestorable(t), seen.Begin(t.Context())
	booked := event.Event{Source: "/bank", Type: "booked"}
	r.says(exitOK, "subscriptions create billing --from now --type order")
	c := r.client(io.Discard)
	sure(c.Epoch(ctx))
	r.restore(r.backup())
	r.says(exitOK, "events append --type booked --stream account")
	sure(c.Stream(ctx, "account", client.ReadOptions{}))
	sure(c.Commit(ctx, client.AppendOp("account", 1, booked), client.AppendOp("account", 2, booked)))
	sure(c.Commit(ctx, client.CheckStreamOp("account", 3))) // the result of a commit counts as a read
	r.says(exitOK, "events append --type booked --stream account")
	if _, err := c.Append(ctx, "account", 4, booked); event.CodeOf(err) != event.CodeEpochChanged {
		t.Fatalf("an append: %v", err)
	}

	r.says(exitOK, "events append --type order --stream orders")
	ctx, stop := context.WithTimeout(ctx, time.Minute)
	defer stop()
	var refusal error
	err := c.Consume(ctx, "billing", managers.Consumer{
		Handle: func(context.Context, managers.Delivery) managers.Settlement {
			return managers.Settlement{Effects: managers.Effects{Appends: []managers.Append{{Stream: "account", Expected: 4, Event: booked}}}}
		},
		Refused: func(_ managers.Delivery, err error) { refusal = err; stop() },
	})
	if event.CodeOf(refusal) != event.CodeEpochChanged {
		t.Errorf("a handler's effect: %v; the member: %v", refusal, err)
	}
}

func TestCursorsAndWaitsEndAtARestore(t *testing.T) {
	slow.Test(t)
	r, ctx := newRestorable(t), t.Context()
	r.startRuns("a", "b", "c")
	r.says(exitOK, "subscriptions create billing --from now --type order")
	backup := r.backup()
	_, cursor, _ := strings.Cut(r.says(exitOK, "workflow ls --limit 1", "go on with"), "go on with")
	r.says(exitOK, "workflow ls"+cursor)
	eraser, waiter, batcher := r.client(io.Discard), r.client(io.Discard), r.client(io.Discard)
	erasure := sure(eraser.Erase(ctx))
	sure(waiter.WaitHandled(ctx, "billing", 1))
	errs := map[string]error{}
	for _, err := range batcher.Batch(ctx, "", client.BatchOptions{Concurrency: 1}, func(ctx context.Context, run client.RunID) error {
		if run.ID == "b" {
			r.restore(backup)
		}
		_, err := batcher.Run(ctx, run, client.Linearizable)
		return err
	}) {
		errs["Batch"] = err
	}
	errs["WaitErased"] = eraser.WaitErased(ctx, erasure, nil)
	_, errs["WaitHandled"] = waiter.WaitHandled(ctx, "billing", 1)
	for name, err := range errs {
		if event.CodeOf(err) != event.CodeEpochChanged {
			t.Errorf("%s: %v", name, err)
		}
	}
	if out, code := r.try(nil, "workflow ls"+cursor); code == exitOK || !strings.Contains(out, "begin again without the cursor") {
		t.Errorf("the old cursor: exit code %d:\n%s", code, out)
	}
}

func TestDeletingASubscriptionUnderAMemberWarnsBothSides(t *testing.T) {
	r := newRestorable(t)
	r.says(exitOK, "subscriptions create billing --from now --type order")
	var log transcript
	c, ended := r.client(&log), make(chan error, 1)
	go func() {
		ended <- c.Consume(t.Context(), "billing", managers.Consumer{Handle: func(context.Context, managers.Delivery) (s managers.Settlement) { return s }})
	}()
	r.awaits(exitOK, "subscriptions show billing -o json", `"members": 1`)
	if err := c.DeleteSubscription(t.Context(), "billing"); err != nil || !strings.Contains(log.String(), "all events again") {
		t.Fatalf("got %v, and the log %q", err, &log)
	}
	if err := <-ended; event.CodeOf(err) != event.CodeNotFound || !strings.Contains(err.Error(), "all events again") {
		t.Errorf("the member ends with %v", err)
	}
}

func TestACursorIsToldOfPurgedEventsAfterIt(t *testing.T) {
	r := newRestorable(t)
	for _, stream := range []string{"order/1", "order/2", "other", "order/3"} {
		r.says(exitOK, "events append --type placed --stream "+stream)
	}
	var log transcript
	c := r.client(&log)
	next := func(cursor string) string {
		reader := c.OpenRead(t.Context(), client.Query{StreamPrefix: "order/", Cursor: cursor, Limit: 1})
		defer reader.Close()
		for reader.Next() {
		}
		return sure(reader.Cursor(), reader.Err())
	}
	cursor := next("")
	for _, stream := range []string{"order/1", "other", "order/2"} {
		r.says(exitOK, "streams purge --before 2 "+stream)
		next(cursor)
		if warned := strings.Contains(log.String(), "may be missing"); warned != (stream == "order/2") {
			t.Errorf("after the purge of %s, the log is %q", stream, &log)
		}
	}
	r.says(exitOK, "events query --stream-prefix order/ --from 2", "may be missing")
	r.says(exitOK, "events query --type placed --from 2", "may be missing")

	for query, last := range map[string]string{"stream=order/2": "", "stream_prefix=order/": sure(c.Epoch(t.Context())).String() + "-1"} {
		request := sure(http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+r.address+"/v1/events?follow=true&"+query, nil))
		request.Header = http.Header{"Accept": {"text/event-stream"}, "Last-Event-Id": {last}}
		body := sure(http.DefaultClient.Do(request)).Body
		if line := sure(bufio.NewReader(body).ReadString('\n')); line != "event: warning\n" {
			t.Errorf("server-sent events of %s begin with %q", query, line)
		}
		body.Close()
	}
}
