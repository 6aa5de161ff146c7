package engine

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/log"
)

// setupHolds returns a scene with the open run o-1, which has waited for nothing, and a rule on the stream "s".
func setupHolds(t *testing.T, level uint32) *lookbackScene {
	t.Helper()
	o := &lookbackScene{office: setupOfficeAt(t, level)}
	o.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
	o.start = uint64(o.run("o-1").History[0].Since)
	o.Apply(core.FeatureCommit(core.FeatureLevel, 0))
	o.Apply(core.SetRuleCommit(core.Rule{StreamPrefix: "s", Age: time.Second}, 0))
	return o
}

// stepRules lets the rules delete what they may a minute later, as the leader does. It returns who holds them.
func (o *lookbackScene) stepRules() (holders string) {
	o.Helper()
	v := o.Core.View()
	later := o.Now() + int64(time.Minute)
	due, err := v.DueRules(later, func(*core.Rule) bool { return true })
	plan, err2 := v.PlanRules(due)
	held, err3 := v.Holders(later)
	v.Close()
	if err != nil || err2 != nil || err3 != nil {
		o.Fatalf("rules: %v, %v, %v", err, err2, err3)
	}
	o.Apply(plan.Commit(0))
	for _, h := range held {
		holders += h.Name
	}
	return holders
}

func (o *lookbackScene) other(id string) { o.Must(appendEvent("s", cloudEvent(id, "upload", "", ""))) }

func TestAnOpenRunHoldsOnlyTheTypesThatItHasWaitedFor(t *testing.T) {
	t.Parallel()
	o := setupHolds(t, core.FeatureLevel)
	o.other("a")
	equal(t, "holders before a wait", o.stepRules(), "")
	equal(t, "events", o.left("s"), "")

	o.other("b")
	o.news("other")
	o.mustStep("o-1", awaitAfter(1, `{"subject":"x"}`, 0))
	equal(t, "holders during a wait", o.stepRules(), "o-1")
	equal(t, "events", o.left("s"), "3")

	o.news("wanted")
	equal(t, "holders after the wait", o.stepRules(), "o-1")
	equal(t, "events", o.left("s"), "3 4")

	o.Must(terminateRun("o-1", ""))
	equal(t, "holders after the run", o.stepRules(), "")
	equal(t, "events", o.left("s"), "")
}

func TestAnOpenRunHoldsItsOwnOutputOnly(t *testing.T) {
	t.Parallel()
	o := setupHolds(t, core.FeatureLevel)
	o.Apply(core.SetRuleCommit(core.Rule{StreamPrefix: "output/", Age: time.Second}, 0))
	o.output("o-2", 1, "a")
	equal(t, "holders", o.stepRules(), "")
	o.output("o-1", 1, "b")
	equal(t, "holders", o.stepRules(), "o-1")
	equal(t, "output", o.left("output/o-1")+","+o.left("output/o-2"), "1,")
}

func TestARunFromBeforeTheUpgradeHoldsEveryLaterEvent(t *testing.T) {
	t.Parallel()
	o := setupHolds(t, feature.Floor)
	o.other("a")
	equal(t, "holders", o.stepRules(), "o-1")
	equal(t, "events", o.left("s"), "1")
}

func TestALaterWaitFailsOnlyIfARuleHasDeletedItsType(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		deleted func(*lookbackScene)
		match   string
		want    string
	}{
		"its type":                     {func(o *lookbackScene) { o.news("other") }, `{"subject":"x"}`, "compacted"},
		"another type":                 {func(o *lookbackScene) { o.other("a") }, `{"subject":"x"}`, "wanted"},
		"another type of its stream":   {func(o *lookbackScene) { o.other("a") }, `{"stream":"s"}`, "wanted"},
		"its type in another stream":   {func(o *lookbackScene) { o.news("a") }, `{"stream":"t"}`, ""},
		"its type before its position": {func(o *lookbackScene) { o.news("a"); o.start = uint64(o.Core.Meta().Mark.Last) }, `{"subject":"x"}`, "wanted"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := setupHolds(t, core.FeatureLevel)
			test.deleted(o)
			o.stepRules()
			equal(t, "events", o.left("s"), "")
			o.news("wanted")
			o.mustStep("o-1", awaitAfter(1, test.match, o.start))
			o.looks()
			equal(t, "the run has", o.got(), test.want)
		})
	}
}

func TestRulesShareTheLimitOfTypesAndRetentionForgetsThem(t *testing.T) {
	t.Parallel()
	o := setupHolds(t, core.FeatureLevel)
	o.endAndDelete("o-1")
	o.sweep()
	o.Apply(core.SetRuleCommit(core.Rule{StreamPrefix: "t", Age: time.Second}, 0))
	for _, stream := range []string{"s", "t"} {
		for i := range 23 {
			var some []*edriv1.Op
			for j := range 87 {
				some = append(some, appendEvent(stream, cloudEvent(fmt.Sprint(stream, i, "-", j), fmt.Sprint("type", i*87+j+1), "", "")))
			}
			if r := o.Do(some...); r.Error != nil {
				t.Fatal(r.Error)
			}
		}
	}
	o.stepRules()
	equal(t, "events after a step", o.left("s")+","+o.left("t"), "2001,2001")
	o.stepRules()
	o.Apply(core.RetainCommit(o.Core.Meta().Mark.Last, 0))
	v := o.Core.View()
	defer v.Close()
	for typ, want := range map[string]bool{"type2000": false, "type2001": true, "edri.workflow.terminated": false} {
		d, err := v.DeletedOfType(typ, log.Query{})
		if err != nil {
			t.Fatal(err)
		}
		equal(t, typ+" is remembered", d.Ruled+d.Purged != 0, want)
	}
}

func TestAWaitForTheEventsOfADeletedRunFails(t *testing.T) {
	t.Parallel()
	o := setupHolds(t, core.FeatureLevel)
	o.begin(&edriv1.StartRun{Id: "o-2", Type: "order"})
	o.endAndDelete("o-2")
	o.sweep()
	wait := awaitAfter(1, `{"subject":"o-3"}`, o.start) // after a rewrite of its file, nobody knows what was purged
	wait.GetAwaitEvent().Type = "edri.workflow.terminated"
	o.mustStep("o-1", wait)
	o.looks()
	equal(t, "the run has", o.got(), "compacted")
}

func TestAnAlarmNamesTheOpenRunThatHasHeldTheLimitsForADay(t *testing.T) {
	t.Parallel()
	p, now := setupNewCluster(t)
	p.Apply(core.SettingCommit(core.SettingRetentionAge, uint64(time.Hour), 0))
	p.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
	alarmed := func(after time.Duration) bool {
		*now = start2026 + int64(after)
		if err := alarmOfHolder(p); err != nil {
			t.Fatal(err)
		}
		return strings.Contains(p.alarms[heldAlarm], "o-1")
	}
	equal(t, "alarm within the day", alarmed(24*time.Hour), false)
	equal(t, "alarm after the day", alarmed(26*time.Hour), true)
	p.Must(terminateRun("o-1", ""))
	equal(t, "alarm after the run's end", alarmed(26*time.Hour), false)
}
