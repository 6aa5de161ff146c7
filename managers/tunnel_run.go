package managers

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/nilerror"
	"github.com/edri-io/edri/internal/format/effecterr"
	"github.com/edri-io/edri/internal/frames"
	"github.com/edri-io/edri/internal/seen"
)

// tunnelHandler serves a tunnel to which the manager has attached.
type tunnelHandler func(context.Context, *served) error

// served is one attempt at a tunnel.
type served struct {
	end      *frames.End
	delivery *Delivery
	source   string
	encode   func(*Effects) ([][]byte, error)
	last     Effects // what EffectsFrom returns; committed when the handler returns
	guard    retryGuard
	openings openings
}

// complete returns effects for frames.End, or nil if there are none.
func (s *served) complete(place string, e Effects) (frames.Effects, error) {
	e, err := origin{s.source, s.delivery, commitName(place, &e)}.complete(e)
	if err != nil || e.Len() == 0 {
		return nil, err
	}
	return func() ([][]byte, error) { return s.encode(&e) }, nil
}

// serving has the tunnels of a run.
type serving struct {
	life     context.Context         // of all tunnels
	stop     context.CancelCauseFunc // ends life
	handlers sync.WaitGroup
	slots    atomic.Int64 // that are taken
}

// errStopping ends the tunnels of a manager that stops.
var errStopping = errors.New("the manager stops")

// begin lets tunnels live until grace after ctx has ended, or after end was called. end waits for their
// handlers. No tunnel may begin during end.
func (s *serving) begin(ctx context.Context, grace time.Duration) (end func()) {
	life, stop := context.WithCancelCause(context.WithoutCancel(ctx))
	s.life, s.stop = life, stop
	ctx, cancel := context.WithCancel(ctx)
	stopped := make(chan struct{})
	context.AfterFunc(ctx, func() {
		defer close(stopped)
		select {
		case <-time.After(grace):
			stop(errStopping)
		case <-life.Done():
		}
	})
	return func() {
		cancel()
		s.handlers.Wait()
		stop(errStopping)
		<-stopped
	}
}

// isTunnel reports whether the event may open a tunnel.
func (d *Delivery) isTunnel() bool {
	kind := d.Extensions[event.AttrKind]
	return kind.String() == event.KindTunnel
}

var errNoTunnel = park(errors.New("the handler serves tunnels, and the event opens none"))

// tunnelHandlerOf returns the handler of a delivery that HandleTunnel has registered, or nil.
func (r *run) tunnelHandlerOf(d *Delivery) handler {
	h, otherwise := r.tunnels[d.Type], errNoTunnel
	if h == nil {
		h, otherwise = r.tunnels[""], ErrSkip
	}
	if h == nil {
		return nil
	}
	return func(ctx context.Context, d *Delivery) (Effects, error) {
		if !d.isTunnel() {
			return Effects{}, otherwise
		}
		return Effects{}, r.attach(ctx, d, r.tunnelWithMiddleware(h))
	}
}

// attach takes a slot, attaches to the delivery's tunnel, and starts h. If it returns an error, h is not called.
func (r *run) attach(ctx context.Context, d *Delivery, h tunnelHandler) error {
	attacher, ok := frames.AttacherOf[Effects](ctx)
	if !ok {
		return errors.New("this cluster cannot serve tunnels; run the manager with a client.Client")
	}
	slots := &r.serving.slots
	if slots.Add(1) > int64(r.cfg.Tunnels) {
		slots.Add(-1)
		return frames.ManagerFull(r.cfg.Tunnels)
	}
	end, err := attacher.Attach(ctx, r.serving.life)
	if err != nil {
		slots.Add(-1)
		switch event.CodeOf(err) {
		case event.CodeNotFound:
			r.cfg.Logger.Warn("event is skipped: it has no tunnel, or its tunnel ended long ago", r.fields(d)...)
			return ErrSkip
		case event.CodeAlreadyAnswered:
			return ErrSkip // another subscription has the tunnel, or its caller has closed it
		}
		return err
	}
	r.serving.handlers.Go(func() {
		defer slots.Add(-1)
		r.serve(&served{end: end, delivery: d, source: r.cfg.Source, encode: attacher.Encode}, h)
	})
	return nil
}

// serve calls a tunnel's handler, and commits how it has ended.
func (r *run) serve(s *served, h tunnelHandler) {
	defer s.end.Stop(errStopping)
	ctx := context.WithValue(context.WithValue(s.end.Context(), deliveryKey{}, s.delivery), effectsKey{}, &s.last)
	defer seen.In(ctx).End()
	err := r.callTunnel(ctx, s, h)
	err = cmp.Or(s.guard.refused(), err)
	if err == nil || errors.Is(err, ErrSkip) {
		last := s.last
		if err != nil {
			last = Effects{}
		}
		var effects frames.Effects
		if effects, err = s.complete(endPlace, last); err == nil {
			if err = s.end.Finish(frames.Ending{Verb: frames.Done}, effects); err == nil {
				return
			}
			if effecterr.IsFinal(err) {
				err = park(err)
			}
		}
	}
	over := ctx.Err() != nil // then the error is no news
	ending := r.endingOf(ctx, err)
	level := levelOf(err)
	switch err := s.end.Finish(ending, nil); {
	case err == nil && (ending.Verb == frames.Fail || ending.Verb == frames.Reject):
		r.cfg.Logger.Log(ctx, level, "tunnel's handler failed", r.fields(s.delivery, "reason", ending.Reason)...)
	case event.CodeOf(err) == event.CodeStaleToken || err != nil && !over:
		r.cfg.Logger.Warn("tunnel was lost", r.fields(s.delivery, "error", err)...)
	}
}

// callTunnel calls the handler and makes an error of a panic.
func (r *run) callTunnel(ctx context.Context, s *served, h tunnelHandler) (err error) {
	defer func() {
		if p := recover(); p != nil {
			r.cfg.Logger.Error("handler panicked", r.fields(s.delivery, "panic", fmt.Sprint(p), "stack", string(debug.Stack()))...)
			err = fmt.Errorf("panic: %v", p)
		}
	}()
	err = h(ctx, s)
	return cmp.Or(nilerror.Check(err), err)
}

// maxProblemText keeps a problem within the size that the cluster accepts, however JSON escapes it.
const maxProblemText = 400

// endingOf says how an attempt ends whose handler has returned an error.
func (r *run) endingOf(ctx context.Context, err error) frames.Ending {
	if p, ok := errors.AsType[*Problem](err); ok && !errors.As(err, new(*verdict)) {
		encoded, _ := json.Marshal(p) // it has only texts and a number
		if len(encoded) > maxReasonBytes {
			encoded, _ = json.Marshal(Problem{cut(p.Type, maxProblemText), cut(p.Title, maxProblemText), p.Status, cut(p.Detail, maxProblemText)})
		}
		return frames.Ending{Verb: frames.Problem, Reason: string(encoded)}
	}
	s := settlementOf(ctx, err)
	switch {
	case s.Verb == Park:
		return frames.Ending{Verb: frames.Reject, Reason: s.Reason}
	case r.serving.life.Err() != nil || isHostStopping(err):
		return frames.Ending{Verb: frames.GiveBack, Reason: errStopping.Error()}
	}
	return frames.Ending{Verb: frames.Fail, Reason: s.Reason, Delay: min(s.Delay, 7*24*time.Hour)}
}
