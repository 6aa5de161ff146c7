package workflowstest

import "time"

// Config has the settings of a test.
type Config struct {
	// Defaults is as in workflows.Config. It selects no behavior.
	Defaults string
	// MaxTime is the virtual time after which TestWith and ExecuteWith stop the worker and end their context, so that
	// an endless run cannot hang the test. The default is 366 days.
	MaxTime time.Duration
}

// NewCluster is like the function NewCluster.
func (cfg Config) NewCluster() *Cluster { return NewCluster() }
