package managers_test

import (
	"context"
	"testing"

	"github.com/edri-io/edri/managers"
)

func TestPassedSignalsGetTheirOwnCauses(t *testing.T) {
	t.Parallel()
	start := managers.RunChange{ID: "t", Workflow: "taker", Signal: "word", PassSignal: true}
	m := newManager(t, managers.Config{})
	managers.Handle(m, "order.placed", func(context.Context, order) (managers.Effects, error) {
		return managers.Effects{Runs: []managers.RunChange{start, start}}, nil
	})
	var d managers.Delivery
	d.Event, d.EffectKey = placed("o-1", "{}"), "key"
	handle := runOn(t, m).consumer.Handle
	if runs := handle(t.Context(), d).Effects.Runs; len(runs) != 2 || runs[0].Cause != "key/0" || runs[1].Cause != "key/1" {
		t.Errorf("got %+v, want the causes key/0 and key/1", runs)
	}
	start.Cause = "invoice"
	if got := handle(t.Context(), d); got.Verb != managers.Park {
		t.Errorf("a start with its own cause got %+v, want a dead letter", got)
	}
}
