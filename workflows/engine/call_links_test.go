package engine

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/router"
)

func TestACallIsGoneOnceTheLinkedClusterHasForgottenIt(t *testing.T) {
	t.Parallel()
	for days, gone := range map[int64]bool{29: false, 31: true} {
		p, now := setup(t)
		p.Apply(core.FeatureCommit(feature.Calls, 0))
		number := p.begin(&edriv1.StartRun{Id: "o", Type: "order"})
		attempt := func(id string) *edriv1.RunRecord {
			return requestRecord(1, cloudEvent(id, "charge", event.KindRequest, "70"), time.Minute)
		}
		p.mustStep("o", attempt("1/1"))
		bank := event.Epoch{7}
		claim := &edriv1.ClaimRequest{Subscription: "edri.ask.l", Request: p.request(number, 1), Cluster: bank[:]}
		p.Must(&edriv1.Op{Op: &edriv1.Op_ClaimRequest{ClaimRequest: claim}})
		*now += days * int64(24*time.Hour)
		p.ring()
		p.mustStep("o", entryRecord(1), attempt("1/2"))
		again := event.Position(p.request(number, 1))

		v := p.Core.View()
		answer, err := router.CloseAttempt(v, again, *now)
		v.Close()
		if err != nil {
			t.Fatal(err)
		}
		equal(t, fmt.Sprint("gone after ", days, " days"), bytes.Contains(answer, []byte(event.ProblemGone)), gone)
	}
}
