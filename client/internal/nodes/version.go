package nodes

import (
	"context"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/defaults"
)

// CheckVersion asks a node for its version, and fails with a *defaults.OldNodeError if the node is too old. After one
// success it asks no more. Every call begins with it, except Status, with which a program can look at the cause.
func (c *Cluster) CheckVersion(ctx context.Context) error {
	if c.versionAccepted.Load() {
		return nil
	}
	var url, version string
	err := c.RetryAtAnyVersion(ctx, c.Servers.Any, Brief, func(ctx context.Context, n *Server) error {
		status, err := ClusterStatus.Call(ctx, n, &edriv1.StatusRequest{})
		url, version = n.URL, status.GetVersion()
		return err
	})
	if event.CodeOf(err) == event.CodeDenied {
		return nil // the call itself will be denied with its own reason, unless a proxy allows only certain calls
	}
	if err != nil {
		return err
	}
	if err := defaults.CheckNode(url, version); err != nil {
		return err
	}
	c.versionAccepted.Store(true)
	return nil
}
