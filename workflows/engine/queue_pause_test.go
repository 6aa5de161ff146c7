package engine

import (
	"fmt"
	"testing"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/internal/format/feature"
)

// Run a has the queue's only permit, and run b waits for it. Then a's worker pauses a.
func TestWhichPermitsAWorkersPauseFrees(t *testing.T) {
	t.Parallel()
	const granted = `1 permit.granted {"seq":1,"queue":"imports"}`
	for _, c := range []struct {
		level  uint32
		reason string
		read   bool
		a, b   string // the inboxes afterwards
	}{
		{feature.PausesFreePermits, "divergence", false, `1 permit.granted {"seq":1,"queue":"imports","valid_ms":1000}`, granted},
		{feature.PausesFreePermits, "step failed", false, `1 permit.granted {"seq":1,"queue":"imports","valid_ms":1000}`, granted},
		{feature.PausesFreePermits, "divergence", true, `2 worker.lost {}`, granted},
		{feature.PausesFreePermits, "step failed", true, "", ""},
		{6, "divergence", false, granted, ""},
		{6, "divergence", true, "", ""},
	} {
		t.Run(fmt.Sprint(c.level, " ", c.reason, " ", c.read), func(t *testing.T) {
			p := plantAtLevel(t, c.level)
			for _, id := range []string{"a", "b"} {
				p.begin(&edriv1.StartRun{Id: id, Type: "report"})
				p.mustStep(id, askRecord(1, &edriv1.DeclaredQueue{Name: "imports", Limits: &queueLimits{AtOnce: n32(1)}}, "", 0))
			}
			if c.read {
				p.mustStep("a", entryRecord(1))
			}
			a := p.run("a")
			p.Must(advanceRunOp(&edriv1.AdvanceRun{
				Id: "a", Number: a.Number, Advance: a.Advance + 1, Busy: true, Block: &edriv1.RunBlock{Reason: c.reason},
			}))
			equal(t, "inbox of a", p.inbox("a"), c.a)
			equal(t, "inbox of b", p.inbox("b"), c.b)
			p.check1(t)
		})
	}
}
