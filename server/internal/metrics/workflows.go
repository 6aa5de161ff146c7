package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/workflows/engine"
)

// workflowsCollector reads how runs of workflows are when it is asked.
type workflowsCollector struct {
	node   *consensus.Node
	engine *engine.Engine
}

var _ prometheus.Collector = (*workflowsCollector)(nil)

var (
	descRuns            = GaugeDesc("workflow_runs", "Number of stored workflow runs, by status: ended or running. The value for running includes paused runs, and is capped at 100,000.", "status")
	descWorkflowWorkers = GaugeDesc("workflow_workers", "Number of open sessions of workflow workers. Read this metric from the leader.")
	descWorkflowReady   = GaugeDesc("workflow_ready", "Number of workflow runs that wait for a worker. Read this metric from the leader.")
	descPausedRuns      = GaugeDesc("workflow_paused", "Number of paused workflow runs, by cause: failure, or request (somebody paused the run). Read this metric from the leader.", "by")
	descFailingSteps    = GaugeDesc("workflow_failing_steps", "Number of workflow steps that are being retried. Read this metric from the leader.")
	descUnresolved      = GaugeDesc("workflow_unresolved_failures", "Number of runs that failed, timed out or left unfinished work, and that nobody has retried, reset or dismissed. A run does not count if its only problem is a call that a cancel, a termination or a reset has interrupted. Read this metric from the leader.")
	descForgottenRuns   = GaugeDesc("workflow_forgotten_failures", "Number of failed workflow runs that retention deleted before anybody retried or dismissed them. Clear the count with 'edri workflow dismiss-forgotten'.")
	descRunFailures     = GaugeDesc("workflow_runs_failed_total", "Number of workflow runs that failed or timed out. Every node counts the same runs.")
	descStepFailures    = GaugeDesc("workflow_step_failures_total", "Number of failed attempts of workflow steps. Every node counts the same attempts.")
	descAdvances        = GaugeDesc("workflow_advances_total", "Number of times that workers recorded the progress of a run, including repeated writes.")
)

// Describe implements prometheus.Collector.
func (c *workflowsCollector) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{descRuns, descWorkflowWorkers, descWorkflowReady, descPausedRuns, descFailingSteps, descUnresolved, descForgottenRuns, descRunFailures, descStepFailures, descAdvances} {
		ch <- d
	}
}

// Collect implements prometheus.Collector.
func (c *workflowsCollector) Collect(ch chan<- prometheus.Metric) {
	v := c.node.View()
	defer v.Close()
	s, err := c.engine.Stats(v)
	if err != nil {
		ch <- prometheus.NewInvalidMetric(descRuns, err)
		return
	}
	put := func(d *prometheus.Desc, t prometheus.ValueType, v float64, labels ...string) {
		ch <- prometheus.MustNewConstMetric(d, t, v, labels...)
	}
	put(descRuns, prometheus.GaugeValue, float64(s.Running), "running")
	put(descRuns, prometheus.GaugeValue, float64(s.Ended), "ended")
	put(descWorkflowWorkers, prometheus.GaugeValue, float64(s.Workers))
	put(descWorkflowReady, prometheus.GaugeValue, float64(s.Ready))
	put(descPausedRuns, prometheus.GaugeValue, float64(s.PausedByFailure), "failure")
	put(descPausedRuns, prometheus.GaugeValue, float64(s.PausedByRequest), "request")
	put(descFailingSteps, prometheus.GaugeValue, float64(s.FailingSteps))
	put(descUnresolved, prometheus.GaugeValue, float64(s.Unresolved))
	put(descForgottenRuns, prometheus.GaugeValue, float64(s.Forgotten))
	_, _, failed := c.engine.Totals()
	put(descRunFailures, prometheus.CounterValue, float64(failed))
	put(descStepFailures, prometheus.CounterValue, float64(s.Failures))
	put(descAdvances, prometheus.CounterValue, float64(s.Advances))
}
