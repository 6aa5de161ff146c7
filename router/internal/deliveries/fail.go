package deliveries

import (
	"math"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
	"github.com/edri-io/edri/router/internal/subconfig"
)

// Fail counts a failed attempt for deliveries whose members never reported a result. It ignores finished events. It
// also ignores events that wait for a retry, because no member had them.
func (m *Machine) Fail(tx *core.Tx, o routerop.Fail) ([]byte, error) {
	g, ok, err := rows.GetProgress(tx, o.Generation)
	if !ok || err != nil {
		return nil, err
	}
	s, err := rows.OwnSubscription(tx, g.Name)
	if err != nil {
		return nil, err
	}
	config, err := subconfig.Applied(g.Name, s.Config)
	if err != nil {
		return nil, err
	}
	id := s.ID
	err = routerop.UnpackPositions(o.Positions, 0, math.MaxUint64, func(position event.Position) error {
		p, ok, err := rows.GetPending(tx, o.Generation, position)
		if !ok || err != nil || p.Done || p.Due != 0 {
			return err
		}
		c := &pendingUpdate{Machine: m, tx: tx, generation: o.Generation, position: position, pending: p, verb: routerop.VerbLost}
		c.addFailure(o.Reason)
		switch attempts := c.pending.Failures.Count; {
		case attempts >= config.MaxDeliver:
			return c.giveUp(&config, id, s.Linked)
		case o.How == routerop.FailLost && attempts > 1:
			return c.wait(backoff(&config, attempts))
		}
		return c.wait(0)
	})
	if err != nil {
		return nil, routerop.LeaderError("fail", err)
	}
	return nil, nil
}
