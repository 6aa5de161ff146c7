package workflows_test

import (
	"testing"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
)

var returnsAtOnce = workflows.Define("returns", 1, func(workflows.Context, any) (any, error) { return nil, nil })

func TestAWorkerAppliesItsQueueLimitsWhenItStarts(t *testing.T) {
	const name = "limited-at-the-start"
	defer workflows.ForgetQueue(name)
	aloneInWorld(t, &world{flows: []workflows.Defined{returnsAtOnce}}, func(w *world) {
		expect := func(when string, want int) {
			if q, err := w.Queue(w.Context(), name, ""); err != nil || q.Limits.AtOnce != want {
				w.Errorf("%s: got the limit %d, %v; want %d", when, q.Limits.AtOnce, err, want)
			}
		}
		other := workflows.NewQueue(name, workflows.Limits{AtOnce: 4})
		w.succeeds(w.DeclareQueue(w.Context(), other))
		workflows.NewQueue(name, workflows.Limits{AtOnce: 1})
		workflows.NewQueue(name, workflows.Limits{})
		w.replaceCode(returnsAtOnce)
		expect("after a start", 1)

		w.succeeds(w.DeclareQueue(w.Context(), other))
		w.LoseWorkers()
		w.start("returns", "r", nil)
		completed[any](w, "r")
		expect("after a reconnect", 4)
	})
}

func TestARunnerChecksTheOptionDefaults(t *testing.T) {
	for declared, accepts := range map[string]bool{"": true, "0.7": true, "0.6": false, "0.70": false} {
		_, err := workflows.NewRunner(workflows.Config{Defaults: declared}, returnsAtOnce)
		if (err == nil) != accepts || err != nil && event.CodeOf(err) != event.CodeInvalid {
			t.Errorf("defaults %q: got %v", declared, err)
		}
	}
}
