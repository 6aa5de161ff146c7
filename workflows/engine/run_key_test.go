package engine

import (
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
)

// startKey returns the key in the first event of an id's stream; empty: it has none.
func (p *plant) startKey(id string) string {
	return string(jsonread.Member(p.events(run.HistoryStream(id))[0].Data, "key").Raw)
}

func TestInvalidCausesAndHashesAreRefused(t *testing.T) {
	t.Parallel()
	p, _ := setup(t)
	for _, op := range []*edriv1.Op{
		startRunOp(&edriv1.StartRun{Id: "a", Type: "order", Cause: strings.Repeat("c", ids.MaxCauseBytes+1)}),
		advanceRunOp(&edriv1.AdvanceRun{Id: "a", Advance: 1, Records: []*edriv1.RunRecord{{Entry: 1, CallIds: "1:x"}}}),
	} {
		if _, _, err := p.Check(op); err == nil {
			t.Errorf("%.80v is accepted", op)
		}
	}
}

// The two clusters are one backup's two futures, whose runs get different numbers.
func TestARunWithoutAKeyPassesOnTheSameCause(t *testing.T) {
	t.Parallel()
	var keys []string
	for _, others := range [][]string{nil, {"other"}} {
		p, _ := setup(t)
		p.Apply(core.FeatureCommit(feature.RunKeys-1, 0))
		p.begin(&edriv1.StartRun{Id: "parent", Type: "order"})
		p.Apply(core.FeatureCommit(feature.RunKeys, 0))
		for _, id := range others {
			p.begin(&edriv1.StartRun{Id: id, Type: "order"})
		}
		hashed := p.advance("parent", timerRecord(1, time.Hour))
		hashed.Rules = replayrules.HashedIDs
		equal(t, "hashed ids without a key", p.Code(advanceRunOp(hashed)), "revision_conflict")
		p.mustStep("parent", childRecord(1, &edriv1.StartRun{Id: "a", Type: "order"}, 0), childRecord(2, &edriv1.StartRun{Id: "b", Type: "order"}, 0))
		equal(t, "the parent's key", p.startKey("parent"), "")
		equal(t, "the children have one key", p.startKey("a") == p.startKey("b"), false)
		keys = append(keys, p.startKey("a"))
	}
	equal(t, "the child's key", keys[1], keys[0])
}
