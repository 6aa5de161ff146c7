package leader

import (
	"fmt"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ids"
)

func TestEffectsOfARetryWithoutAResponseAreAnAlarmWhileTheLevelIsHeld(t *testing.T) {
	t.Parallel()
	s := newStageAt(t, feature.Floor)
	s.subscribe("clerks", patientClerks())
	c := s.join("clerks", "c", 10)
	for i, attempt := range []struct{ effect, responds, alarm bool }{
		{effect: true},
		{},
		{effect: true, responds: true},
		{effect: true, alarm: true},
	} {
		p := s.attempt(ids.Hash{1})
		var beside []*edriv1.Op
		if attempt.effect {
			beside = append(beside, add(fmt.Sprint("charged ", p)))
		}
		if attempt.responds {
			beside = append(beside, problem(p))
		}
		s.settle(c.settlement(p, edriv1.Settle_ACK), func(string) {}, beside...)
		s.run()
		s.pass(time.Minute)
		s.run()
		if got := len(s.alarms) > 0; got != attempt.alarm {
			t.Errorf("attempt %d: the alarms are %v, want an alarm: %t", i+1, s.alarms, attempt.alarm)
		}
	}
	s.pass(repeatedFor)
	s.run()
	if len(s.alarms) > 0 {
		t.Errorf("the alarms stay: %v", s.alarms)
	}
}

// acksWith commits a settlement with an effect and more operations. It returns whether the commit has succeeded.
func (c *seat) acksWith(settle *edriv1.Settle, more ...*edriv1.Op) (committed bool) {
	c.Helper()
	effect := add(fmt.Sprint(settle.Subscription, settle.Position))
	c.settle(settle, func(code string) { committed = code == "" }, append([]*edriv1.Op{effect}, more...)...)
	c.run()
	return committed
}

func TestASubscriptionThatDoesNotRespondCommitsItsEffectsOncePerCall(t *testing.T) {
	t.Parallel()
	s := newStageAt(t, feature.EffectsOncePerCall)
	s.subscribe("clerks", patientClerks())
	s.subscribe("observers", patientClerks())
	clerk, observer := s.join("clerks", "c", 10), s.join("observers", "o", 10)
	for i := range 3 {
		p := s.attempt(ids.Hash{1})
		if got := observer.acksWith(observer.settlement(p, edriv1.Settle_ACK)); got != (i == 0) {
			t.Errorf("attempt %d: the observer has committed: %t", i+1, got)
		}
		var answer []*edriv1.Op
		if i > 0 {
			answer = append(answer, problem(p))
		}
		if !clerk.acksWith(clerk.settlement(p, edriv1.Settle_ACK), answer...) {
			t.Errorf("attempt %d: the clerk has not committed", i+1)
		}
		if open := len(s.d.subs.queues["observers"].open); open != 0 || len(s.alarms) > 0 {
			t.Errorf("attempt %d: %d unfinished deliveries, alarms %v", i+1, open, s.alarms)
		}
		s.pass(time.Minute)
	}
}

func TestWorkThatFailsLaterBeginsAgainWithTheNextAttempt(t *testing.T) {
	t.Parallel()
	s := newStageAt(t, feature.EffectsOncePerCall)
	s.subscribe("clerks", patientClerks())
	c := s.join("clerks", "c", 10)
	for i := range 2 {
		p := s.attempt(ids.Hash{1})
		if !c.acksWith(c.settlement(p, edriv1.Settle_ACK)) {
			t.Errorf("attempt %d: the clerk has not committed", i+1)
		}
		s.Must(problem(p))
		s.run()
	}
}

func TestEachAcknowledgementOfACommitHasItsOwnEffects(t *testing.T) {
	t.Parallel()
	s := newStageAt(t, feature.EffectsOncePerCall)
	s.subscribe("clerks", patientClerks())
	c := s.join("clerks", "c", 10)
	ack := func(call byte) *edriv1.Settle { return c.settlement(s.attempt(ids.Hash{call}), edriv1.Settle_ACK) }
	observed, ignored, answered := ack(1), ack(2), ack(3)
	op := func(settle *edriv1.Settle) *edriv1.Op { return &edriv1.Op{Op: &edriv1.Op_Settle{Settle: settle}} }
	if !c.acksWith(observed, op(ignored), op(answered), response(answered.Position, "r")) {
		t.Fatal("the first commit has failed")
	}
	s.pass(time.Minute)
	if c.acksWith(ack(1)) {
		t.Error("the observed request has had its effects twice")
	}
	if !c.acksWith(ack(2)) {
		t.Error("the ignored request has had no effects")
	}
}

func TestASecondAnswerIsRefusedBehindAnotherAnswerOfItsCommit(t *testing.T) {
	t.Parallel()
	s := newStageAt(t, feature.EffectsOncePerCall)
	s.subscribe("clerks", patientClerks())
	c := s.join("clerks", "c", 10)
	ack := func(call byte) *edriv1.Settle {
		defer s.pass(time.Minute)
		return c.settlement(s.attempt(ids.Hash{call}), edriv1.Settle_ACK)
	}
	answerBoth := func(b, a *edriv1.Settle) bool { // the leader stores all deliveries up to the first settlement
		return c.acksWith(a, response(a.Position, fmt.Sprint("r", a.Position)),
			&edriv1.Op{Op: &edriv1.Op_Settle{Settle: b}}, add(fmt.Sprint("e", b.Position)), response(b.Position, fmt.Sprint("r", b.Position)))
	}
	if !answerBoth(ack(1), ack(2)) {
		t.Fatal("the answers to two different requests were refused")
	}
	if answerBoth(ack(3), ack(3)) {
		t.Error("both attempts of a request have had their effects")
	}
}
