package leader

import (
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
)

func TestAttemptsComeOneAtATimeWhileIDsAreCounted(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	g := s.subscribe("clerks", patientClerks())
	s.countIDs(g)
	s.lead(ops.SetIDForm, routerop.SetForm{Generation: g, Span: rows.Span{From: 100, Form: rows.FormHashed}}.Encode())
	s.elect()
	warnings := s.countLogged("has a new effect id")
	c := s.join("clerks", "c", 10)
	s.wait(adoptionTime + leaseTick)
	s.attempt(ids.Hash{1})
	s.attempt(ids.Hash{1})
	c.gets("1")
	c.says(1, edriv1.Settle_NAK)
	s.wait(postponeTime + leaseTick)
	c.gets("2")
	if got := warnings(); got != 1 {
		t.Errorf("got %d warnings of a new effect id, want 1", got)
	}
}

func TestACallKeepsItsIDWhenIDsBecomeHashed(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	s.countIDs(s.subscribe("clerks", patientClerks()))
	s.attemptWithin(ids.Hash{1}, time.Minute)
	s.elect()
	c := s.join("clerks", "c", 10)
	s.wait(adoptionTime + leaseTick)
	want := c.key(1)
	c.acks(1)
	if got, other := c.key(s.attempt(ids.Hash{1})), c.key(s.attempt(ids.Hash{2})); got != want || isHashed(want) || !isHashed(other) {
		t.Errorf("got %s, want %s; a new call has %s", got, want, other)
	}
}
