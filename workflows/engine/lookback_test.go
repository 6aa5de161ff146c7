package engine

import (
	"context"
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/waits"
)

// lookbackScene is a cluster at feature level 2 with a run that waits for news from its start on.
type lookbackScene struct {
	*office
	start uint64 // position
}

func setupLookbackScene(t *testing.T, before ...string) *lookbackScene {
	t.Helper()
	return setupLookbackSceneAt(t, feature.Floor, before...)
}

func setupLookbackSceneAt(t *testing.T, level uint32, before ...string) *lookbackScene {
	t.Helper()
	o := &lookbackScene{office: setupOfficeAt(t, level)}
	o.news("too early")
	o.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
	o.start = uint64(o.run("o-1").History[0].Since)
	for _, id := range before {
		o.news(id)
	}
	o.mustStep("o-1", awaitAfter(1, `{"subject":"x"}`, o.start))
	return o
}

func awaitAfter(seq uint64, match string, after uint64) *edriv1.RunRecord {
	r := awaitRecord(seq, "news", match, "")
	r.GetAwaitEvent().After = after
	return r
}

// news appends an event that the run waits for, where its id does not begin with "other".
func (o *lookbackScene) news(id string) {
	o.Helper()
	e := cloudEvent(id, "news", "", "")
	e.Attributes["subject"] = eventAttribute("x")
	if strings.HasPrefix(id, "other") {
		e.Attributes["subject"] = eventAttribute("y")
	}
	o.Must(appendEvent("s", e))
}

// looks has the leader look once for all waits.
func (o *lookbackScene) looks() {
	o.Helper()
	found, _, err := o.d.look(nil)
	if err != nil {
		o.Fatalf("look: %v", err)
	}
	o.d.propose(context.Background(), found)
}

// got returns the id of the event that the run has, or of which type its error is.
func (o *lookbackScene) got() string {
	o.Helper()
	inbox := o.inbox("o-1")
	for _, name := range []string{`"id":"`, `"type":"edri.`} {
		if _, after, ok := strings.Cut(inbox, name); ok {
			id, _, _ := strings.Cut(after, `"`)
			return id
		}
	}
	return inbox
}

func TestRunsWaitForEventsFromBefore(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for name, test := range map[string]struct {
		before, during, after []string // the leader looks
		want                  string
	}{
		"none":                       {want: ""},
		"before":                     {before: []string{"a", "b"}, want: "a"},
		"before, and during":         {before: []string{"other", "a"}, during: []string{"b"}, want: "a"},
		"during":                     {before: []string{"other"}, during: []string{"other 2", "a", "b"}, want: "a"},
		"after":                      {before: []string{"other"}, during: []string{"other 2"}, after: []string{"other 3", "a"}, want: "a"},
		"during a leader that ended": {before: []string{"other"}, during: []string{"elect", "a"}, want: "a"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := setupLookbackScene(t, test.before...)
			o.check1(t)
			for _, id := range test.during {
				if id == "elect" {
					o.elect()
					continue
				}
				o.news(id)
			}
			equal(t, "it has, before the leader looked", o.got(), "")
			o.looks()
			for _, id := range test.after {
				o.news(id)
			}
			equal(t, "it has", o.got(), test.want)
			equal(t, "waits that are looked for", o.count(rows.KindLook), 0)
			o.check1(t)
			o.Must(terminateRun("o-1", ""))
			equal(t, "waits at last", o.count(rows.KindWanted)+o.count(rows.KindWants)+o.count(rows.KindWaiter), 0)
		})
	}
}

// The leader goes on at a wait that has ended meanwhile. It must come back to the waits before that one.
func TestLookingBackBeginsAgainBehindTheLastWait(t *testing.T) {
	t.Parallel()
	o := setupLookbackScene(t, "a")
	found, _, err := o.d.look(rows.NumberKey(rows.KindLook, math.MaxUint64))
	if err != nil {
		t.Fatal(err)
	}
	o.d.propose(t.Context(), found)
	equal(t, "it has", o.got(), "a")
}

// A finding that two leaders propose takes effect once.
func TestWhatALeaderFoundHoldsOnce(t *testing.T) {
	t.Parallel()
	o := setupLookbackScene(t, "a")
	found, _, err := o.d.look(nil)
	if err != nil {
		t.Fatal(err)
	}
	o.d.propose(t.Context(), found)
	o.d.propose(t.Context(), found)
	equal(t, "entries", o.run("o-1").Unread, 1)
	o.mustStep("o-1", entryRecord(1), awaitAfter(2, "", o.start))
	drop := ownRecord(run.KindEventDropped, `{"seq":2}`)
	drop.Do = &edriv1.RunRecord_DropEvent{DropEvent: 2}
	o.mustStep("o-1", drop)
	equal(t, "waits that are looked for", o.count(rows.KindLook), 0)
	o.looks()
	equal(t, "entries", o.run("o-1").Unread, 0)
}

func TestWaitForEventsThatAreGoneFails(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		match string
		end   func(o *lookbackScene, last event.Position) []byte
	}{
		"by retention": {"", func(_ *lookbackScene, last event.Position) []byte { return core.RetainCommit(last, 0) }},
		"by a purge": {`{"stream":"s"}`, func(_ *lookbackScene, last event.Position) []byte {
			return core.PurgeCommit("s", 4, last, 0)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := setupLookbackScene(t)
			o.looks()
			o.news("a")
			o.mustStep("o-1", entryRecord(1))
			o.news("b")
			v := o.View()
			last := v.Mark.Last
			v.Close()
			// Another run, whose history keeps nothing of that.
			o.Must(terminateRun("o-1", ""))
			o.Must(deleteRun("o-1", 0))
			o.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
			o.Apply(test.end(o, last))
			o.mustStep("o-1", awaitAfter(1, test.match, 1))
			o.looks()
			equal(t, "it has", o.got(), "compacted")
			if inbox := o.inbox("o-1"); !strings.Contains(inbox, `"details":{"first":`) {
				t.Errorf("inbox %s", inbox)
			}
		})
	}
}

// The leader does not look through all of a long journal at once.
func TestLookingFarBackIsDoneInParts(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	o := setupLookbackScene(t)
	o.looks()
	for n := 0; n < waits.MaxLookEvents+500; n += 500 {
		ops := make([]*edriv1.Op, 500)
		for i := range ops {
			ops[i] = appendEvent("s", cloudEvent(fmt.Sprint("n", n+i), "news", "", ""))
		}
		if r := o.Do(ops...); r.Error != nil {
			t.Fatal(r.Error)
		}
	}
	e := cloudEvent("last", "news", "", `{"id":7}`)
	o.Must(appendEvent("s", e))
	o.mustStep("o-1", awaitAfter(2, `{"/id":"7"}`, o.start))
	o.looks()
	equal(t, "it has, after a part", o.got(), "")
	o.elect()
	o.looks()
	equal(t, "it has", o.got(), "last")
}

// The prefix holds for events from before, which the leader finds, and for later ones.
func TestWaitsForEventsOfACategory(t *testing.T) {
	t.Parallel()
	for _, before := range []bool{true, false} {
		o := &lookbackScene{office: setupOffice(t)}
		o.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
		add := func(stream, id string) { o.Must(appendEvent(stream, cloudEvent(id, "news", "", ""))) }
		wait := awaitRecord(1, "news", "", "")
		wait.GetAwaitEvent().StreamPrefix = "account/"
		if before {
			wait.GetAwaitEvent().After = uint64(o.run("o-1").History[0].Since)
			add("order/1", "other")
			add("account/1", "found")
		}
		o.mustStep("o-1", wait)
		o.looks()
		if !before {
			add("order/1", "other")
			add("account/1", "found")
		}
		add("account/2", "late")
		equal(t, "it has", o.got(), "found")
	}
}
