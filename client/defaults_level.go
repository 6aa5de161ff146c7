package client

import (
	"context"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/defaults"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/format/feature"
)

// A new cluster needs a moment to reach its feature level. So a call asks every levelPoll, for up to levelWait.
const (
	levelWait = 5 * time.Second
	levelPoll = 50 * time.Millisecond
)

// checkLevel fails with a *defaults.LevelError if the cluster's feature level is too low for the call's defaults. It
// remembers a success. Every call begins with it, except Status, with which a program can look at the cause.
func (c *Client) checkLevel(ctx context.Context) error {
	if c.hasLevel.Load() || c.checking || c.defaults(ctx) < defaults.V07 {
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
			return &defaults.LevelError{Declared: c.defaults(ctx), Needed: feature.Defaults07, Has: level}
		}
		if now, err := c.askLevel(polling); err == nil {
			level = now
		}
	}
	c.hasLevel.Store(true)
	return nil
}

// askLevel returns the cluster's feature level. It does not believe a low level from a node that is not ready.
func (c *Client) askLevel(ctx context.Context) (level uint32, err error) {
	err = c.retryAtAnyLevel(ctx, c.servers.any, brief, func(ctx context.Context, n *server) error {
		status, err := c.statusOf(ctx, n)
		level = status.FeatureLevel
		if err == nil && level < feature.Defaults07 && !status.Ready {
			return event.Errorf(event.CodeUnavailable, "server %s is not ready: %s", n.url, status.Reason)
		}
		return err
	})
	return level, err
}
