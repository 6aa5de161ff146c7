package client

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/format/rpcnames"
)

const clusterErase nodes.Unary[edriv1.EraseRequest, edriv1.EraseResponse] = rpcnames.ClusterEraseProcedure

// erasedPoll is how often WaitErased polls the cluster's status.
const erasedPoll = 500 * time.Millisecond

// Erase deletes purged events, and events that retention has removed, from the disks of all nodes. Each node does this
// in the background. To wait for it, pass the returned position to WaitErased.
func (c *Client) Erase(ctx context.Context) (position event.Position, err error) {
	response, err := nodes.Invoke(ctx, c.cluster.Repeat, clusterErase, &edriv1.EraseRequest{})
	return event.Position(response.GetPosition()), err
}

// WaitErased waits until all nodes have finished an erasure, also in their Raft logs. The optional callback receives the
// unfinished nodes, at the start and whenever their number changes. If a node is down, WaitErased waits until that node
// returns or is removed. It also waits while the nodes cannot upload to their archive.
func (c *Client) WaitErased(ctx context.Context, position event.Position, waiting func(servers []string)) error {
	told := -1
	stayed := c.cluster.Epochs.Stay("it may have the events again; purge and erase them again")
	for {
		status, err := c.Status(ctx)
		if err := cmp.Or(err, stayed()); err != nil {
			return err
		}
		var left []string
		for _, m := range status.Members {
			if m.Pulse.Erased < position {
				left = append(left, m.ServerID)
			}
		}
		if len(left) == 0 {
			return nil
		}
		if waiting != nil && len(left) != told {
			waiting(left)
			told = len(left)
		}
		if timing.Sleep(ctx, erasedPoll) != nil {
			return nodes.Ended(ctx, event.Errorf(event.CodeUnavailable, "%s: events are not erased yet", strings.Join(left, ", ")))
		}
	}
}
