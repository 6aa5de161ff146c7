package host_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/workflowstest"
)

func TestAHostRefusesAWorkerThatWouldBeginRunsWithOlderRules(t *testing.T) {
	const workflow = `"workflows":[{"name":"w","version":1}]`
	inMemory(t, func(t *testing.T, h *harness) {
		for hello, want := range map[string]string{
			workflow:                             "upgrade its SDK",
			workflow + `,"newestDefaults":"0.7"`: `declare defaults="0.7"`,
			workflow + `,"defaults":"0.6"`:       `declare defaults="0.7"`,
			workflow + `,"defaults":"99.0"`:      "upgrade edri",
		} {
			bye := h.dial(t.Context(), script{hello: hello}).greet().next("bye")
			equal(t, bye.farewell(), "invalid  false")
			contains(t, bye.Message, want)
		}
		h.connect(script{hello: workflow + `,"defaults":"0.7","newestDefaults":"0.7"`})
	})
}

// withRules is a cluster whose runs have begun with some replay rules.
type withRules struct {
	*workflowstest.Cluster
	run.Session
	rules uint32
}

func (c withRules) Work(ctx context.Context, w run.Worker) (_ run.Session, err error) {
	c.Session, err = c.Cluster.Work(ctx, w)
	return c, err
}

func (c withRules) Receive() ([]run.Message, error) {
	messages, err := c.Session.Receive()
	for _, m := range messages {
		if m.Assign != nil {
			m.Assign.Run.Rules = c.rules
		}
	}
	return messages, err
}

func TestAHostTellsTheSDKTheRulesOfARun(t *testing.T) {
	for rules, want := range map[uint32]string{5: `["",""]`, 7: `["0.7","0.7"]`} {
		t.Run(fmt.Sprint(rules), func(t *testing.T) {
			inMemory(t, func(t *testing.T, h *harness) {
				h.rules = rules
				h.connect(script{
					step: func(b body) string { return `"value":"` + b.Defaults + `"` },
					code: func(f *flow) {
						began := f.Start.Defaults
						f.returns(`[%q,%s]`, began, f.get(f.begin(`"op":"step","name":"tell"`)))
					},
				})
				h.start("r", "")
				h.returns("r", want)
			})
		})
	}
}
