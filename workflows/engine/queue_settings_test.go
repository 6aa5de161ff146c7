package engine

import (
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
)

func TestAQueueThatIsTunedBeforeItsFirstUseGetsTheLimitsOfTheCode(t *testing.T) {
	t.Parallel()
	alarm := &queueLimits{AlarmAfter: new(int64(2 * time.Hour))}
	for name, c := range map[string]struct {
		level   uint32
		set     *queueLimits
		deleted bool
		want    int
	}{
		"tuned":             {feature.LateQueueLimits, alarm, false, 1},
		"deleted and tuned": {feature.LateQueueLimits, alarm, true, 1},
		"limit removed":     {feature.LateQueueLimits, &queueLimits{AtOnce: n32(0)}, false, 3},
		"older level":       {feature.LateQueueLimits - 1, alarm, false, 3},
	} {
		p, _ := setup(t)
		p.Apply(core.FeatureCommit(c.level, 0))
		p.Must(setImports(c.set))
		p.withImports(&queueLimits{AtOnce: n32(1)})
		if c.deleted {
			p.Must(&edriv1.Op{Op: &edriv1.Op_DeleteQueue{DeleteQueue: &edriv1.DeleteQueue{Name: "imports"}}})
			p.Must(setImports(c.set))
		}
		p.imports("a-1 a-2 a-3")
		equal(t, name, len(p.going()), c.want)
	}
}
