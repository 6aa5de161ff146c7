package scale

import (
	"context"
	"encoding/json"
	"fmt"
	"strconv"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/sample"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/workflows"
)

// receiver ends when it has received as many signals as its input says.
var receiver = workflows.Define("bench.receiver", 1, func(ctx workflows.Context, signals int) (int, error) {
	items := workflows.Signals[json.RawMessage](ctx, "item")
	for i := range signals {
		if _, err := items.Receive(ctx); err != nil {
			return i, err
		}
	}
	return signals, nil
})

func (j Job) define(ctx context.Context) error {
	return j.withWorker(ctx, func() error { return nil })
}

func (j Job) startReceiver(ctx context.Context) error {
	_, _, err := j.Client.StartRun(ctx, workflows.Start{ID: j.Name, Type: "bench.receiver", Input: []byte(strconv.Itoa(j.N))})
	return err
}

func (j Job) awaitReceiver(ctx context.Context) error {
	outcome, err := j.Client.WaitRun(ctx, client.RunID{ID: j.Name})
	if err == nil && outcome.Status != workflows.Completed {
		err = fmt.Errorf("run %s is %s: %v", j.Name, outcome.Status, outcome.Err)
	}
	return err
}

func (j Job) signal(ctx context.Context) (int, error) {
	return each(j.N, underWay, func(int) error {
		return j.Client.SignalRun(ctx, client.RunID{ID: j.Name}, workflows.Signal{Name: "item", Input: sample.Order(itemBytes)})
	})
}

func (j Job) httpSignal(ctx context.Context) (int, error) {
	return j.rpcForEach(ctx, "Workflows/Signal", func(string) object {
		return object{"id": j.Name, "signal": object{"name": "item", "input": string(sample.Order(itemBytes))}}
	})
}

// queued waits in the queue that has the name of the stored items.
var queued = workflows.Define("bench.queued", 1, func(workflows.Context, json.RawMessage) (bool, error) { return true, nil },
	workflows.Options{Queue: workflows.NewQueue("stored", workflows.Limits{AtOnce: underWay, AtOncePerKey: 1}), KeyAttribute: "customer"})

// fillQueue starts runs in a paused queue. Each run has a key of its own.
func (j Job) fillQueue(ctx context.Context) error {
	return j.withWorker(ctx, func() error {
		if err := j.Client.PauseQueue(ctx, j.Name); err != nil {
			return err
		}
		return j.fill(ctx, func(item string) client.Op {
			return client.StartRunOp(workflows.Start{ID: item, Type: "bench.queued", Input: sample.Order(itemBytes), Attributes: object{"customer": item}})
		})
	})
}

func (j Job) showQueue(ctx context.Context) (int, error) {
	q, err := j.Client.Queue(ctx, j.Name, "")
	return int(q.Waiting), err
}

func (j Job) httpShowQueue(ctx context.Context) (int, error) {
	q, err := j.rpc(ctx, "Queues/Get", object{"name": j.Name})
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(fmt.Sprint(q["waiting"]))
}

// awaitEmptyQueue waits until each run has got its permit, and has returned it.
func (j Job) awaitEmptyQueue(ctx context.Context) error {
	for timing.Sleep(ctx, 50*time.Millisecond) == nil {
		q, err := j.Client.Queue(ctx, j.Name, j.item(0))
		if err != nil || int(q.Granted) == j.N && q.Held == 0 {
			return err
		}
	}
	return ctx.Err()
}

var write = workflows.NewStep("bench.write", func(ctx context.Context, items int) (int, error) {
	return each(items, 1, func(int) error { return workflows.Output(ctx, json.RawMessage(sample.Order(itemBytes))) })
})

// writer has a step that writes as many items of output as the input says.
var writer = workflows.Define("bench.writer", 1, func(ctx workflows.Context, items int) (int, error) { return write.Do(ctx, items) })

func (j Job) fillOutput(ctx context.Context) error { return errorOf(j.writeOutput(ctx)) }

// writeOutput is the worker of a run, and follows the run's output.
func (j Job) writeOutput(ctx context.Context) (n int, err error) {
	err = j.withWorker(ctx, func() error {
		_, _, err := j.Client.StartRun(ctx, workflows.Start{ID: j.Name, Type: "bench.writer", Input: []byte(strconv.Itoa(j.N))})
		if err == nil {
			n, err = j.readOutput(ctx)
		}
		return err
	})
	return n, err
}

func (j Job) readOutput(ctx context.Context) (n int, err error) {
	for part, err := range j.Client.Output(ctx, client.RunID{ID: j.Name}, "") {
		if err != nil {
			return n, err
		}
		n += len(part.Items)
	}
	return n, nil
}
