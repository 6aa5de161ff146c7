package nodes

import (
	"context"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/defaults"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/spans"
)

// A new cluster needs a moment to reach its feature level. So a call asks every levelPoll, for up to levelWait.
const (
	levelWait = 5 * time.Second
	levelPoll = 50 * time.Millisecond
)

// CheckLevel fails with a *defaults.LevelError if the cluster's feature level is too low for the call's defaults. It
// remembers a success. Every call begins with it, except Status, with which a program can look at the cause.
func (c *Cluster) CheckLevel(ctx context.Context) error {
	if c.hasLevel.Load() || c.Checking || c.Defaults(ctx) < defaults.V07 {
		return nil
	}
	level, err := c.askLevel(ctx)
	if err != nil {
		return err
	}
	polling, cancel := context.WithTimeout(ctx, levelWait)
	defer cancel()
	for level < feature.Defaults07 {
		if timing.Sleep(polling, levelPoll) != nil {
			return &defaults.LevelError{Declared: c.Defaults(ctx), Needed: feature.Defaults07, Has: level}
		}
		if now, err := c.askLevel(polling); err == nil {
			level = now
		}
	}
	c.hasLevel.Store(true)
	return nil
}

// askLevel returns the cluster's feature level. It does not believe a low level from a node that is not ready.
func (c *Cluster) askLevel(ctx context.Context) (level uint32, err error) {
	err = c.RetryAtAnyLevel(ctx, c.Servers.Any, Brief, func(ctx context.Context, n *Server) error {
		status, err := ClusterStatus.Call(ctx, n, &edriv1.StatusRequest{})
		level = status.GetFeatureLevel()
		if err == nil && level < feature.Defaults07 && !status.Ready {
			return event.Errorf(event.CodeUnavailable, "server %s is not ready: %s", n.URL, status.Reason)
		}
		return err
	})
	return level, err
}

// Before the client starts a run with a trace, it asks for the cluster's feature level. levelTimeout is the timeout
// for that request. A level that is too low for traces is cached for lowLevelTime.
const (
	levelTimeout = 5 * time.Second
	lowLevelTime = time.Second
)

// tracesRuns reports whether the cluster accepts a trace context in the start of a run. An older node would refuse it.
func (c *Cluster) tracesRuns(ctx context.Context) bool {
	s := c.Servers
	if asked := s.levelAsked.Load(); s.level.Load() < feature.Traces && (asked == nil || time.Since(*asked) > lowLevelTime) {
		asking, cancel := context.WithTimeout(ctx, levelTimeout)
		defer cancel()
		// After an error, the last known level counts.
		_ = c.RetryAtAnyLevel(asking, s.InOrder, Brief, func(ctx context.Context, n *Server) error {
			status, err := ClusterStatus.Call(ctx, n, &edriv1.StatusRequest{})
			if err == nil {
				s.level.Store(status.FeatureLevel)
			}
			return err
		})
		if ctx.Err() == nil {
			s.levelAsked.Store(new(time.Now()))
		}
	}
	return s.level.Load() >= feature.Traces
}

// InjectTrace adds a trace context to the encoded operations that append events or start runs; see spans.Carry.
func (c *Cluster) InjectTrace(ctx context.Context, encoded []byte, trace, inherited spans.Context) []byte {
	return spans.Carry(encoded, trace, inherited, func() bool { return c.tracesRuns(ctx) })
}
