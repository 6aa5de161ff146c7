package workflows

import (
	"context"
	"reflect"
	"testing"
)

func TestWithKeepsTheOptionsThatItDoesNotName(t *testing.T) {
	t.Parallel()
	queue := &Queue{}
	pay := NewStep("pay", func(context.Context, int) (int, error) { return 0, nil }, StepOptions{Retry: Retry{Attempts: 3}, Queue: queue, Key: "k"})
	for name, c := range map[string]struct {
		step Step[int, int]
		want StepOptions
	}{
		"a timeout":      {pay.With(StepOptions{StartToClose: 1}), StepOptions{Retry: Retry{Attempts: 3}, Queue: queue, Key: "k", StartToClose: 1}},
		"a backoff":      {pay.With(StepOptions{Retry: Retry{Initial: 1}}), StepOptions{Retry: Retry{Attempts: 3, Initial: 1}, Queue: queue, Key: "k"}},
		"an empty key":   {pay.WithKey(""), StepOptions{Retry: Retry{Attempts: 3}, Queue: queue}},
		"no options yet": {pay.With(StepOptions{}).With(StepOptions{StartToClose: 1}), StepOptions{StartToClose: 1}},
	} {
		if got := c.step.spec.Options; !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}
