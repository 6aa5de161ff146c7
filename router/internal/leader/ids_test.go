package leader

import (
	"os"
	"testing"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/router/internal/effectid"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
	"github.com/edri-io/edri/router/internal/token"
)

// key returns the effect id that the member has for a position, without the subscription.
func (c *seat) key(p event.Position) string {
	c.Helper()
	c.run()
	d := c.held[p]
	if d == nil {
		c.Fatalf("%s does not have %d\n%s", c.name, p, c.dump())
	}
	return d.EffectKey
}

func isHashed(key string) bool { _, ok := ids.Parse(key); return ok }

// backUp copies the state, and returns the function that restores it in another epoch.
func (s *stage) backUp(t *testing.T) (restore func(event.Epoch)) {
	clone := func(dir string) string {
		to := t.TempDir()
		if err := os.CopyFS(to, os.DirFS(dir)); err != nil {
			t.Fatal(err)
		}
		return to
	}
	s.Reopen()
	dir, index, term := clone(s.Dir), s.Index, s.Term
	return func(epoch event.Epoch) {
		s.Dir, s.Index, s.Term, s.Epoch = clone(dir), index, term, epoch
		s.Reopen()
		if _, _, err := s.Core.BeginLineage(core.Lineage{Epoch: epoch, Self: core.Member{ServerID: "n1"}}); err != nil {
			t.Fatal(err)
		}
		s.elect()
	}
}

// upgradedStage returns a stage whose subscription "s" and first events are from before feature.DeliveryIDs.
func upgradedStage(t *testing.T, events ...string) (s *stage, generation uint64) {
	s = stageIn(newHall(t))
	generation = s.hall.subscribe("s", of("a"))
	s.append(events...)
	s.elect()
	return s, generation
}

// countIDs stores that a subscription's effect ids are counted, as an earlier release did for an older member.
func (s *stage) countIDs(generation uint64) {
	s.Helper()
	s.lead(ops.SetIDForm, routerop.SetForm{Generation: generation, Span: rows.Span{Form: rows.FormCounted}}.Encode())
}

func TestATokenFromBeforeARestoreIsStale(t *testing.T) {
	s := newStage(t)
	s.subscribe("s", of("a"))
	restore := s.backUp(t)
	ann := s.join("s", "ann", 1)
	s.append("a")
	lost := ann.key(1)
	restore(event.Epoch{15: 2})
	s.append("a")
	bob := s.join("s", "bob", 1)
	if bob.key(1) == lost {
		t.Errorf("two events have the key %s", lost)
	}
	bob.m.Leave(true)
	s.rejoin(ann, "s", 0).loses("1")
	ann.refused(1, "stale_token")
	bob.acks(1)
}

func TestAnUpgradeKeepsTheIDsAndTokensOfEarlierEvents(t *testing.T) {
	s, g := upgradedStage(t, "a", "a", "a")
	c := s.join("s", "c", 2)
	s.wait(2 * adoptionTime)
	c.says(2, edriv1.Settle_PARK)
	c.held[1].Token = c.held[1].Token[:token.Bytes] // An old token has no epoch.
	c.acks(1)
	s.append("a")
	c.credits(3)
	if backlog, later := c.key(3), c.key(5); backlog != effectid.CountedKey(g, 3) || !isHashed(later) { // 4 announces the dead letter
		t.Errorf("generation %d: got the keys %s and %s", g, backlog, later)
	}
	s.Must(seekTo("s", atNow()))
	s.Must(redriveOf("s"))
	if got := c.key(2); got != effectid.CountedKey(g, 2) || len(s.alarms) > 0 {
		t.Errorf("the dead letter of generation %d has the key %s; alarms: %v", g, got, s.alarms)
	}
}

func TestNothingIsHandedOutBeforeItsFormIsCommitted(t *testing.T) {
	s := newStage(t)
	s.subscribe("s", of("a"))
	s.append("a")
	s.elect() // nobody can have had the event, although it is older than this leader
	s.refuse = func(op uint32) *event.Error {
		if op == ops.SetIDForm {
			return event.Errorf(event.CodeOverloaded, "busy")
		}
		return nil
	}
	first := s.join("s", "first", 1)
	s.wait(2 * adoptionTime)
	first.gets("")
	s.refuse = nil
	s.wait(leaseTick)
	want := first.key(1)
	if len(s.alarms) > 0 {
		t.Errorf("alarms: %v", s.alarms)
	}
	s.elect()
	c := s.join("s", "new", 1)
	s.wait(2 * adoptionTime)
	if got := c.key(1); got != want {
		t.Errorf("the next member has the key %s, want %s", got, want)
	}
}

func TestStoredCountedIDsEndWithTheEventsOfEarlierLeaders(t *testing.T) {
	s := newStage(t)
	s.countIDs(s.subscribe("s", of("a")))
	s.append("a")
	s.elect()
	s.append("a")
	for range 2 {
		c := s.join("s", "c", 10)
		s.wait(2 * adoptionTime)
		if isHashed(c.key(1)) || !isHashed(c.key(2)) {
			t.Errorf("got the keys %s and %s, want a counted and a hashed key", c.key(1), c.key(2))
		}
		c.m.GiveBack(c.holds())
		c.m.Leave(true)
		s.run()
		s.elect()
	}
}

func TestAnEventKeepsItsIDWhenItLeavesTheWindow(t *testing.T) {
	s := newStage(t)
	s.Apply(core.SettingCommit(core.SettingWindow, 1, 0))
	s.subscribe("s", of("a"))
	s.append("a")
	want := s.join("s", "first", 1).key(1)
	s.publish(1100)
	again := event.Position(s.Must(appends("a", 1)).GetAppended().GetPosition())
	s.elect()
	c := s.join("s", "second", 2)
	s.wait(2 * adoptionTime)
	if c.key(1) != want || c.key(again) != want || again == 1 {
		t.Errorf("got %s, and %s for the equal event at %d; want %s", c.key(1), c.key(again), again, want)
	}
}

func TestOwnEventsHaveOtherIDsInEachRestoredCopy(t *testing.T) {
	s := newStage(t)
	s.subscribe("s", of("a"))
	s.subscribe("dead", of(rows.DeadType))
	restore := s.backUp(t)
	seen := map[string]bool{}
	for n := range byte(2) {
		restore(event.Epoch{15: 2 + n})
		s.Must(appends("a", 1))
		c, told := s.join("s", "c", 1), s.join("dead", "told", 1)
		s.run()
		c.says(1, edriv1.Settle_PARK)
		seen[told.key(2)] = true
		v := s.View()
		rec, _ := v.Journal().Get(2)
		h, _ := event.ScanHeader(rec.Event)
		seen[string(h.ID)] = true
		v.Close()
	}
	if len(seen) != 4 {
		t.Errorf("got the ids and keys %v, want 4", seen)
	}
}

func TestTheRequestsOfACallShareTheirEffectIDButNotTheIDsOfEvents(t *testing.T) {
	s := newLinkedStage(t)
	s.subscribe("clerks", patientClerks())
	c := s.join("clerks", "c", 3)
	first := s.attempt(ids.Hash{1})
	s.Must(problem(first))
	second, other := s.attempt(ids.Hash{1}), s.attempt(ids.Hash{2})
	if c.key(first) != c.key(second) || c.key(first) == c.key(other) || c.held[first].EventKey == c.held[second].EventKey {
		t.Errorf("got %+v and %+v, and for another call %+v", c.held[first], c.held[second], c.held[other])
	}
}

func TestAnUnrecordedRequestKeepsItsIDAtTheNextMember(t *testing.T) {
	s := newStage(t)
	s.subscribe("s", of("a"))
	first := s.answering("first", 2)
	p, other := s.mustAsk("a").record.Position, s.mustAsk("a").record.Position
	want := first.key(p)
	second := s.answering("second", 2)
	first.m.Leave(true)
	if second.key(p) != want || second.key(other) == want || !isHashed(want) {
		t.Errorf("got %s, and %s for another request; want %s", second.key(p), second.key(other), want)
	}
}
