package router

import (
	"errors"
	"fmt"
	"math"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// fail counts a failed attempt for deliveries whose members never reported a result. It ignores finished events. It
// also ignores events that wait for a retry, because no member had them.
func (m *deliveryMachine) fail(tx *core.Tx, o failOp) ([]byte, error) {
	g, ok, err := getProgress(tx, o.generation)
	if !ok || err != nil {
		return nil, err
	}
	s, err := ownSubscription(tx, g.name)
	if err != nil {
		return nil, err
	}
	config, err := appliedConfig(g.name, s.config)
	if err != nil {
		return nil, err
	}
	id := s.id
	err = unpackPositions(o.positions, 0, math.MaxUint64, func(position event.Position) error {
		p, ok, err := getPending(tx, o.generation, position)
		if !ok || err != nil || p.done || p.due != 0 {
			return err
		}
		c := &pendingUpdate{deliveryMachine: m, tx: tx, generation: o.generation, position: position, pending: p, verb: verbLost}
		c.addFailure(o.reason)
		switch attempts := c.pending.failures.count; {
		case attempts >= config.MaxDeliver:
			return c.giveUp(&config, id, s.linked)
		case o.how == failLost && attempts > 1:
			return c.wait(backoff(&config, attempts))
		}
		return c.wait(0)
	})
	if err != nil {
		return nil, leaderOpError("fail", err)
	}
	return nil, nil
}

// leaderOpError makes an error fatal, so that it stops the node. It is for operations that the leader itself proposed.
// A plain *event.Error would only roll the operation back, and no client would see the failure.
func leaderOpError(what string, err error) error {
	if errors.Is(err, wire.ErrMalformed) {
		return fmt.Errorf("%w: %s: %v", core.ErrUndecodable, what, err)
	}
	return fmt.Errorf("%s: %w", what, fatalError{err})
}

// fatalError hides an *event.Error from errors.As, so that the error stops the node instead of only failing the
// operation. errors.Is still sees the error.
type fatalError struct{ error }

func (u fatalError) Is(target error) bool { return errors.Is(u.error, target) }
