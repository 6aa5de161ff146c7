package engine

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/waits"
)

// crowded is more waits than apply compares with the events of one entry.
const crowded = waits.MaxMatched + 100

// setupCrowd lets the run "crowd" open many waits, and starts the run "o-1".
func setupCrowd(t *testing.T, level uint32, wait func(seq uint64, key string) *edriv1.RunRecord) *lookbackScene {
	o := &lookbackScene{office: setupOfficeAt(t, level)}
	o.begin(&edriv1.StartRun{Id: "crowd", Type: "order"})
	records := make([]*edriv1.RunRecord, crowded)
	for i := range records {
		records[i] = wait(uint64(i+1), fmt.Sprint("k", i))
	}
	o.mustStep("crowd", records...)
	o.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
	o.start = uint64(o.run("o-1").History[0].Since)
	return o
}

func byFields(seq uint64, key string) *edriv1.RunRecord {
	return awaitRecord(seq, "news", `{"/currency":"EUR","/order":"`+key+`"}`, "")
}

func bySuffix(seq uint64, key string) *edriv1.RunRecord {
	return awaitRecord(seq, "news", "", `{"suffix":{"subject":"`+key+`"}}`)
}

// payment matches each kind of wait for a key.
func payment(id, key string) *edriv1.Op {
	e := cloudEvent(id, "news", "", `{"currency":"EUR","order":"`+key+`"}`)
	e.Attributes["subject"] = eventAttribute(key)
	return appendEvent("account/"+key+"/card", e)
}

// catchUp lets the leader search until nothing is left to search.
func (o *lookbackScene) catchUp(t *testing.T) {
	t.Helper()
	for round := 0; o.count(rows.KindLook)+o.count(rows.KindLate) > 0; round++ {
		if round == 50 {
			t.Fatal("the searches do not end")
		}
		o.looks()
		o.check1(t)
	}
}

// inputs returns the ids of the events in the inbox of "o-1", and its timers, in their order.
func (o *lookbackScene) inputs() string {
	var all []string
	for i, entry := range strings.Split(strings.ReplaceAll(o.inbox("o-1"), "timer.fired", `"id":"timer"`), `"id":"`) {
		if id, _, _ := strings.Cut(entry, `"`); i > 0 {
			all = append(all, id)
		}
	}
	return strings.Join(all, " ")
}

func TestWaitsWithEqualitiesNeedNoLeader(t *testing.T) {
	t.Parallel()
	for name, wait := range map[string]func(uint64, string) *edriv1.RunRecord{
		"several fields": byFields,
		"stream prefix": func(seq uint64, key string) *edriv1.RunRecord {
			r := awaitRecord(seq, "news", "", "")
			r.GetAwaitEvent().StreamPrefix = "account/" + key + "/"
			return r
		},
		"filter": func(seq uint64, key string) *edriv1.RunRecord {
			return awaitRecord(seq, "news", "", `{"all":[{"prefix":{"source":"te"}},{"exact":{"subject":"`+key+`"}}]}`)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := setupCrowd(t, feature.Newest, wait)
			o.mustStep("o-1", wait(1, "mine"))
			o.Must(payment("other", "k7"))
			o.Must(payment("a", "mine"))
			equal(t, "inputs", o.inputs(), "a")
			equal(t, "inputs of the crowd", o.run("crowd").Unread, 1)
			equal(t, "late groups", o.count(rows.KindLate), 0)
			o.check1(t)
		})
	}
}

func TestATimerComesAfterEarlierEventsAndBeforeLaterOnes(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		acts, want string
		after      bool
		oldWaits   bool // the waits are from before the upgrade
	}{
		"in time":                {acts: "other a b ring", want: "a timer"},
		"too late":               {acts: "other ring a", want: "timer a"},
		"never":                  {acts: "other ring other2", want: "timer"},
		"new leader":             {acts: "other a ring elect", want: "a timer"},
		"earlier event":          {acts: "other a ring", after: true, want: "a timer"},
		"earlier event too late": {acts: "other ring a", after: true, want: "timer a"},
		"old waits":              {acts: "upgrade other a ring", oldWaits: true, want: "a timer"},
		"old backlog":            {acts: "other other2 a upgrade b ring", oldWaits: true, want: "a timer"},
		"later signal":           {acts: "other a ring signal", want: "a timer signal"},
		"dropped wait":           {acts: "other a ring drop", want: "timer"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			level, wait := uint32(feature.Newest), bySuffix
			if test.oldWaits {
				level, wait = feature.Floor, byFields
			}
			o := setupCrowd(t, level, wait)
			o.Must(payment("too early", "nobody"))
			own := wait(1, "mine")
			if test.after {
				own.GetAwaitEvent().After = o.start
			}
			o.mustStep("o-1", own, timerRecord(2, time.Minute))
			for act := range strings.FieldsSeq(test.acts) {
				o.act(act)
				o.check1(t)
			}
			equal(t, "inputs", o.workOff(t, false), test.want)
		})
	}
}

func (o *lookbackScene) act(act string) {
	switch act {
	case "ring":
		*o.now += int64(time.Minute)
		o.ring()
	case "hour":
		*o.now += int64(time.Hour)
		o.ring()
	case "elect":
		o.Reopen()
		o.elect()
	case "upgrade":
		o.Apply(core.FeatureCommit(feature.Newest, 0))
	case "signal":
		o.Must(signalRun("o-1", "go", ""))
	case "cancel":
		o.cancelAll("o-1")
	case "drop":
		r := ownRecord("event.dropped", `{"seq":1}`)
		r.Do = &edriv1.RunRecord_DropEvent{DropEvent: 1}
		o.mustStep("o-1", r)
	case "other", "other2":
		o.Must(payment(act, "nobody"))
	default:
		o.Must(payment(act, "mine"))
	}
}

func TestOneEventReachesACrowd(t *testing.T) {
	t.Parallel()
	all := func(seq uint64, _ string) *edriv1.RunRecord { return awaitRecord(seq, "news", "", "") }
	o := setupCrowd(t, feature.Newest, all)
	o.mustStep("o-1", all(1, ""))
	o.act("a")
	o.act("b")
	equal(t, "inputs in the event's commit", o.inputs(), "")
	o.mustStep("o-1", all(2, ""))
	o.catchUp(t)
	equal(t, "inputs", o.inputs(), "a")
	equal(t, "inputs of the crowd", o.run("crowd").Unread, crowded)
	o.act("c")
	equal(t, "inputs when the group has caught up", o.inputs(), "a c")
}

// Each event alone has fewer waits than the limit.
func TestTheLimitHoldsForAllEventsOfAnEntry(t *testing.T) {
	t.Parallel()
	o := &lookbackScene{office: setupOfficeAt(t, feature.Newest)}
	o.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
	var records []*edriv1.RunRecord
	var payments []*edriv1.Op
	for i := range 100 {
		records = append(records, bySuffix(uint64(i+1), fmt.Sprint("k", i)))
		payments = append(payments, payment(fmt.Sprint("other", i), "nobody"))
	}
	o.mustStep("o-1", records...)
	o.Must(payment("a", "k98"))
	equal(t, "inputs after one event", o.inputs(), "a")
	equal(t, "error", o.Do(append(payments, payment("b", "k99"))...).GetError().GetCode(), "")
	equal(t, "inputs after many events", o.inputs(), "a")
	o.catchUp(t)
	equal(t, "inputs", o.inputs(), "a b")
}

func TestALateEventThatWasPurgedFailsItsWait(t *testing.T) {
	t.Parallel()
	o := setupCrowd(t, feature.Newest, bySuffix)
	o.mustStep("o-1", bySuffix(1, "mine"))
	o.act("a")
	v := o.View()
	plan, err := v.PlanPurge("account/mine/card", 2, v.Journal().Last())
	v.Close()
	equal(t, "error", err, nil)
	o.Apply(plan.Commit(0))
	o.catchUp(t)
	equal(t, "error of the wait", o.got(), "compacted")
}

func TestWaitsWithTooManyShapesGetTheirEvents(t *testing.T) {
	t.Parallel()
	o := setupCrowd(t, feature.Newest, func(seq uint64, key string) *edriv1.RunRecord {
		return awaitRecord(seq, "news", `{"/`+key+`":"1"}`, "")
	})
	o.mustStep("o-1", byFields(1, "mine"))
	if shapes := o.count(rows.KindWanted); shapes > 101 {
		t.Errorf("each event must look up %d shapes", shapes)
	}
	o.act("a")
	o.catchUp(t)
	equal(t, "inputs", o.inputs(), "a")
}

// A search reads at most MaxLookEvents events in a round, so the second wait must skip the events that the first has read.
func TestSearchesDoNotReadTheSameEventsAgain(t *testing.T) {
	t.Parallel()
	o := setupLookbackScene(t)
	o.looks()
	for n := 0; n < waits.MaxLookEvents+500; n += 500 {
		ops := make([]*edriv1.Op, 500)
		for i := range ops {
			ops[i] = payment(fmt.Sprint("p", n+i), fmt.Sprint("k", n+i))
		}
		equal(t, "error", o.Do(ops...).GetError().GetCode(), "")
	}
	wait := func(seq uint64, key string) {
		r := byFields(seq, key)
		r.GetAwaitEvent().After = o.start
		o.mustStep("o-1", r)
	}
	wait(2, "k10400")
	o.catchUp(t)
	wait(3, "k10300")
	wait(4, "k5")
	wait(5, "k8191")
	o.looks()
	equal(t, "inputs", o.inputs(), "p10400 p10300 p5 p8191")
}
