package server

import (
	"cmp"
	"context"
	"fmt"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/owners"
)

// ownerAlarms begins the keys of the alarms about blocked erasures.
const ownerAlarms = "owner "

// leadOwners erases owners until ctx ends.
func (s *Server) leadOwners(ctx context.Context, n *consensus.Node) error {
	select {
	case <-s.connected:
	case <-ctx.Done():
		return nil
	}
	return owners.Leader{
		Node:           n,
		Erased:         func() (event.Position, error) { return erasedByAll(n) },
		HandlesDeleted: s.machines.Router.HandlesDeleted,
		As:             s.actAs,
		Blocked:        func(blocked []*owners.Erasure) { raiseOwnerAlarms(n, blocked) },
		Logger:         s.logger,
	}.Lead(ctx)
}

func erasedByAll(n *consensus.Node) (erased event.Position, _ error) {
	status, err := n.Status()
	for i, m := range status.Members {
		if i == 0 || m.Pulse.Erased < erased {
			erased = m.Pulse.Erased
		}
	}
	return erased, err
}

// actAs implements owners.Leader.As. An empty principal is anonymous.
func (s *Server) actAs(ctx context.Context, principal string) (context.Context, func(...core.Right) error) {
	name := cmp.Or(principal, access.Anonymous)
	return consensus.AskedBy(ctx, principal), func(rights ...core.Right) error {
		grants, _ := s.rights.GrantsOf(name)
		for _, r := range rights {
			if !grants.Allows(r) {
				return r.LackedBy(name, grants.Allows)
			}
		}
		return nil
	}
}

func raiseOwnerAlarms(n *consensus.Node, blocked []*owners.Erasure) {
	var keys []string
	for _, e := range blocked {
		keys = append(keys, ownerAlarms+e.Owner)
		n.PrivateAlarm(ownerAlarms+e.Owner, core.PrivateAlarm{
			Text:   fmt.Sprintf("the erasure of owner %s is blocked: %s", e.Owner, e.Blocked),
			Public: "the erasure of an owner is blocked",
			Object: core.Streams, Name: e.Owner,
		})
	}
	n.ClearAlarms(ownerAlarms, keys)
}
