package leader

import (
	"fmt"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

func TestAPurgeReachesOrNamesOldResponses(t *testing.T) {
	t.Parallel()
	s := newLinkedStage(t)
	s.subscribe("clerks", patientClerks())
	c := s.join("clerks", "c", 10)
	for _, typ := range []string{"test.response", "own"} { // neither has its request's correlation
		p := s.ask("for "+typ, time.Minute)
		op := response(uint64(p), typ)
		op.GetRespond().Event.Type = typ
		c.settle(c.settlement(p, edriv1.Settle_ACK), func(string) {}, op)
		s.run()
	}
	s.pass(time.Minute)
	s.pass(2 * time.Hour)
	expect := func(want string) {
		t.Helper()
		v := s.Core.View()
		defer v.Close()
		if reach, err := v.PurgeReach("questions", 2); err != nil || v.Mark.First == 1 && reach != 1 {
			t.Errorf("a purge of the first request reaches position %d, %v", reach, err)
		}
		list, err := v.Dependents("questions", 3)
		if err != nil {
			t.Fatal(err)
		}
		var purged []event.Position
		for _, o := range list {
			purged = append(purged, o.Purges...)
		}
		left, err := v.Unreached(&core.Deletion{By: core.ByPurge, Stream: "questions", To: 3})
		got := fmt.Sprint(purged)
		for _, u := range left {
			got += fmt.Sprintf(", %d %s at %s", u.Count, u.Kind, u.Name)
		}
		if got != want || err != nil {
			t.Errorf("got %q, %v; want %q", got, err, want)
		}
	}
	expect("[2], 1 requests at 3")
	s.Apply(core.PurgeCommit("questions", 2, 1, 0)) // without its response
	expect("[2], 1 requests at 3")
	s.wait(2 * checkpointTick) // the subscription lets go
	s.Apply(core.RetainCommit(2, 0))
	expect("[], 1 requests at 3, 1 responses at 2")
}
