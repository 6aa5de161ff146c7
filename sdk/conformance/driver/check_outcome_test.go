package driver

import (
	"slices"
	"strings"
	"testing"
)

func TestEveryScenarioIsReadAndHasItsOwnName(t *testing.T) {
	t.Parallel()
	all, err := templates()
	if err != nil || len(all) < 30 {
		t.Fatal(len(all), err)
	}
	seen := map[string]bool{}
	for _, template := range all {
		s, err := template.fill("id")
		if err != nil || seen[s.Name] || s.Workflow == "" || (len(s.History) == 0) != s.AnyHistory {
			t.Errorf("scenario %s is repeated or incomplete: %v", template.name, err)
		}
		seen[s.Name] = true
	}
}

func TestARunIsJudgedByItsOutcomeAndHistory(t *testing.T) {
	t.Parallel()
	all, err := templates()
	if err != nil {
		t.Fatal(err)
	}
	var p play
	if p.scenario, err = all[slices.IndexFunc(all, func(t template) bool { return t.name == "once" })].fill("id"); err != nil {
		t.Fatal(err)
	}
	ended := func(result string, ledger ...any) outcome {
		return outcome{Status: "completed", Result: result, Ledger: ledger}
	}
	lost := []string{"step.started once", "worker.lost", "step.completed record", "completed"}
	for _, c := range []struct {
		name   string
		got    outcome
		kinds  []string
		faulty bool
		want   string // in the error
	}{
		{"as written", ended("paid", "paid", "after"), p.History, false, ""},
		{"another result", ended("unpaid", "paid", "after"), p.History, false, "the outcome"},
		{"an effect twice", ended("paid", "paid", "paid", "after"), lost, true, "the outcome"},
		{"an effect is missing", ended("paid", "after"), lost, true, "the outcome"},
		{"effects in another order", ended("paid", "after", "paid"), p.History, false, "the outcome"},
		{"another history", ended("paid", "paid", "after"), p.History[1:], true, "the history"},
		{"lost with its worker", ended("edri.outcome_unknown", "after"), lost, true, ""},
		{"lost without a fault", ended("edri.outcome_unknown", "after"), lost, false, "the outcome"},
		{"lost, and committed all the same", ended("edri.outcome_unknown", "paid", "after"), lost, true, "the outcome"},
	} {
		err := p.compareRun(c.got, c.kinds, c.faulty)
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", c.name, err, c.want)
		}
	}
}

func TestFaultsAreSpreadOverTheMessages(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		n, limit, shift int
		want            []int
	}{{4, 4, 7, []int{1, 2, 3, 4}}, {2, 5, 0, []int{1, 2}}, {10, 2, 0, []int{1, 6}}, {10, 2, 7, []int{3, 8}}} {
		if got := choose(c.n, c.limit, c.shift); !slices.Equal(got, c.want) {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
