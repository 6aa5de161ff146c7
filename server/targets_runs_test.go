package server

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/server/internal/targets"
)

func TestTheDeliveryIsTheCauseOfATargetsRun(t *testing.T) {
	for _, c := range []struct{ key, runID, want string }{{"", "stream", ""}, {"k", "", "k"}, {"k", "stream", "k/id/o-1"}} {
		d := managers.Delivery{Recorded: event.Recorded{Stream: "o-1"}, Subscription: "s", EffectKey: c.key}
		var commit edriv1.Commit
		if err := proto.Unmarshal(must[[]byte](t)(targets.RunOp(&event.Target{StartWorkflow: "w", RunID: c.runID}, &d)), &commit); err != nil {
			t.Fatal(err)
		}
		if got := commit.Ops[0].GetStartRun().Cause; got != c.want {
			t.Errorf("%+v: got the cause %q", c, got)
		}
		if got := commit.Ops[0].GetStartRun().Correlation; (got == "k") != (c.runID == "") {
			t.Errorf("%+v: got the correlation %q, want the key only beside a default id", c, got)
		}
	}
}

func TestARunIDIsNoObjectOrArray(t *testing.T) {
	for data, refused := range map[string]bool{`{"order":{"id":7}}`: true, `{"order":[7]}`: true, `{"order":"{7}"}`: false, `{"order":7}`: false} {
		d := managers.Delivery{Recorded: event.Recorded{Event: event.Event{DataContentType: "application/json", Data: []byte(data)}}}
		if _, err := targets.RunOp(&event.Target{StartWorkflow: "w", RunID: "/order"}, &d); (err != nil) != refused {
			t.Errorf("%s: got %v, want a refusal: %v", data, err, refused)
		}
	}
}
