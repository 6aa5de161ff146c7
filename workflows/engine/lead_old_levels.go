package engine

import (
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/gist"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// ungroupedTroubles adds alarms for steps whose last failure happened at a feature level below
// feature.RetryNow. These failures are not stored in rows, so the leader cannot group them by cause. There
// is one alarm for each workflow and step name.
func (d *dispatcher) ungroupedTroubles(v *core.View, now int64, add adder) error {
	affected := map[string]int{} // the number of failing steps for each alarm subject
	for number, steps := range d.troubles.failing {
		for _, f := range steps {
			if d.troubles.index.groupOf[number] != nil || !f.lasts(now) {
				continue
			}
			r, err := rows.IfKnown(rows.ViewRun(v, number))
			if err != nil {
				return err
			}
			if r == nil {
				continue
			}
			workflow := string(r.Type)
			subject := troubleAlarm + workflow + ": step " + f.name
			affected[subject]++
			add(subject, number, 1, func(run string) core.PrivateAlarm {
				count := event.FormatCount(affected[subject], "step")
				return core.PrivateAlarm{
					Text: fmt.Sprintf("%s has failed %s in run %s and is being retried (%s affected); last error: %s",
						subject, event.FormatCount(f.attempts, "time"), run, count, gist.Error(f.error)),
					Object: core.Workflows, Name: workflow, Public: fmt.Sprintf("workflow %s: step attempts keep failing (%s affected)", workflow, count),
				}
			})
		}
	}
	return nil
}
