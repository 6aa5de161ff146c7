package nodes_test

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/schema"
	"github.com/edri-io/edri/workflows"
)

// places are where a customer's data can be. The customer's marker stands in each, followed by the place's name.
var places = strings.Fields(`
	event purged_event key old_value deleted_key long_key dropped_bucket key_reason
	input memo signal output step_result result error child_input deleted_run open_run cleanup
	run_request run_response request response dead_letter dead_reason delayed schedule tunnel_opening tunnel_reply
	blob child_blob`)

const bucket = "profiles"

type customer struct {
	*testing.T
	ctx          context.Context
	api          *client.Client
	name, marker string
}

func (c customer) mark(place string) string { return c.marker + "-" + place }

// remark turns a marked text into the text of another place, as code does that passes personal data on.
func remark(text, place string) string {
	marker, _, _ := strings.Cut(strings.Trim(text, `"`), "-")
	return marker + "-" + place
}

var (
	approval = workflows.NewSignal[string]("approval")
	quote    = workflows.NewRequest[string, string]("quote")
	chat     = schema.Tunnel[string, string]("chat")
	summary  = workflows.NewStep("summarize", func(ctx context.Context, in string) (string, error) {
		return remark(in, "step_result"), workflows.Output(ctx, remark(in, "output"))
	})
	cleanUp = workflows.NewStep("clean-up", func(_ context.Context, in string) (string, error) { return in, nil })
	store   = workflows.NewStep("store", func(ctx context.Context, in string) (workflows.Blob, error) {
		return workflows.PutBlob(ctx, "", strings.NewReader(remark(in, "child_blob")+"."), workflows.BlobOptions{})
	})
	failing = workflows.Define("failing", 1, func(ctx workflows.Context, in string) (string, error) {
		if _, err := store.Do(ctx, in); err != nil {
			return "", err
		}
		return "", workflows.NewError("refused", remark(in, "error"), nil)
	})
	// The child's id is outside the owner's prefix.
	ordering = workflows.Define("ordering", 1, func(ctx workflows.Context, in string) (string, error) {
		if _, err := summary.Do(ctx, in); err != nil {
			return "", err
		}
		if _, err := quote.Do(ctx, remark(in, "run_request")); err != nil {
			return "", err
		}
		id := "check-" + strings.ReplaceAll(workflows.Info(ctx).ID, "/", "-")
		if _, err := failing.RunChild(ctx, remark(in, "child_input"), workflows.ChildOptions{ID: id}); err == nil {
			return "", errors.New("the child has not failed")
		}
		_, err := approval.Receive(ctx)
		return remark(in, "result"), err
	})
	waiting = workflows.Define("waiting", 1, func(ctx workflows.Context, in string) (string, error) {
		if _, err := cleanUp.Do(ctx, remark(in, "cleanup")); err != nil {
			return "", err
		}
		if _, err := approval.Receive(ctx); err != nil {
			_, _ = cleanUp.Do(workflows.WithoutCancel(ctx), remark(in, "cleanup")) // the run ends with the first error
			return "", err
		}
		return in, nil
	})
)

// startWorkers runs the workflows and the handlers.
func startWorkers(t *testing.T, ctx context.Context, api *client.Client) (stop func()) {
	t.Helper()
	_, err := api.CreateBucket(ctx, bucket, client.BucketConfig{History: 5})
	harness.Must(t, err)
	keys := event.Subscription{Name: "keys", Stream: event.KeyStreamPrefix + bucket, Filter: event.Filter{Exact: map[string]string{"type": "edri.kv.put"}}}
	_, err = api.SetRetention(ctx, client.RetentionChange{KeepRunHistory: new(true)})
	harness.Must(t, err)
	harness.Must(t, api.Subscribe(ctx, keys, managers.Start{Now: true}))
	runner, err := workflows.NewRunner(workflows.Config{}, failing, ordering, waiting)
	harness.Must(t, err)
	answers, err := managers.New("answers", managers.Config{})
	harness.Must(t, err)
	managers.HandleRequest(answers, schema.Request[string, string]("quote"), func(_ context.Context, in string) (string, error) {
		return strings.Replace(in, "request", "response", 1), nil
	})
	managers.HandleTunnel(answers, chat, func(_ context.Context, tunnel *managers.Tunnel[string, string]) error {
		return tunnel.Send(remark(tunnel.First(), "tunnel_reply"))
	})
	parks, err := managers.New("parks", managers.Config{})
	harness.Must(t, err)
	managers.Handle(parks, "unreadable", func(_ context.Context, in string) (managers.Effects, error) {
		return managers.Effects{}, managers.Reject(errors.New(remark(in, "dead_reason")))
	})
	working, cancel := context.WithCancel(ctx)
	var workers sync.WaitGroup
	// A worker that ends early makes the test wait in vain.
	workers.Go(func() { _ = runner.Run(working, api) })
	workers.Go(func() { _ = answers.Run(working, api) })
	workers.Go(func() { _ = parks.Run(working, api) })
	workers.Go(func() {
		_ = api.Consume(working, "keys", managers.Consumer{Handle: func(_ context.Context, d managers.Delivery) managers.Settlement {
			if !strings.HasSuffix(string(d.Data), "-key.") {
				return managers.Settlement{Verb: managers.Ack}
			}
			return managers.Settlement{Verb: managers.Park, Reason: remark(string(d.Data), "key_reason")}
		}})
	})
	stop = func() {
		cancel()
		workers.Wait()
	}
	t.Cleanup(stop)
	for _, name := range []string{"failing", "ordering", "waiting"} {
		harness.AwaitDefined(t, ctx, api, name, 1)
	}
	for _, name := range []string{"answers", "parks"} {
		harness.WaitUntil(t, ctx, func() bool {
			_, err := api.Subscription(ctx, name, client.Linearizable)
			return err == nil
		})
	}
	return stop
}

func (c customer) event(typ, place string) event.Event {
	e := event.Event{Source: "/test", Type: typ}
	if place != "" {
		e.DataContentType, e.Data = "application/json", []byte(strconv.Quote(c.mark(place)))
	}
	return e
}

func (c customer) append(stream, typ, place string) event.Position {
	c.Helper()
	done, err := c.api.Append(c.ctx, stream, event.ExpectAny, c.event(typ, place))
	harness.Must(c.T, err)
	return done.Position
}

func (c customer) must(_ any, err error) {
	c.Helper()
	harness.Must(c.T, err)
}

func (c customer) plant() {
	c.plantEvents()
	c.plantKeys()
	c.plantRuns()
	scan := strings.Repeat(" ", 300<<10) + c.mark("blob") + "." // in the second chunk
	c.must(c.api.PutBlob(c.ctx, c.name+"/scans", strings.NewReader(scan), client.BlobOptions{}))
}

func (c customer) plantEvents() {
	c.append(c.name, "signed.up", "event")
	for i := range 100 {
		c.append(fmt.Sprint(c.name, "/orders/", i), "placed", "event")
	}
	c.append(c.name+"/old", "placed", "purged_event")
	harness.Must(c.T, c.api.PurgeStream(c.ctx, c.name+"/old", 2))
	c.must(c.api.WaitHandled(c.ctx, "parks", c.append(c.name+"/mail", "unreadable", "dead_letter")))
	c.must(c.api.Call(c.ctx, c.name+"/quotes", c.event("quote", "request"), client.CallOptions{}))

	reminder := c.event("reminded", "delayed")
	reminder.ID = c.name
	c.must(c.api.AppendLater(c.ctx, c.name+"/reminders", reminder, time.Now().Add(time.Hour)))
	yearly := client.ScheduleSpec{Cron: "0 0 1 1 *", Action: client.ScheduleAction{Stream: c.name + "/bills", Event: c.event("billed", "schedule")}}
	c.must(c.api.CreateSchedule(c.ctx, c.name+"/yearly", yearly))
	c.must(c.api.Trigger(c.ctx, c.name+"/yearly"))

	tunnel, err := client.OpenTunnel(c.ctx, c.api, chat, c.mark("tunnel_opening"), client.TunnelOptions{Stream: c.name + "/chat", Kept: true})
	harness.Must(c.T, err)
	_, err = tunnel.Next()
	harness.Must(c.T, err)
	harness.Must(c.T, tunnel.Close())
}

func (c customer) plantKeys() {
	put := func(bucket, key, place string) event.Position {
		c.Helper()
		position, err := c.api.Bucket(bucket).Put(c.ctx, key, []byte(c.mark(place)+"."), client.PutOptions{})
		harness.Must(c.T, err)
		return position
	}
	put(bucket, c.name, "old_value")
	c.must(c.api.WaitHandled(c.ctx, "keys", put(bucket, c.name, "key")))
	put(bucket, c.name+"/"+strings.Repeat("k", 500), "long_key")
	put(bucket, c.name+"/cart", "deleted_key")
	c.must(c.api.Bucket(bucket).Delete(c.ctx, c.name+"/cart", client.DeleteOptions{}))
	c.must(c.api.CreateBucket(c.ctx, "dropped", client.BucketConfig{}))
	put("dropped", c.name, "dropped_bucket")
	harness.Must(c.T, c.api.DeleteBucket(c.ctx, "dropped"))
}

func (c customer) plantRuns() {
	start := func(workflow, id, place string) client.RunID {
		c.Helper()
		input, memo := strconv.Quote(c.mark(place)), strconv.Quote(c.mark("memo"))
		run, _, err := c.api.StartRun(c.ctx, workflows.Start{Type: workflow, ID: c.name + id, Input: []byte(input), Memo: []byte(memo)})
		harness.Must(c.T, err)
		return run
	}
	order := start("ordering", "/o-1", "input")
	harness.Must(c.T, approval.Send(c.ctx, c.api, order.ID, c.mark("signal")))
	c.must(ordering.Attach(c.api, order.ID).Result(c.ctx))

	// The cluster keeps the history of this run when it is deleted.
	deleted := start("failing", "/deleted", "deleted_run")
	c.must(c.api.WaitRun(c.ctx, deleted))
	harness.Must(c.T, c.api.DeleteRun(c.ctx, deleted))

	open := start("waiting", "", "open_run")
	harness.WaitUntil(c.T, c.ctx, func() bool {
		run, err := c.api.Run(c.ctx, open, client.Linearizable)
		return err == nil && len(run.Signals) > 0
	})
}

func (c customer) finishOpenRun() {
	harness.Must(c.T, approval.Send(c.ctx, c.api, c.name, "yes"))
	if got, err := waiting.Attach(c.api, c.name).Result(c.ctx); err != nil || got != c.mark("open_run") {
		c.Errorf("the open run of %s has ended with %q, %v", c.name, got, err)
	}
}
