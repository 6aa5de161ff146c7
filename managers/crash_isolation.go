package managers

import (
	"context"
	"fmt"
	"slices"

	"github.com/edri-io/edri/event"
)

// A process that dies fails all its deliveries. Only the event that killed it is to end in
// the dead letters, not the events beside it. So from its third attempt on a delivery has a
// process of its own: an innocent event then succeeds, and the other one fails alone.
//
//	                    shared                          ┌─ a place of the instance that has most free
//	delivery ─▶ line ──▶┤                               │
//	                    alone: an instance is chosen ───┴─▶ given nothing more ─▶ empty: it is given
//
// The line is gone through in order, whenever an instance may be free. A chosen instance
// first finishes its deliveries, which takes their timeout at most. The other instances go on:
// of several, half at most are chosen. If there is only one instance, those behind in the line
// wait; when the lone delivery is done, those that came before the next lone one have their
// turn, and so neither kind starves the other. The wait is not part of the delivery's time, and
// the lease is extended meanwhile.

// aloneFrom is the attempt from which on a delivery has a process of its own.
const aloneFrom = 3

// maxAnswered is how many answered attempts are remembered. Beyond it all are forgotten: a
// delivery without a known answer gets a process of its own.
const maxAnswered = 100_000

// attemptOf names a delivery over its attempts.
type attemptOf struct {
	generation uint64
	position   event.Position
}

// place is where a delivery is executed, or is to be.
type place struct {
	alone bool
	// given gets the instance; it has room for it.
	given chan *instance
	files *localFiles // nil: the delivery has none
}

type placeKey struct{}

// await waits for a place, which is in the context that it returns: handle gives it back.
// Where ctx ends before there is one, handle says so. Uploaded files are copied first, so that a
// large file takes neither a place nor the delivery's time.
func (p *pool) await(ctx context.Context, d *Delivery) context.Context {
	at := &place{given: make(chan *instance, 1)}
	if p.socket == nil { // an SDK may be on another machine, and its handlers need not share a process
		at.alone, at.files = p.isAlone(d), copyFiles(ctx, d)
	}
	p.mu.Lock()
	p.line = append(p.line, at)
	p.placeLocked()
	p.mu.Unlock()
	select {
	case i := <-at.given:
		at.given <- i
	case <-ctx.Done():
		p.mu.Lock()
		p.line = slices.DeleteFunc(p.line, func(other *place) bool { return other == at })
		for _, i := range p.ready {
			if i.lone == at && len(at.given) == 0 {
				i.lone = nil
			}
		}
		p.placeLocked()
		p.mu.Unlock()
	}
	return context.WithValue(ctx, placeKey{}, at)
}

// handle has a process execute a delivery, in the place that await found: it is the
// handler of its types.
func (p *pool) handle(ctx context.Context, d *Delivery) (Effects, error) {
	at := ctx.Value(placeKey{}).(*place)
	var files []fileMessage
	if at.files != nil {
		defer at.files.remove()
		files = at.files.files
		var cancel context.CancelFunc // the context of a request with files has no deadline, and the process needs one
		ctx, cancel = context.WithTimeout(ctx, p.manager.cfg.Timeout)
		defer cancel()
	}
	select {
	case i := <-at.given:
		defer p.release(i, at)
		if ctx.Err() != nil {
			break // the process would be ended for it
		}
		if at.files != nil && at.files.err != nil {
			return Effects{}, at.files.err
		}
		if p.socket != nil {
			return i.deliverOnSocket(ctx, d)
		}
		a := i.deliver(ctx, d, files)
		p.note(d, a.nak)
		if a.err != nil {
			return Effects{}, a.err
		}
		return a.ack.effects(origin{source: p.source, delivery: d})
	default:
	}
	return Effects{}, fmt.Errorf("no worker process was free: %w", ctx.Err())
}

// isAlone reports whether a delivery needs a process of its own. It does not if a worker here
// ended its last attempt with a nak, since that event killed nothing: while an outside system
// is down, the many events that need it are not to go one by one.
func (p *pool) isAlone(d *Delivery) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return d.Attempt >= aloneFrom && p.answered[attemptOf{d.Generation, d.Position}] != d.Attempt-1
}

// note remembers how an attempt ended: by a nak of the worker, or otherwise.
func (p *pool) note(d *Delivery, nak bool) {
	of := attemptOf{d.Generation, d.Position}
	p.mu.Lock()
	defer p.mu.Unlock()
	if !nak {
		delete(p.answered, of)
		return
	}
	if len(p.answered) >= maxAnswered {
		clear(p.answered)
	}
	p.answered[of] = d.Attempt
}

func (p *pool) release(i *instance, at *place) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if i.lone == at {
		i.lone = nil
	} else {
		i.free++
	}
	p.placeLocked()
}

// placeLocked gives those in the line an instance for whom there is one.
func (p *pool) placeLocked() {
	p.line = slices.DeleteFunc(p.line, func(at *place) bool {
		i := p.findLocked(at)
		if i != nil {
			at.given <- i
		}
		return i != nil
	})
}

// findLocked takes a place of an instance, or one that is empty and at's alone; nil: there
// is none now.
func (p *pool) findLocked(at *place) *instance {
	var best *instance
	for _, i := range p.ready {
		if i.lone == nil && i.free > 0 && (!at.alone || i.capacity == 1) && (best == nil || i.free > best.free) {
			best = i
		}
	}
	if best != nil {
		best.free--
		return best
	}
	if !at.alone {
		return nil
	}
	if best = p.chooseLocked(at); best == nil || best.free < best.capacity {
		return nil
	}
	return best
}

// chooseLocked returns the instance that is, or is to be, at's alone.
func (p *pool) chooseLocked(at *place) *instance {
	var best *instance
	chosen := 0
	for _, i := range p.ready {
		switch {
		case i.lone == at:
			return i
		case i.lone != nil:
			chosen++
		case i.capacity > 1 && (best == nil || i.free > best.free):
			best = i
		}
	}
	if best == nil || chosen >= max(1, len(p.ready)/2) {
		return nil
	}
	best.lone = at
	return best
}
