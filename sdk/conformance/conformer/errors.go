package main

import (
	"context"
	"errors"
	"time"

	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
)

var decline = step("decline", options{}, func(_ context.Context, missing int) (any, error) {
	return nil, workflows.Final(workflows.NewError("Declined", "no", missing))
})

func declared(ctx flow, in int) (any, error) {
	_, err := decline.Do(ctx, in)
	if e, ok := errors.AsType[*workflows.Error](err); ok && e.Type == "Declined" {
		return e.Details, nil
	}
	return nil, err
}

func namedTimeout(ctx flow, _ any) (any, error) {
	_, err := slow.Do(ctx, nil)
	if errors.Is(err, &workflows.Error{Type: workflows.ErrorTimeout, Message: "start_to_close"}) {
		return echo.Do(ctx, "named")
	}
	return add.Do(ctx, 0)
}

func waitingCondition(ctx flow, _ any) (got any, err error) {
	stopped := workflows.Await(ctx, func() bool {
		got, err = receive(ctx, "go")
		return true
	})
	return got, errors.Join(stopped, err)
}

var verdict = step("verdict", options{Retry: workflows.Retry{Attempts: 3, Initial: time.Minute}}, func(_ context.Context, how string) (any, error) {
	if how == "reject" {
		return nil, managers.Reject(errors.New("no"))
	}
	return nil, managers.RetryAfter(errors.New("no"), 24*time.Hour)
})

func verdicts(ctx flow, how string) (any, error) {
	began := workflows.Now(ctx)
	_, _ = verdict.Do(ctx, how) // it always fails
	return workflows.Now(ctx).Sub(began) >= 24*time.Hour, nil
}

type reminder struct {
	Value int     `json:"value"`
	At    float64 `json:"at"`
}

func reminders(ctx flow, in []int) (any, error) {
	for _, n := range in {
		var err error
		if n < 0 {
			err = workflows.Sleep(ctx, time.Duration(-n)*time.Hour)
		} else {
			_, err = remind.Do(ctx, reminder{Value: n, At: float64(workflows.Now(ctx).Unix() + int64(n)*3600)})
		}
		if err != nil {
			return nil, err
		}
	}
	return nil, nil
}

var remind = step("remind", options{}, func(ctx context.Context, r reminder) (any, error) {
	effects := workflows.Effects(ctx)
	if r.Value == 0 {
		effects.CancelLater("", root(ctx))
		return nil, nil
	}
	effects.EmitAt(time.Unix(int64(r.At), 0), "ledger/"+root(ctx), "conform.recorded", r.Value)
	effects.Appends[0].Event.ID = root(ctx)
	return nil, nil
})

var nest = step("nest", options{Retry: workflows.Retry{Attempts: 1}}, func(_ context.Context, levels int) (value any, _ error) {
	for range levels {
		value = []any{value}
	}
	return value, nil
})
