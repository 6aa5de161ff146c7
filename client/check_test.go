package client

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
)

// A program that only replays histories comes past all that it does before its Runner.Run,
// and its cluster hears nothing of it.
func TestAProgramThatIsCheckedReachesNoCluster(t *testing.T) {
	t.Setenv(workflows.CheckEnv, t.TempDir())
	cluster := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		t.Errorf("the cluster was asked for %s", r.URL)
	}))
	defer cluster.Close()
	c, err := New(Config{Servers: []string{cluster.URL + "/below"}, HTTPClient: cluster.Client()})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	ctx := t.Context()
	e := event.Event{ID: "1", Type: "t", Source: "/s"}
	s := event.Subscription{Name: "s", Filter: event.Filter{Exact: map[string]string{"type": "t"}}}
	key := c.Bucket("b")

	done := map[string]func() error{
		"append": func() error { _, err := c.Append(ctx, "s", event.ExpectAny, e); return err },
		"produce": func() error {
			p, err := c.Producer(ctx, "p")
			if err != nil {
				return err
			}
			defer p.Close()
			pending, err := p.Commit(ctx, p.Last()+1, p.Last()+1, true, []Op{AppendOp("s", event.ExpectAny, e)})
			if err != nil {
				return err
			}
			result, err := pending.Wait(ctx)
			if len(result.Results) != 1 {
				t.Errorf("produced: %+v", result)
			}
			return err
		},
		"later":  func() error { _, err := c.AppendLater(ctx, "s", e, time.Now()); return err },
		"send":   func() error { _, err := c.Send(ctx, "s", e, CallOptions{}); return err },
		"bucket": func() error { _, err := c.EnsureBucket(ctx, "b", BucketConfig{}); return err },
		"put":    func() error { _, err := key.Put(ctx, "k", nil, PutOptions{}); return err },
		"schedule": func() error {
			_, err := c.CreateSchedule(ctx, "s", ScheduleSpec{Every: time.Hour, Action: ScheduleAction{Start: &workflows.Start{Type: "w"}}})
			return err
		},
		"ensure a schedule": func() error {
			_, err := c.EnsureSchedule(ctx, "s", ScheduleSpec{Every: time.Hour, Action: ScheduleAction{Start: &workflows.Start{Type: "w"}}})
			return err
		},
		"subscribe": func() error {
			return errors.Join(c.Subscribe(ctx, s, managers.Start{}), c.DeleteSubscription(ctx, "s"))
		},
		"start":  func() error { _, _, err := c.StartRun(ctx, workflows.Start{Type: "w"}); return err },
		"signal": func() error { return c.SignalRun(ctx, RunID{ID: "r"}, workflows.Signal{Name: "s"}) },
		"define": func() error { return c.Define(ctx, workflows.Definition{Name: "w", Version: 1}) },
		"transaction": func() error {
			r, err := c.Txn(ctx, KeyTxn{Then: []KeyStep{PutKey("b", "k", nil, PutOptions{})}})
			if err == nil && (!r.Succeeded || len(r.Steps) != 1) {
				t.Errorf("transaction: %+v", r)
			}
			return err
		},
		"lists": func() (err error) {
			for _, failed := range c.Read(ctx, Query{}) {
				err = errors.Join(err, failed)
			}
			for _, failed := range key.List(ctx, "", KeyReadOptions{}) {
				err = errors.Join(err, failed)
			}
			for _, failed := range c.ListRuns(ctx, "", ListOptions{}) {
				err = errors.Join(err, failed)
			}
			for _, failed := range c.Schedules(ctx, "", Stale) {
				err = errors.Join(err, failed)
			}
			return err
		},
	}
	for name, do := range done {
		if err := do(); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}

	absent := map[string]func() error{
		"key":          func() error { _, err := key.Get(ctx, "k", KeyReadOptions{}); return err },
		"stale key":    func() error { _, err := key.Get(ctx, "k", KeyReadOptions{Stale: true}); return err },
		"event":        func() error { _, err := c.Get(ctx, 1, ReadOptions{}); return err },
		"run":          func() error { _, err := c.Run(ctx, RunID{ID: "r"}, Stale); return err },
		"subscription": func() error { _, err := c.Subscription(ctx, "s", Stale); return err },
	}
	for name, do := range absent {
		if err := do(); event.CodeOf(err) != event.CodeNotFound {
			t.Errorf("%s: %v, want not_found", name, err)
		}
	}

	waits := map[string]func(context.Context) error{
		"call": func(ctx context.Context) error { _, err := c.Call(ctx, "s", e, CallOptions{}); return err },
		"run":  func(ctx context.Context) error { _, err := c.WaitRun(ctx, RunID{ID: "r"}); return err },
		"consume": func(ctx context.Context) error {
			return c.Consume(ctx, "s", managers.Consumer{Concurrency: 1, Handle: func(context.Context, managers.Delivery) (s managers.Settlement) { return s }})
		},
		"tail": func(ctx context.Context) error {
			for _, err := range c.Tail(ctx, Query{}) {
				return err
			}
			return nil
		},
	}
	for name, do := range waits {
		ctx, cancel := context.WithTimeout(ctx, 30*time.Millisecond)
		if err := do(ctx); ctx.Err() == nil {
			t.Errorf("wait for %s ends by itself: %v", name, err)
		}
		cancel()
	}
}
