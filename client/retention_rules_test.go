package client_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
)

// streamsOf returns the streams of all events that can be read, in their order.
func streamsOf(t *testing.T, ctx context.Context, c *client.Client) (list []string) {
	t.Helper()
	for e, err := range c.Read(ctx, client.Query{}) {
		if err != nil {
			t.Fatal(err)
		}
		list = append(list, e.Stream)
	}
	return list
}

func wantCompacted(t *testing.T, what string, err error) {
	t.Helper()
	if event.CodeOf(err) != event.CodeCompacted {
		t.Errorf("%s: got %v, want compacted", what, err)
	}
}

// Changes of keys and runs go at an age, orders stay, and so does all that a run still needs.
func TestRulesOfRetentionSpareWhatRunsNeed(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	ctx, c := emptyNode(t)
	keys := c.Bucket("default")
	put := func(value string) event.Position {
		t.Helper()
		p, err := keys.Put(ctx, "k", []byte(value), client.PutOptions{})
		if err != nil {
			t.Fatal(err)
		}
		return p
	}
	order := func(id string) {
		t.Helper()
		if _, err := c.Append(ctx, "order/1", event.ExpectAny, event.Event{ID: id, Source: "/s", Type: "t"}); err != nil {
			t.Fatal(err)
		}
	}
	put("1")
	first := put("2")
	order("1")
	run, err := helloOf(1).Start(ctx, c, "all", workflows.StartOptions{ID: "h"})
	if err != nil {
		t.Fatal(err)
	}
	put("3")
	for _, prefix := range []string{"kv/", "run/"} {
		if _, err := c.SetRetentionRule(ctx, client.RetentionRule{StreamPrefix: prefix, Age: time.Second}); err != nil {
			t.Fatal(err)
		}
	}
	left := func(want ...string) func() bool {
		return func() bool { return slices.Equal(streamsOf(t, ctx, c), want) }
	}
	eventually(t, "the changes are gone", left("order/1", "run/h"))
	time.Sleep(2 * time.Second) // no more may go: there is no sign to wait for
	if !left("order/1", "run/h")() {
		t.Fatalf("while the run is known, %q are left", streamsOf(t, ctx, c))
	}
	holders, err := c.RetentionHolders(ctx, client.Linearizable)
	want := []client.RetentionHolder{{StreamPrefix: "run/", Position: first + 2, Kind: "run", Name: "h"}}
	if err != nil || !slices.Equal(holders, want) {
		t.Errorf("the holders are %+v, %v; want %+v", holders, err, want)
	}
	watch := keys.Watch(ctx, client.WatchOptions{From: first})
	if watch.Next() {
		t.Error("a watch goes on where changes are gone")
	}
	wantCompacted(t, "a watch from before", watch.Err())
	_, err = c.Get(ctx, first, client.ReadOptions{})
	wantCompacted(t, "the event of a change", err)
	if e, err := keys.Get(ctx, "k", client.KeyReadOptions{}); err != nil || string(e.Value) != "3" {
		t.Errorf("the key is %q, %v", e.Value, err)
	}

	if err := c.TerminateRun(ctx, run.RunID(), "enough"); err != nil {
		t.Fatal(err)
	}
	if err := c.DeleteRun(ctx, run.RunID()); err != nil {
		t.Fatal(err)
	}
	order("2")
	eventually(t, "the run and the changes are gone", left("order/1", "order/1"))
	eventually(t, "nothing is left of the run", func() bool {
		_, err := c.Stream(ctx, "run/h", client.ReadOptions{})
		return event.CodeOf(err) == event.CodeNotFound
	})
}

func TestTheRowOfARunsStreamGoesWhenItsRuleCatchesUpWithAnotherRule(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	ctx, c := emptyNode(t)
	for prefix, age := range map[string]time.Duration{"kv/": time.Second, "run/": 10 * time.Second} {
		if _, err := c.SetRetentionRule(ctx, client.RetentionRule{StreamPrefix: prefix, Age: age}); err != nil {
			t.Fatal(err)
		}
	}
	run, err := helloOf(1).Start(ctx, c, "all", workflows.StartOptions{ID: "h"})
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(c.TerminateRun(ctx, run.RunID(), "enough"), c.DeleteRun(ctx, run.RunID())); err != nil {
		t.Fatal(err)
	}
	eventually(t, "nothing is left of the run", func() bool {
		_, err := c.Stream(ctx, "run/h", client.ReadOptions{})
		return event.CodeOf(err) == event.CodeNotFound
	})
}

// A rule by type alone may end some changes of a bucket and leave others: a watch says so too.
func TestAWatchNoticesARuleByType(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	ctx, c := emptyNode(t)
	keys := c.Bucket("default")
	for _, key := range []string{"a", "b"} {
		if _, err := keys.Put(ctx, key, nil, client.PutOptions{}); err != nil {
			t.Fatal(err)
		}
	}
	last, err := keys.Delete(ctx, "a", client.DeleteOptions{})
	if err != nil {
		t.Fatal(err)
	}
	rule := client.RetentionRule{TypePrefix: "edri.kv.deleted", Age: time.Second}
	if _, err := c.SetRetentionRule(ctx, rule); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the rule has begun", func() bool {
		rules, err := c.RetentionRules(ctx, client.Linearizable)
		return err == nil && len(rules) == 1 && rules[0].Through >= last
	})
	watch := keys.Watch(ctx, client.WatchOptions{From: 1})
	if watch.Next() {
		t.Error("a watch goes on where a deletion is gone")
	}
	wantCompacted(t, "a watch from before", watch.Err())
	rules, err := c.SetRetentionRule(ctx, client.RetentionRule{TypePrefix: rule.TypePrefix})
	if err != nil || len(rules) != 1 || rules[0].Age != 0 || rules[0].Through < last {
		t.Errorf("without the rule: %+v, %v", rules, err)
	}
	_, err = c.SetRetentionRule(ctx, client.RetentionRule{Age: time.Hour})
	if event.CodeOf(err) != event.CodeInvalid {
		t.Errorf("a rule without prefixes: %v", err)
	}
}
