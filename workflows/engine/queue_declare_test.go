package engine

import (
	"fmt"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
)

func declareImports(l *queueLimits) *edriv1.Op {
	return &edriv1.Op{Op: &edriv1.Op_DeclareQueue{DeclareQueue: &edriv1.DeclaredQueue{Name: "imports", Limits: l}}}
}

func (p *plant) importLimits() string {
	v := p.View()
	defer v.Close()
	q, err := QueueOf(v, "imports", "")
	if err != nil {
		p.Fatalf("read the queue: %v", err)
	}
	return fmt.Sprintf("%d, %d and %d in %v %v", q.Limits.AtOnce, q.Limits.Rate, q.Limits.RatePerKey, q.Limits.Per, q.Overridden)
}

func TestTheCodeChangesOnlyTheLimitsThatNoOperatorHasSet(t *testing.T) {
	t.Parallel()
	type ops = []*edriv1.Op
	minute, hour := new(int64(time.Minute)), new(int64(time.Hour))
	code := declareImports(&queueLimits{AtOnce: n32(4), Rate: n32(2), Per: minute})
	twenty := setImports(&queueLimits{AtOnce: n32(20)})
	reset := &edriv1.Op{Op: &edriv1.Op_ResetQueue{ResetQueue: &edriv1.ResetQueue{Name: "imports"}}}
	keyRate := setQueueOp(&edriv1.SetQueue{Name: "imports", Key: "big", KeyLimits: &edriv1.KeyLimits{Rate: n32(100)}})
	for name, c := range map[string]struct {
		old  *queueLimits // what the code has set before the upgrade
		ops  ops
		want string
	}{
		"changed and removed":  {nil, ops{code, declareImports(&queueLimits{AtOnce: n32(1)})}, "1, 0 and 0 in 1s []"},
		"the operator first":   {nil, ops{twenty, code}, "20, 2 and 0 in 1m0s [at_once]"},
		"the operator later":   {nil, ops{code, twenty, code}, "20, 2 and 0 in 1m0s [at_once]"},
		"the operator removes": {nil, ops{code, setImports(&queueLimits{AtOnce: n32(0)}), code}, "0, 2 and 0 in 1m0s [at_once]"},
		"another period":       {nil, ops{code, setImports(&queueLimits{Per: hour}), code}, "4, 2 and 0 in 1h0m0s [rate per]"},
		"a converted rate":     {nil, ops{setImports(&queueLimits{RatePerKey: n32(5), Per: hour}), code}, "4, 120 and 5 in 1h0m0s [rate_per_key per]"},
		"reset":                {nil, ops{twenty, reset, code}, "4, 2 and 0 in 1m0s []"},
		"a key's rate, reset":  {nil, ops{code, keyRate, reset, declareImports(&queueLimits{Rate: n32(1)})}, "0, 60 and 0 in 1m0s [per]"},
		"an old queue":         {&queueLimits{Rate: n32(9)}, ops{code}, "4, 9 and 0 in 1s [rate per]"},
		"an old queue, reset":  {&queueLimits{Rate: n32(9)}, ops{reset, code}, "4, 2 and 0 in 1m0s []"},
	} {
		p, _ := setup(t)
		if c.old != nil {
			p.withImports(c.old)
		}
		p.Apply(core.FeatureCommit(feature.DeclaredLimits, 0))
		for _, op := range c.ops {
			p.Must(op)
		}
		equal(t, name, p.importLimits(), c.want)
	}
}

func TestARateThatTheOperatorsPeriodCannotExpressIsRefused(t *testing.T) {
	t.Parallel()
	p, _ := setup(t)
	p.Apply(core.FeatureCommit(feature.DeclaredLimits, 0))
	p.Must(setImports(&queueLimits{RatePerKey: n32(1)}))
	equal(t, "code", p.Code(declareImports(&queueLimits{Rate: n32(2), Per: new(int64(time.Minute))})), "check_failed")
}

func TestALimitThatTheCodeRaisesAdmitsWaitingWork(t *testing.T) {
	t.Parallel()
	p, _ := setup(t)
	p.Apply(core.FeatureCommit(feature.DeclaredLimits, 0))
	p.withImports(&queueLimits{AtOncePerKey: n32(1)})
	p.imports("a-1 a-2 a-3")
	p.Must(declareImports(&queueLimits{AtOncePerKey: n32(2)}))
	equal(t, "runs with a permit", len(p.going()), 2)
}
