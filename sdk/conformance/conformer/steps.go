package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/edri-io/edri/workflows"
)

type (
	options = workflows.StepOptions
	// asked is the input of the step fail.
	asked struct {
		Type  string `json:"type"`
		Final bool   `json:"final"`
	}
)

var (
	forever = workflows.Retry{Initial: time.Minute}
	twice   = workflows.Retry{Initial: time.Minute, Attempts: 2}
	code7   = map[string]int{"code": 7}
)

var (
	echo = step("echo", options{}, func(_ context.Context, v any) (any, error) { return v, nil })
	add  = step("add", options{}, func(_ context.Context, n int) (int, error) { return n + 1, nil })

	record = step("record", options{}, func(ctx context.Context, v any) (any, error) { return note(ctx, v), nil })
	store  = step("store", options{}, func(ctx context.Context, v any) (any, error) {
		workflows.Effects(ctx).Put("conform", root(ctx), v)
		return v, nil
	})
	misplace = step("misplace", options{Retry: twice}, func(ctx context.Context, v any) (any, error) {
		workflows.Effects(ctx).Put("missing", root(ctx), v)
		return note(ctx, v), nil
	})
	once = step("once", options{Retry: workflows.Retry{Attempts: 1}}, func(ctx context.Context, v any) (any, error) {
		time.Sleep(20 * time.Millisecond)
		return note(ctx, v), nil
	})

	flaky = step("flaky", options{Retry: forever}, func(ctx context.Context, n int) (string, error) {
		note(ctx, "tried")
		if workflows.Attempt(ctx) < n {
			return "", workflows.NewError("not_yet", "try again", nil)
		}
		return "done", nil
	})
	fail = step("fail", options{Retry: workflows.Retry{Initial: time.Minute, Attempts: 3, NonRetryable: []string{"fatal"}}},
		func(_ context.Context, in asked) (any, error) {
			err := workflows.NewError(in.Type, "as asked", code7)
			err.Final = in.Final
			return nil, err
		})
	throw = step("throw", options{Retry: twice}, func(context.Context, any) (any, error) { return nil, errors.New("broken") })
	gate  = step("gate", options{Retry: workflows.Retry{Initial: time.Minute, Attempts: 2, Exhausted: workflows.Pause}},
		func(context.Context, any) (any, error) { return nil, workflows.NewError("closed", "not today", nil) })
	beat = step("beat", options{Retry: forever}, func(ctx context.Context, _ any) (int, error) {
		n, _ := workflows.HeartbeatDetails[int](ctx)
		n++
		if err := workflows.Heartbeat(ctx, n); err != nil || n >= 3 {
			return n, err
		}
		return 0, workflows.NewError("not_yet", "try again", nil)
	})

	slow     = step("slow", options{Retry: twice, StartToClose: 100 * time.Millisecond}, wait)
	silent   = step("silent", options{Retry: twice, Heartbeat: 100 * time.Millisecond}, wait)
	hang     = step("hang", options{}, wait)
	stubborn = step("stubborn", options{}, func(ctx context.Context, _ any) (any, error) {
		<-ctx.Done()
		return note(ctx, "finished"), nil
	})
)

// step returns a step whose attempts write to the trace before they call f.
func step[In, Out any](name string, o options, f func(context.Context, In) (Out, error)) workflows.Step[In, Out] {
	return workflows.NewStep(name, func(ctx context.Context, in In) (out Out, err error) {
		if err := trace(ctx, name); err != nil {
			return out, err
		}
		return f(ctx, in)
	}, o)
}

func trace(ctx context.Context, name string) error {
	path := os.Getenv("EDRI_CONFORM_TRACE")
	if path == "" {
		return nil
	}
	f, err := os.OpenFile(path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(f, workflows.EffectID(ctx), name, workflows.Attempt(ctx))
	return errors.Join(err, f.Close())
}

func root(ctx context.Context) string {
	id, _, _ := strings.Cut(workflows.EffectID(ctx), "/")
	return id
}

// note records a value in the ledger, and returns it.
func note(ctx context.Context, v any) any {
	workflows.Effects(ctx).Emit("ledger/"+root(ctx), "conform.recorded", v)
	return v
}

func wait(ctx context.Context, _ any) (any, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}
