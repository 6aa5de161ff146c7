package engine

import "testing"

func TestARunIsToldIfAPurgeTakesTheEventThatItWaitsFor(t *testing.T) {
	t.Parallel()
	o := setupLookbackScene(t)
	o.looks()
	o.news("a")
	o.mustStep("o-1", entryRecord(1))
	o.news("b")
	o.mustStep("o-1", awaitAfter(2, "", 1))
	v := o.View()
	defer v.Close()
	head, err := v.Stream("s")
	if err != nil {
		t.Fatal(err)
	}
	plan, err := v.PlanPurge("s", head.Revision+1, head.Position)
	if err != nil || len(plan.Losses) != 1 || plan.Losses[0].Name != "o-1" {
		t.Fatalf("the losses are %+v: %v", plan.Losses, err)
	}
	o.Apply(plan.Commit(0))
	o.news("later")
	o.looks()
	equal(t, "it has", o.got(), "compacted")
}
