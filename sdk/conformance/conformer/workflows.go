package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/edri-io/edri/workflows"
)

type flow = workflows.Context

// all returns the workflows of the suite.
func all() []workflows.Defined {
	attributes := map[string]workflows.AttributeType{"stage": workflows.TypeString, "total": workflows.TypeNumber}
	return []workflows.Defined{
		define("echo", func(_ flow, in json.RawMessage) (any, error) { return in, nil }),
		define("info", info),
		define("steps", steps),
		define("effects", effects),
		define("refused", func(ctx flow, _ any) (any, error) { return orType(misplace.Do(ctx, 1)), nil }),
		define("once", atMostOnce),
		define("retry", func(ctx flow, n int) (any, error) { return flaky.Do(ctx, n) }),
		define("failure", failure),
		define("uncaught", fail.Do),
		define("thrown", thrown),
		define("rejects", func(flow, any) (any, error) { return nil, workflows.NewError("rejected", "no", code7) }),
		define("bug", bug),
		define("gate", gate.Do),
		define("heartbeat", func(ctx flow, _ any) (any, error) { return beat.Do(ctx, nil) }),
		define("timeout", timeout),
		define("outlast", outlast),
		define("neighbour", neighbour),
		define("stuck", stuck),
		define("greedy", greedy),
		define("clog", clog),
		define("queue-timeout", queueTimeout),
		define("many-waits", manyWaits),
		define("votes", votes),
		define("declared", declared),
		define("verdicts", verdicts),
		define("reminders", reminders),
		define("nested", nest.Do),
		define("named-timeout", namedTimeout),
		define("waiting-condition", waitingCondition),
		define("parallel", parallel),
		define("group", parallel),
		define("branches", branches),
		define("race", race),
		define("order", order),
		define("sleep", sleep),
		define("random", random),
		define("signals", signals),
		define("approval", approval),
		define("patient", patient),
		define("counter", counter),
		define("parent", parent),
		define("children", children),
		define("cancel-child", cancelChild),
		define("event", awaitEvent),
		define("request", request),
		define("saga", saga),
		define("cancel-step", hang.Do),
		define("stubborn", finishAnyway),
		define("continue", continueAsNew),
		define("version", version),
		define("attributes", upsert, workflows.Options{Attributes: attributes}),
	}
}

func define[In any](name string, code func(flow, In) (any, error), o ...workflows.Options) workflows.Defined {
	return workflows.Define(name, 1, code, o...)
}

// orType returns an operation's result, or the type of its error.
func orType(v any, err error) any {
	if e, ok := errors.AsType[*workflows.Error](err); ok {
		return e.Type
	}
	return v
}

func receive(ctx flow, name string) (any, error) {
	return workflows.Signals[any](ctx, name).Receive(ctx)
}

// gather starts something for each item, and returns all results in that order.
func gather[In, Out any](ctx flow, items []In, start func(In) *workflows.Future[Out]) ([]Out, error) {
	var started []*workflows.Future[Out]
	for _, item := range items {
		started = append(started, start(item))
	}
	results := make([]Out, len(items))
	for i, f := range started {
		var err error
		if results[i], err = f.Get(ctx); err != nil {
			return nil, err
		}
	}
	return results, nil
}

func info(ctx flow, _ any) (any, error) {
	run := workflows.Info(ctx)
	return map[string]any{"id": run.ID, "workflow": run.Type, "version": run.Version}, nil
}

func steps(ctx flow, count int) (_ any, err error) {
	n := 0
	for range count {
		if n, err = add.Do(ctx, n); err != nil {
			return nil, err
		}
	}
	return n, nil
}

func effects(ctx flow, in any) (any, error) {
	if _, err := record.Do(ctx, 1); err != nil {
		return nil, err
	}
	if _, err := store.Do(ctx, in); err != nil {
		return nil, err
	}
	_, err := record.Do(ctx, 2)
	return "done", err
}

func atMostOnce(ctx flow, _ any) (any, error) {
	v := orType(once.Do(ctx, "paid"))
	_, err := record.Do(ctx, "after")
	return v, err
}

func failure(ctx flow, in asked) (any, error) {
	_, err := fail.Do(ctx, in)
	if e, ok := errors.AsType[*workflows.Error](err); ok {
		return map[string]any{"type": e.Type, "message": e.Message, "details": e.Details}, nil
	}
	return nil, err
}

func thrown(ctx flow, _ any) (any, error) {
	_, err := throw.Do(ctx, nil)
	return err != nil && strings.Contains(err.Error(), "broken"), nil
}

func bug(ctx flow, _ any) (any, error) {
	if _, err := add.Do(ctx, 0); err != nil {
		return nil, err
	}
	panic("a bug")
}

func timeout(ctx flow, which string) (any, error) {
	if which == "slow" {
		return orType(slow.Do(ctx, nil)), nil
	}
	return orType(silent.Do(ctx, nil)), nil
}

func parallel(ctx flow, values []any) (any, error) {
	return gather(ctx, values, func(v any) *workflows.Future[any] { return record.Start(ctx, v) })
}

func branches(ctx flow, numbers []int) (any, error) {
	return gather(ctx, numbers, func(n int) *workflows.Future[int] {
		return workflows.Go(ctx, func(ctx flow) (int, error) {
			next, err := add.Do(ctx, n)
			if err != nil {
				return 0, err
			}
			return add.Do(ctx, next)
		})
	})
}

func race(ctx flow, _ any) (any, error) {
	racing, cancel := workflows.WithCancel(ctx)
	step := hang.Start(racing, nil)
	_, err := workflows.First(ctx, step, workflows.After(ctx, 100*time.Millisecond))
	cancel()
	if err != nil {
		return nil, err
	}
	return orType(step.Get(ctx)), nil
}

func order(ctx flow, hours []int) (any, error) {
	var woken []int
	_, err := gather(ctx, hours, func(h int) *workflows.Future[any] {
		return workflows.Go(ctx, func(ctx flow) (any, error) {
			err := workflows.Sleep(ctx, time.Duration(h)*time.Hour)
			woken = append(woken, h)
			return nil, err
		})
	})
	if err != nil {
		return nil, err
	}
	return record.Do(ctx, woken)
}

func sleep(ctx flow, seconds int) (any, error) {
	began, d := workflows.Now(ctx), time.Duration(seconds)*time.Second
	err := workflows.Sleep(ctx, d)
	return workflows.Now(ctx).Sub(began) >= d, err
}

func random(ctx flow, _ any) (any, error) {
	v := fmt.Sprint(workflows.Random(ctx).Float64(), workflows.Now(ctx).UnixMilli())
	w, err := echo.Do(ctx, v)
	if err != nil {
		return nil, err
	}
	_, err = receive(ctx, "go")
	return w == v, err
}

func signals(ctx flow, count int) (_ any, err error) {
	items := make([]any, count)
	for i := range items {
		if items[i], err = receive(ctx, "item"); err != nil {
			return nil, err
		}
	}
	return items, nil
}

func approval(ctx flow, _ any) (any, error) {
	by, ok, err := workflows.Signals[any](ctx, "approved").ReceiveFor(ctx, 48*time.Hour)
	if !ok {
		return "timeout", err
	}
	return by, err
}

func patient(ctx flow, _ any) (any, error) {
	v, ok, err := workflows.Signals[any](ctx, "go").ReceiveFor(ctx, time.Hour)
	if ok || err != nil {
		return v, err
	}
	if _, err := record.Do(ctx, "late"); err != nil {
		return nil, err
	}
	return receive(ctx, "go")
}

func counter(ctx flow, n int) (any, error) {
	workflows.HandleQuery(ctx, "value", func(any) (int, error) { return n, nil })
	workflows.HandleUpdate(ctx, "add", func(ctx flow, d int) (int, error) {
		if _, err := record.Do(ctx, d); err != nil {
			return 0, err
		}
		n += d
		return n, nil
	}, func(d int) error {
		if d < 0 {
			return workflows.NewError("negative", "the counter only counts up", nil)
		}
		return nil
	})
	_, err := receive(ctx, "end")
	return n, err
}

func child(ctx flow, workflow string, in any) *workflows.Child[any] {
	return workflows.StartChildNamed[any](ctx, workflow, in, workflows.ChildOptions{})
}

func parent(ctx flow, _ any) (any, error) {
	a, err := child(ctx, "steps", 2).Get(ctx)
	if err != nil {
		return nil, err
	}
	return []any{a, orType(child(ctx, "rejects", nil).Get(ctx))}, nil
}

func children(ctx flow, inputs []int) (any, error) {
	return gather(ctx, inputs, func(n int) *workflows.Future[any] { return &child(ctx, "steps", n).Future })
}

func cancelChild(ctx flow, _ any) (any, error) {
	c := child(ctx, "signals", 1)
	if _, err := receive(ctx, "stop"); err != nil {
		return nil, err
	}
	c.Cancel(ctx, "stop")
	return orType(c.Get(ctx)), nil
}

func awaitEvent(ctx flow, _ any) (any, error) {
	match := workflows.Match{Type: "conform.paid", Values: map[string]string{"/order": workflows.Info(ctx).ID}}
	e, err := workflows.NextEvent(ctx, match).Get(ctx)
	return json.RawMessage(e.Data), err
}

func request(ctx flow, in any) (any, error) {
	o := workflows.RequestOptions{Subject: workflows.Info(ctx).ID, Timeout: time.Hour, Retry: workflows.Retry{Attempts: 1}}
	return orType(workflows.NewRequest[any, any]("conform.tax", o).Do(ctx, in)), nil
}

// undo registers a compensation that records a value.
func undo(ctx flow, v string) {
	workflows.Compensate(ctx, func(ctx flow) error {
		_, err := record.Do(ctx, v)
		return err
	})
}

func saga(ctx flow, _ any) (any, error) {
	for _, v := range []string{"a", "b"} {
		if _, err := record.Do(ctx, v); err != nil {
			return nil, err
		}
		undo(ctx, "undo "+v)
	}
	how, err := receive(ctx, "go")
	if how == "fail" {
		return nil, workflows.NewError("rejected", "no", nil)
	}
	return "done", err
}

func finishAnyway(ctx flow, _ any) (any, error) {
	if _, err := stubborn.Do(ctx, nil); err != nil {
		return nil, err
	}
	undo(ctx, "undo")
	return receive(ctx, "never")
}

func continueAsNew(ctx flow, items []any) (any, error) {
	item, err := receive(ctx, "item")
	if items = append(items, item); err != nil || len(items) == 3 {
		return items, err
	}
	return nil, workflows.ContinueAsNew(items)
}

func version(ctx flow, _ any) (any, error) {
	a := workflows.Version(ctx, "extra", 0, 1)
	if a == 1 {
		if _, err := add.Do(ctx, 0); err != nil {
			return nil, err
		}
	}
	_, err := echo.Do(ctx, nil)
	return []int{a, workflows.Version(ctx, "extra", 0, 1)}, err
}

func upsert(ctx flow, _ any) (any, error) {
	workflows.Upsert(ctx, map[string]any{"stage": "packed", "total": 7})
	if _, err := receive(ctx, "go"); err != nil {
		return nil, err
	}
	workflows.Upsert(ctx, map[string]any{"stage": "shipped"})
	return nil, nil
}
