package engine

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
)

func TestAnEndedRunHoldsOnlyRulesThatWouldEndItsHistory(t *testing.T) {
	t.Parallel()
	p, now := setup(t)
	rules := []core.Rule{
		{TypePrefix: "edri.workflow.step"}, {TypePrefix: "log."}, {StreamPrefix: "run/"}, {StreamPrefix: "run/o-2"}, {StreamPrefix: "visit/"},
	}
	for _, r := range rules {
		r.Age = time.Second
		p.Apply(core.SetRuleCommit(r, 0))
	}
	first := p.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
	p.begin(&edriv1.StartRun{Id: "o-2", Type: "order"})
	p.mustStep("o-1", completeRecord("1"))
	held := func() (text string) {
		later := *now + int64(time.Minute)
		v := p.Core.View()
		due, err := v.DueRules(later, func(*core.Rule) bool { return true })
		v.Close()
		p.Apply(core.PassRulesCommit(due, 0))
		v = p.Core.View()
		defer v.Close()
		holders, err2 := v.Holders(later)
		passed, err3 := v.Rules()
		if err != nil || err2 != nil || err3 != nil {
			t.Fatal(err, err2, err3)
		}
		for _, r := range passed {
			text += fmt.Sprint(r.Through, " ")
		}
		for _, h := range holders {
			text += fmt.Sprintf("[%s %s]", h.Kind, h.Name)
		}
		return text
	}
	p.Apply(core.FeatureCommit(feature.NarrowHolds-1, 0))
	passed, _, _ := strings.Cut(held(), "[")
	equal(t, "in old entries, where each pin stops all rules", passed, "0 0 0 0 0 ")
	p.Apply(core.FeatureCommit(core.FeatureLevel, 0))
	equal(t, "with the second run open", held(), "0 1 0 1 1 [run o-1][run o-2][run o-1][run o-2][run o-2]")
	p.mustStep("o-2", completeRecord("1"))
	equal(t, "with both ended", held(), "0 4 0 1 4 [run o-1][run o-1][run o-2]")
	p.Must(deleteRun("o-1", first))
	equal(t, "with the second run", held(), "1 4 1 1 4 [run o-2][run o-2][run o-2]")
}

func TestAnErasureWaitsUntilVoidSignalsAreRemoved(t *testing.T) {
	t.Parallel()
	p, _ := setup(t)
	waits := func() bool {
		v := p.Core.View()
		defer v.Close()
		list, err := v.Leftovers(1)
		if err != nil {
			t.Fatal(err)
		}
		return len(list) > 0
	}
	p.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
	p.mustAhead("o-1", 0, "a", "b")
	equal(t, "while the signals are ahead", waits(), false)
	p.Must(terminateRun("o-1", ""))
	equal(t, "when they are void", waits(), true)
	p.ring()
	equal(t, "after their timer", waits(), false)
}
