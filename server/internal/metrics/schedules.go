package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core/timers"
	"github.com/edri-io/edri/cron"
)

// timesCollector reads the figures of schedules and timers when it is asked.
type timesCollector struct {
	node *consensus.Node
	cron *cron.Scheduler
}

var _ prometheus.Collector = (*timesCollector)(nil)

var (
	descSchedules     = GaugeDesc("schedule_schedules", "Number of schedules, including paused and ended schedules.")
	descFired         = GaugeDesc("schedule_fired_total", "Number of scheduled actions that this node executed as the leader, by action: append, request, keys or start.", "action")
	descLate          = GaugeDesc("schedule_late_total", "Number of scheduled actions that ran more than 1 s late.", "action")
	descSkipped       = GaugeDesc("schedule_skipped_total", "Number of scheduled actions skipped because the previous action was still running.", "action")
	descMissed        = GaugeDesc("schedule_missed_total", "Number of scheduled actions that were due while the cluster had no leader, and were not run later.", "action")
	descFailed        = GaugeDesc("schedule_failed_total", "Number of scheduled actions that failed.", "action")
	descTimersPending = GaugeDesc("timers_pending", "Number of pending timers for delayed events, expiring keys, deadlines and retries, counted up to 100,000.")
	descTimersOverdue = GaugeDesc("timers_overdue", "Number of timers, such as delayed events and key expiries, that are due but have not fired yet.")
)

// Describe implements prometheus.Collector.
func (c *timesCollector) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{descSchedules, descFired, descLate, descSkipped, descMissed, descFailed,
		descTimersPending, descTimersOverdue} {
		ch <- d
	}
}

// Collect implements prometheus.Collector.
func (c *timesCollector) Collect(ch chan<- prometheus.Metric) {
	v := c.node.View()
	defer v.Close()
	schedules, err := c.cron.Stats(v)
	if err != nil {
		ch <- prometheus.NewInvalidMetric(descSchedules, err)
		return
	}
	waiting, err := timers.Count(v, c.node.Now())
	if err != nil {
		ch <- prometheus.NewInvalidMetric(descTimersPending, err)
		return
	}
	put := func(d *prometheus.Desc, t prometheus.ValueType, v float64, labels ...string) {
		ch <- prometheus.MustNewConstMetric(d, t, v, labels...)
	}
	put(descSchedules, prometheus.GaugeValue, float64(schedules.Schedules))
	for _, action := range cron.Actions {
		counters := schedules.ByAction[action]
		put(descFired, prometheus.CounterValue, float64(counters.Fired), action)
		put(descLate, prometheus.CounterValue, float64(counters.Late), action)
		put(descSkipped, prometheus.CounterValue, float64(counters.Skipped), action)
		put(descMissed, prometheus.CounterValue, float64(counters.Missed), action)
		put(descFailed, prometheus.CounterValue, float64(counters.Failed), action)
	}
	put(descTimersPending, prometheus.GaugeValue, float64(waiting.Pending))
	put(descTimersOverdue, prometheus.GaugeValue, float64(waiting.Overdue))
}
