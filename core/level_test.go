package core_test

import (
	"testing"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
)

func TestACommitNeedsTheLevelOfItsNewestOperation(t *testing.T) {
	t.Parallel()
	row := func(number uint32, name string) *core.Operation[[]byte] {
		return core.Op(number, name, func(b []byte) ([]byte, error) { return b, nil }, func([]byte) error { return nil }, nil)
	}
	levelOfBody := func(body []byte) uint32 {
		if len(body) > 0 {
			return feature.Newest
		}
		return feature.First
	}
	h := newHarnessOf(t, core.StateMachine{Name: "newer", Ops: []core.Row{
		row(ops.StopBackfill, "stop_backfill").Since(feature.Newest),
		row(ops.CancelLater, "cancel_later").SinceFor(levelOfBody),
	}})
	cancel := func(id string) *edriv1.Op {
		return &edriv1.Op{Op: &edriv1.Op_CancelLater{CancelLater: &edriv1.CancelLater{Id: id}}}
	}
	for name, c := range map[string]struct {
		op   *edriv1.Op
		want uint32
	}{
		"a new operation":   {&edriv1.Op{Op: &edriv1.Op_StopBackfill{}}, feature.Newest},
		"a new field":       {cancel("a"), feature.Newest},
		"without the field": {cancel(""), feature.First},
	} {
		if got := h.cfg.Machines.NeededLevel(h.seal(alone(c.op, add("a", "1")))); got != c.want {
			t.Errorf("%s: got level %d, want %d", name, got, c.want)
		}
	}
}
