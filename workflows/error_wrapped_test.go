package workflows_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/edri-io/edri/workflows"
)

var (
	errNoCustomer = workflows.NewError("unknown", "no such customer", nil)
	errNoProduct  = workflows.NewError("unknown", "no such product", nil)
	errNoOrder    = workflows.NewError("order", "no order was made", nil)

	lookUpCustomer = workflows.NewStep("look", func(context.Context, any) (any, error) {
		return nil, workflows.Final(fmt.Errorf("look up c-17: %w", errNoCustomer))
	})
	wrappingChild = workflows.Define("child", 1, func(ctx workflows.Context, _ any) (any, error) {
		_, err := lookUpCustomer.Do(ctx, nil)
		return nil, fmt.Errorf("%w: %w", errNoOrder, err)
	})
)

// judging returns a workflow that passes the error of a step or child to a function, and sleeps if that returns true.
func judging(judge func(error) bool) workflows.Defined {
	return workflows.Define("flow", 1, func(ctx workflows.Context, of string) (_ bool, err error) {
		if of == "step" {
			_, err = lookUpCustomer.Do(ctx, nil)
		} else {
			_, err = workflows.StartChildNamed[any](ctx, "child", nil, workflows.ChildOptions{}).Get(ctx)
		}
		if judge(err) {
			return true, workflows.Sleep(ctx, time.Second)
		}
		return false, nil
	})
}

func TestErrorsIsFindsAWrappedError(t *testing.T) {
	flow := judging(func(err error) bool { return errors.Is(err, errNoCustomer) && !errors.Is(err, errNoProduct) })
	withOldAndNewRuns(t, func(w *world, _ bool) {
		for _, of := range []string{"step", "child"} {
			w.start("flow", of, of)
			if !completed[bool](w, of) {
				w.Errorf("the error of a %s is not found", of)
			}
			w.succeeds(workflows.Check(flow, w.eventsOfRun(of)))
		}
		w.start("child", "alone", nil)
		if err := w.wait("alone").Err; !errors.Is(err, errNoOrder) || !errors.Is(err, errNoCustomer) {
			w.Errorf("a client does not find the errors in %v", err)
		}
	}, flow, wrappingChild)
}

// An earlier release recorded no wrapped errors, and ignored those that a child had recorded.
func TestOlderFailuresMatchAsBefore(t *testing.T) {
	inWorldOfRules5(t, func(w *world) {
		for _, of := range []string{"step", "child"} {
			w.start("flow", of, of)
			w.wait(of)
			history := w.eventsOfRun(of)
			for i := 0; of == "step" && i < len(history); i++ {
				history[i].Data = bytes.ReplaceAll(history[i].Data, []byte(`"wrapped"`), []byte(`"ignored"`))
			}
			w.succeeds(workflows.Check(judging(func(err error) bool {
				return errors.Is(err, errNoCustomer) || errors.Is(workflows.Final(fmt.Errorf("local: %w", errNoOrder)), errNoOrder)
			}), history))
		}
	}, judging(func(error) bool { return false }), wrappingChild)
}
