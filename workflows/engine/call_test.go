package engine

import (
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/router"
)

// The worker gives no hashes, and the first attempts are older than the feature level.
func TestTheRequestsOfAnOlderWorkerAreCallsToo(t *testing.T) {
	t.Parallel()
	p, now := setup(t)
	number := p.begin(&edriv1.StartRun{Id: "o", Type: "order"})
	attempt := func(seq uint64, id string) *edriv1.RunRecord {
		return requestRecord(seq, cloudEvent(id, "charge", event.KindRequest, "70"), time.Minute)
	}
	hash := func(request uint64) ids.Hash {
		v := p.Core.View()
		defer v.Close()
		r, _, err := router.RequestOf(v, event.Position(request))
		if err != nil {
			t.Fatal(err)
		}
		return r.Call
	}
	p.mustStep("o", attempt(1, "1/1"))
	first := p.request(number, 1)
	p.Apply(core.FeatureCommit(feature.Calls, 0))
	*now += int64(time.Minute)
	p.ring()
	p.mustStep("o", entryRecord(1), attempt(1, "1/2"), attempt(2, "2/1"))
	again, other := p.request(number, 1), p.request(number, 2)
	if hash(first) != hash(again) || hash(first) == hash(other) {
		t.Errorf("the attempts have the hashes %v and %v, another call has %v", hash(first), hash(again), hash(other))
	}

	p.Must(respondOp(first, cloudEvent("late", "charged", event.KindResponse, "")))
	if got := p.inbox("o"); !strings.HasPrefix(got, `2 request.completed {"seq":1,`) {
		t.Errorf("the inbox is %s", got)
	}
	equal(t, "second response", p.Must(respondOp(again, cloudEvent("again", "charged", event.KindResponse, ""))).GetResponded().GetCode(), "already_answered")

	p.Must(terminateRun("o", ""))
	for range 2 {
		*now += int64(60 * 24 * time.Hour)
		p.ring()
	}
	equal(t, "the calls go with their run", hash(again).IsZero() && hash(other).IsZero(), true)
}
