package client

import (
	"context"

	"github.com/edri-io/edri/internal/base/defaults"
	"github.com/edri-io/edri/internal/base/warnings"
)

var _ defaults.Declarer = (*Client)(nil)

// Defaults returns Config.Defaults. Managers and runners use it to share their client's declaration.
func (c *Client) Defaults() string { return c.cfg.Defaults }

// defaults returns the version that a call follows. In a step, that is the version of the step's run.
func (c *Client) defaults(ctx context.Context) defaults.Version { return c.declared.In(ctx) }

// reporter returns the reporter for a call's mistakes, which the call's defaults may refuse.
func (c *Client) reporter(ctx context.Context) warnings.Reporter {
	reporter := c.urgent
	reporter.Defaults = c.defaults(ctx)
	return reporter
}
