package metrics

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/workflows/engine"
)

// queuesCollector reads how the queues stand when it is asked. Only the leader reports them, so that a sum over
// all nodes is right.
type queuesCollector struct {
	node   *consensus.Node
	engine *engine.Engine
	hidden func(name string) bool // nil: the caller may read all
}

var (
	descQueueWaiting = GaugeDesc("queue_waiting", "Number of runs and steps that wait in the queue. Read this metric from the leader.", "queue")
	descQueueHeld    = GaugeDesc("queue_held", "Number of runs and steps that currently count towards the queue's concurrency limit. Read this metric from the leader.", "queue")
	descQueueOldest  = GaugeDesc("queue_oldest_wait_seconds", "How long the oldest run or step has waited in the queue. Read this metric from the leader.", "queue")
	descQueueGranted = GaugeDesc("queue_granted_total", "Number of times that the queue has let a run or step start. Read this metric from the leader.", "queue")
)

// Describe implements prometheus.Collector.
func (queuesCollector) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{descQueueWaiting, descQueueHeld, descQueueOldest, descQueueGranted} {
		ch <- d
	}
}

// Collect implements prometheus.Collector.
func (c queuesCollector) Collect(ch chan<- prometheus.Metric) {
	if !c.engine.Leads() {
		return
	}
	v := c.node.View()
	defer v.Close()
	list, err := engine.Queues(v)
	if err != nil {
		ch <- prometheus.NewInvalidMetric(descQueueWaiting, err)
	}
	for _, q := range list {
		if c.hidden != nil && c.hidden(q.Name) {
			continue
		}
		var waited time.Duration
		if q.Waiting > 0 {
			waited = max(time.Unix(0, c.node.Now()).Sub(q.Oldest), 0)
		}
		ch <- prometheus.MustNewConstMetric(descQueueWaiting, prometheus.GaugeValue, float64(q.Waiting), q.Name)
		ch <- prometheus.MustNewConstMetric(descQueueHeld, prometheus.GaugeValue, float64(q.Held), q.Name)
		ch <- prometheus.MustNewConstMetric(descQueueOldest, prometheus.GaugeValue, waited.Seconds(), q.Name)
		ch <- prometheus.MustNewConstMetric(descQueueGranted, prometheus.CounterValue, float64(q.Granted), q.Name)
	}
}
