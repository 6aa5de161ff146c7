package workflowstest

import "time"

// Config has the settings of a test. The zero Config behaves like a program without a declaration.
type Config struct {
	// Defaults is the version of the defaults, such as "0.7". Declare the same version as your program does.
	Defaults string
	// MaxTime is the virtual time after which TestWith and ExecuteWith stop the worker and end their context, so that
	// an endless run cannot hang the test. The default is 366 days.
	MaxTime time.Duration
}

// NewCluster is like the function NewCluster. The cluster's calls and its workers follow the Config's defaults.
func (cfg Config) NewCluster() *Cluster {
	c := NewCluster()
	c.defaults = cfg.Defaults
	return c
}

// Defaults returns the declaration that the cluster shares with its workers, like the method of package client.
func (c *Cluster) Defaults() string { return c.defaults }
