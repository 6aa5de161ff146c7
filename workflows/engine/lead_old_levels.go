package engine

import (
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/gist"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// ungroupedTroubles adds the steps that last failed below feature.RetryNow. They have no rows, and so no
// group. Each name of a step makes one alarm in its workflow.
func (d *dispatcher) ungroupedTroubles(v *core.View, now int64, add adder) error {
	affected := map[string]int{} // by subject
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
