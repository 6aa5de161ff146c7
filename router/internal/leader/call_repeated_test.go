package leader

import (
	"fmt"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/internal/format/ids"
)

func TestEffectsOfARetryWithoutAResponseAreAnAlarm(t *testing.T) {
	t.Parallel()
	s := newLinkedStage(t)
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
