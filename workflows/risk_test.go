package workflows_test

import (
	"slices"
	"testing"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
)

func TestARefusalShowsThatAKindHasSeveralRisks(t *testing.T) {
	t.Parallel()
	risks := []workflows.Risk{
		{Kind: workflows.RiskUndone, Why: "a"}, {Kind: workflows.RiskRepeat, Why: "accepted"}, {Kind: workflows.RiskUndone, Why: "b"},
		{Kind: workflows.RiskUndone, Why: "c"}, {Kind: workflows.RiskDecided, Why: "canceled"}, {Kind: workflows.RiskUndone, Why: "d"},
	}
	for count, want := range map[int]string{
		1: "a. If that is right, add --accept undone",
		4: "a; b; c. If that is right, add --accept undone",
		6: "a; b; c; d; canceled. If that is right, add --accept undone,decided",
	} {
		got := event.AsError(workflows.RiskRepeat.Check(risks[:count])).Message
		if got != want {
			t.Errorf("%d risks: got %q, want %q", count, got, want)
		}
	}
}

func TestEqualReasonsAreGivenOnce(t *testing.T) {
	t.Parallel()
	risks := []workflows.Risk{
		{Kind: workflows.RiskRepeat, Why: "a", Run: "one"}, {Kind: workflows.RiskRepeat, Why: "a", Run: "two"},
		{Kind: workflows.RiskUndone, Why: "a"}, {Kind: workflows.RiskUndone, Why: "b"},
	}
	if got, want := workflows.AllRisks.Reasons(risks), []string{"a", "b"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestReasonsGroupRisksThatDifferOnlyInTheirRun(t *testing.T) {
	t.Parallel()
	var risks []workflows.Risk
	for _, id := range []string{"a", "b", "c"} {
		risks = append(risks, workflows.Risk{Kind: workflows.RiskRepeat, Run: id, Why: "the child " + id + " would start over"})
	}
	if got := workflows.RiskRepeat.Reasons(risks); len(got) != 1 || got[0] != "the child a would start over (and likewise 2 other runs)" {
		t.Errorf("got %q", got)
	}
}
