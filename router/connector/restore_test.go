package connector

import (
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

var fromFirst = &edriv1.Start{Start: &edriv1.Start_First{First: true}}

// restore replaces a cluster by a restored one, and resumes all links.
func (c *cluster) restore(backup []func(*core.State)) *cluster {
	c.leads().stop()
	restored := c.world.open(c.name, backup)
	c.world.resumeAll()
	return restored
}

func (w *world) resumeAll() {
	for _, c := range w.clusters.Range {
		l := c.(*cluster).leads()
		for _, link := range must(l.all()) {
			if !link.Accepted {
				must(l.Resume(w.ctx, link.Name))
			}
		}
	}
	time.Sleep(greetEvery)
}

// send is put for events that get time to cross all links.
func (c *cluster) send(typ string, n int) []string {
	defer time.Sleep(time.Second)
	return c.put(typ, n)
}

// forgetIDs fills the deduplication window with other events.
func (c *cluster) forgetIDs() { c.put("other", 1100) }

// aroundASwitch runs a test with two sites that send to a switch, and a third that receives from it.
func aroundASwitch(t *testing.T, test func(t *testing.T, berlin, paris, hub, rome *cluster)) {
	t.Parallel()
	inWorld(t, func(t *testing.T, w *world) {
		berlin, paris, hub, rome := w.open("berlin", nil), w.open("paris", nil), w.open("hub", nil), w.open("rome", nil)
		berlin.link("hub", &edriv1.LinkConfig{Send: orders}, nil)
		paris.link("hub", &edriv1.LinkConfig{Send: orders}, nil)
		rome.link("hub", &edriv1.LinkConfig{Receive: []string{"order*"}}, nil)
		test(t, berlin, paris, hub, rome)
	})
}

func TestARestoredSwitchForwardsNothingTwice(t *testing.T) {
	aroundASwitch(t, func(_ *testing.T, berlin, paris, hub, rome *cluster) {
		before, backup := berlin.send("order", 2), hub.backup()
		b1, p1, b2 := berlin.send("order", 2), paris.send("order", 3), berlin.send("order", 1)
		rome.forgetIDs()
		hub.world.cutLines(hub)
		b3 := berlin.send("order", 2) // in one batch with events that Rome has
		hub.world.cut.Store(false)
		hub.restore(backup)
		rome.has("order", before, b1, p1, b2, b3)
	})
}

func TestARestoredSiteUsesItsPositionsAgain(t *testing.T) {
	aroundASwitch(t, func(_ *testing.T, berlin, _, hub, rome *cluster) {
		ofHub, kept := hub.backup(), berlin.send("order", 2)
		ofBerlin, lost := berlin.backup(), berlin.send("order", 3)
		berlin = berlin.restore(ofBerlin)
		later := berlin.send("order", 2)
		rome.has("order", kept, lost, later)
		rome.forgetIDs()
		hub.restore(ofHub).has("order", kept, later)
		rome.has("order", kept, lost, later, berlin.send("order", 1))
	})
}

func TestANewLinkMayBringOlderEvents(t *testing.T) {
	aroundASwitch(t, func(t *testing.T, berlin, _, hub, rome *cluster) {
		backup := hub.backup()
		older, newer := berlin.send("order.old", 2), berlin.send("order", 1)
		hub.restore(backup)
		if err := berlin.leads().Delete(t.Context(), consensus.Caller{}, "hub"); err != nil {
			t.Fatal(err)
		}
		berlin.link("hub", &edriv1.LinkConfig{Send: []string{"order.old"}}, fromFirst)
		time.Sleep(time.Second)
		rome.has("order*", newer, older)
	})
}

func TestAnOlderEventMayComeByASlowerWay(t *testing.T) {
	aroundASwitch(t, func(_ *testing.T, berlin, paris, _, rome *cluster) {
		older, newer := berlin.send("order.old", 1), berlin.send("order", 1)
		must(paris.leads().Update(berlin.world.ctx, consensus.Caller{}, &edriv1.UpdateLinkRequest{
			Name: "hub", Config: &edriv1.LinkConfig{Send: []string{"order.old"}}, Fields: []string{"send"},
		}))
		berlin.link("paris", &edriv1.LinkConfig{Send: []string{"order.old"}}, fromFirst)
		time.Sleep(time.Second)
		rome.has("order*", newer, older)
	})
}

func TestASecondRestoreFromALaterBackupCopiesNothingTwice(t *testing.T) {
	eachWay(t, holdFor(0), func(_ *testing.T, _ *world, from, to *cluster, _ func() *edriv1.LinkFlow) {
		early, first := from.backup(), from.send("order", 2)
		late := from.backup()
		to.forgetIDs()
		from = from.restore(early)
		second := from.send("order", 1)
		from = from.restore(late)
		to.has("order", first, second, from.send("order", 1))
	})
}

func TestASourceThatWasPutBackWithoutARestoreStopsTheLink(t *testing.T) {
	for name, since := range map[string]int{"shorter": 0, "as long": 3, "longer": 5} {
		t.Run(name, func(t *testing.T) {
			eachWay(t, holdFor(0), func(t *testing.T, w *world, from, to *cluster, _ func() *edriv1.LinkFlow) {
				files, ids := from.backup(), from.send("order", 3)
				from.leads().stop()
				old := w.load(from.name, files)
				old.put("order", since)
				w.start(old)
				for range 2 {
					time.Sleep(greetEvery)
					if got, _, _, _ := w.cluster("site").counts(); !strings.Contains(got, "lacks events that the link has copied") {
						t.Errorf("the alarm is %q", got)
					}
					old.put("order", 5)
				}
				to.has("order", ids)
			})
		})
	}
}

func TestADestinationThatWasPutBackGetsItsCopiesAgain(t *testing.T) {
	eachWay(t, holdFor(0), func(_ *testing.T, w *world, from, to *cluster, _ func() *edriv1.LinkFlow) {
		first := from.send("order", 1)
		files, second := to.backup(), from.send("order", 2)
		to.leads().stop()
		to = w.start(w.load(to.name, files))
		time.Sleep(2 * greetEvery)
		to.has("order", first, second)
		if own, _ := to.events(event.OwnTypePrefix + "link.*"); len(own) > 0 {
			to.t.Errorf("the link tells %v", own)
		}
	})
}
