package engine

import (
	"testing"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
)

func TestTracesOfRunsNeedTheFeatureLevel(t *testing.T) {
	p, _ := queued(t, nil)
	const parent = "00-0123456789abcdef0123456789abcdef-1122334455667788-01"
	for _, op := range []*edriv1.Op{
		startRunOp(&edriv1.StartRun{Id: "a", Type: "order", Traceparent: parent}),
		startRunOp(&edriv1.StartRun{Id: "a", Type: "order", Tracestate: "a=b"}),
		{Op: &edriv1.Op_AdvanceRun{AdvanceRun: &edriv1.AdvanceRun{Id: "a", Number: 1, Advance: 1, Traceparent: parent}}},
	} {
		b, info, err := p.Check(op)
		if level := p.Machines.NeededLevel(core.SealCommit(nil, b, info, 0)); err != nil || level != feature.Traces {
			t.Errorf("%v needs level %d: %v", op, level, err)
		}
	}
	p.begin(&edriv1.StartRun{Id: "a", Type: "order", Traceparent: "no\ntrace"}) // it fails no start
}
