package backend

import (
	"context"
	"errors"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/event"
)

// progressInterval is how often a tail without matches says how far it looked,
// and looks whether its node still belongs to a working cluster.
const progressInterval = 5 * time.Second

// Freshness is how recent the node's state must be before a read begins.
type Freshness struct {
	Linearizable bool
	Min          event.Position
}

// NewFreshness converts the consistency and the minimum position of a request. A read that asks for neither sees all
// writes that were acknowledged before it.
func NewFreshness(c edriv1.Consistency, min uint64) (Freshness, error) {
	switch c {
	case edriv1.Consistency_CONSISTENCY_UNSPECIFIED:
		return Freshness{Linearizable: min == 0, Min: event.Position(min)}, nil
	case edriv1.Consistency_CONSISTENCY_STALE:
		return Freshness{Min: event.Position(min)}, nil
	case edriv1.Consistency_CONSISTENCY_LINEARIZABLE:
		return Freshness{Linearizable: true, Min: event.Position(min)}, nil
	}
	return Freshness{}, event.Errorf(event.CodeInvalid, "unknown consistency %d; use CONSISTENCY_STALE or CONSISTENCY_LINEARIZABLE", c)
}

// Await waits until the node is as fresh, or ctx ends, or the node turns out to
// be cut off.
func (s *Service) Await(ctx context.Context, f Freshness) error {
	if !f.Linearizable && f.Min == 0 {
		return s.Config.Node.Await(ctx, false, 0) // does not wait
	}
	return s.UntilCutOff(ctx, func(ctx context.Context) error {
		return s.Config.Node.Await(ctx, f.Linearizable, f.Min)
	})
}

// AwaitFresh waits until the node is as fresh as a request asks for.
func (s *Service) AwaitFresh(ctx context.Context, c edriv1.Consistency, min uint64) error {
	fresh, err := NewFreshness(c, min)
	if err != nil {
		return err
	}
	return s.Await(ctx, fresh)
}

// UntilCutOff calls wait, whose context ends when the node turns out to be cut off.
func (s *Service) UntilCutOff(ctx context.Context, wait func(context.Context) error) error {
	ctx, cancel := s.UntilStop(ctx)
	defer cancel()
	ctx, giveUp := context.WithCancelCause(ctx)
	defer giveUp(nil)
	defer s.watchCutOff(giveUp)()
	err := wait(ctx)
	var own *event.Error
	if err != nil && errors.As(context.Cause(ctx), &own) {
		return own
	}
	return err
}

// watchCutOff looks at the node from time to time until stop is called, and gives
// up when it is cut off.
func (s *Service) watchCutOff(giveUp context.CancelCauseFunc) (stop func() bool) {
	var cutOff CutOff
	var timer *time.Timer
	timer = time.AfterFunc(time.Hour, func() {
		if err := cutOff.Check(s.Config.Node.Ready()); err != nil {
			giveUp(err)
			return
		}
		timer.Reset(s.Progress)
	})
	timer.Reset(s.Progress) // not before the variable is set
	return timer.Stop
}

// maxNotReady is for how many intervals a request stays with a node that is not
// ready: cut off from the cluster it would wait for ever.
const maxNotReady = 2

// CutOff counts how many times in a row a node was out of touch with its cluster.
type CutOff int

// Check counts an answer of the node's Ready, and fails when the node was out of touch too often.
func (c *CutOff) Check(notReady error) error {
	if notReady == nil || errors.Is(notReady, consensus.ErrNoVote) {
		*c = 0
		return nil
	}
	*c++
	if *c >= maxNotReady {
		return event.Errorf(event.CodeUnavailable, "the node is cut off from its cluster")
	}
	return nil
}

// readiness is an answer of the node's Ready.
type readiness struct {
	err error
	at  time.Time
}

// RecentlyReady is the node's Ready, which tails share for a tenth of their interval.
func (s *Service) RecentlyReady() error {
	r := s.readiness.Load()
	if r == nil || time.Since(r.at) > s.Progress/10 {
		r = &readiness{s.Config.Node.Ready(), time.Now()}
		s.readiness.Store(r)
	}
	return r.err
}
