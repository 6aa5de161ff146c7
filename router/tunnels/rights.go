package tunnels

import (
	"cmp"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/frames"
)

// rightsToOpen returns the permissions that are needed to append a tunnel's opening event. A caller that returns to an
// existing tunnel needs permission for that tunnel's stream. That permission is checked when the commit is applied,
// because the commit may find a tunnel that this node has not seen.
func rightsToOpen(v *core.View, o openOp) ([]core.Right, error) {
	rights := core.Appends(o.stream, o.event)
	if o.event == nil {
		rights = nil
	} else if len(rights) > 0 {
		rights = append(rights, core.Right{Verb: core.Append, Object: core.Streams, Name: rights[0].Name, Deferred: true})
	}
	if v == nil {
		return rights, nil
	}
	t, err := WithKey(v, o.keyHash)
	switch {
	case err == nil:
		return append(rights, core.Found(t.right(caller))...), nil
	case isNoKey(err) && o.event != nil:
		return rights, nil
	}
	return rights, err
}

func rightsToAttach(o attachOp) []core.Right {
	return []core.Right{{Verb: core.Consume, Object: core.Subscriptions, Name: o.subscription}}
}

// rightsToWrite returns the permission that a writer needs for its side of the tunnel. The writer's secret (its ticket
// or key) proves that it owns that side, and is checked when the commit is applied.
func rightsToWrite(v *core.View, w frames.Write) ([]core.Right, error) {
	if v == nil {
		return nil, nil
	}
	t, err := Get(v, w.Tunnel)
	if err != nil {
		return nil, err
	}
	if w.Handler && t.sides[handler].former == string(w.Ticket) {
		// This handler was replaced, so its commit fails with stale_token, whichever subscription has the tunnel now.
		return nil, nil
	}
	return []core.Right{t.right(sideOf(w.Handler))}, nil
}

func rightsToClose(v *core.View, o closeOp) ([]core.Right, error) {
	if v == nil {
		return nil, nil
	}
	t, err := Get(v, o.id)
	if err != nil {
		return nil, err
	}
	return core.Found(t.closeRight()), nil
}

// closeRight returns the permission to close a tunnel. If no handler has attached yet, the permission must cover all
// subscriptions.
func (t *Tunnel) closeRight() core.Right {
	return core.Right{Verb: core.Control, Object: core.Subscriptions, Name: cmp.Or(t.Subscription, "*"), Of: "tunnel " + t.ID.String()}
}

// owner implements core.StateMachine.Owner. It tells operators which tunnel is keeping retention from deleting events.
func owner(_ *core.View, p core.Pin) (core.Owner, error) {
	// The name reveals only a position, which any caller with the permission to read the retention status may see.
	return core.Owner{Kind: event.KindTunnel, Name: p.Position.String(), Read: core.Right{Verb: core.Read, Object: core.Cluster, Name: core.PartRetention}}, nil
}
