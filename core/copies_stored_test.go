package core_test

import (
	"testing"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/origin"
)

// receiver is a state machine whose operation makes the next append a copy from a site.
type receiver struct{ site event.Epoch }

func (*receiver) Name() string               { return "receiver" }
func (*receiver) Ops() (first, last uint32)  { return ops.Redrive, ops.Redrive }
func (*receiver) Check(uint32, []byte) error { return nil }

func (r *receiver) Apply(tx *core.Tx, _ uint32, _ []byte) ([]byte, error) {
	from := origin.Copy(nil, "", origin.Lineage{{Epoch: r.site}}, 1, 1)
	tx.Copies([]string{string(from)}, func(*core.Tx, string, []byte, *event.Error) error { return nil })
	return nil, nil
}

func TestACountedCopyFromBeforeTheUpgradeStaysADuplicate(t *testing.T) {
	t.Parallel()
	r := new(receiver)
	h := newHarness(t, r)
	h.raw(core.FeatureCommit(feature.Links, 0))
	arrives := func(site byte, content string, stored bool) {
		t.Helper()
		r.site = event.Epoch{site}
		op := addContent("bills", "7/1/0", content)
		op.GetAppend().Event.Source = "/subscriptions/billing"
		result := h.one(alone(&edriv1.Op{Op: &edriv1.Op_Redrive{}}, op))
		if result.Error != nil || result.Results[1].GetAppended().GetDuplicate() == stored {
			t.Errorf("copy %q: got %v, want stored: %v", content, result, stored)
		}
	}
	arrives(1, "north", true)
	arrives(2, "south", false)
	h.rise()
	arrives(1, "north", false)
	arrives(2, "south", true)
	h.reopen(true)
	arrives(2, "south", false)
}
