package health

import (
	"fmt"
	"strconv"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/internal/base/shell"
)

// maxLossAlarms limits how many subscriptions and links get their own alarm about lost events. One additional alarm
// stands for the rest.
const maxLossAlarms = 20

// LossAlarms returns the alarms about events that retention has deleted too early. They are read from the replicated
// state. So every node has them, also without a leader and while the cluster is paused.
func LossAlarms(view func() *core.View) (alarms []core.PrivateAlarm) {
	v := view()
	defer v.Close()
	for list, err := range v.RecordedLosses(core.LossQuery{OnlyAlarms: true}) {
		switch {
		case err != nil:
			return append(alarms, core.PrivateAlarm{Text: "the list of lost events cannot be read: " + err.Error()})
		case len(alarms) == maxLossAlarms:
			return append(alarms, core.PrivateAlarm{Text: "further subscriptions or links have lost events to retention"})
		}
		alarms = append(alarms, core.AlarmAbout(list.Object, list.Name, lossAlarm(list)))
	}
	return alarms
}

// lossAlarm offers a command with the numbers of the losses, so that it dismisses no loss that comes later.
func lossAlarm(list core.LossList) string {
	var sum core.Lost
	var numbers []string
	for _, l := range list.Losses {
		sum.Add(l.Lost)
		numbers = append(numbers, strconv.FormatUint(l.Number, 10))
	}
	kind, name := "subscription", strconv.Quote(list.Name)
	if list.Object == core.Links {
		kind, name = "link", list.Name
	}
	count := plural.Count(sum.Events, "event")
	if sum.More {
		count = "at least " + count
	}
	return fmt.Sprintf("%s %s has lost %s to retention, from position %d to %d; to end this alarm, run %s",
		kind, name, count, sum.Positions[0].From, sum.Positions[len(sum.Positions)-1].To,
		shell.Edri("losses dismiss", kind, list.Name).Args(numbers...))
}
