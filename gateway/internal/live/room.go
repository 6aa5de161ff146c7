package live

import (
	"context"
	"sync"
	"time"

	"github.com/edri-io/edri/internal/format/sse"
)

// roomKeeper is a room with its way to bring viewers up to date: a feed or a page.
type roomKeeper interface {
	watcher
	// catchUp writes to a viewer all that it has missed, and lets it join.
	catchUp(ctx context.Context, v *viewer) error
	// leave takes a viewer out, if it is in, and sets its place.
	leave(v *viewer)
	beat()
	base() *room
}

// room holds the viewers that get the same messages.
type room struct {
	hub      *Hub
	name     string
	channels []Channel
	uses     int // by viewers, in the room or on their way; under Hub.mu

	mu      sync.Mutex // before Hub.mu
	viewers []*viewer
}

func (r *room) base() *room { return r }

// enter returns the room of a name, for one more viewer. If there is none, open makes it, under
// the hub's lock.
func (h *Hub) enter(name string, channels []Channel, open func() roomKeeper) roomKeeper {
	h.mu.Lock()
	defer h.mu.Unlock()
	in, ok := h.rooms[name]
	if !ok {
		h.cover(channels)
		in = open()
		h.rooms[name] = in
		h.index.add(in, in.base().channels)
	}
	in.base().uses++
	return in
}

// dismiss ends a viewer's connection. A room that nobody uses is given up.
func (h *Hub) dismiss(v *viewer) {
	v.out.close()
	h.mu.Lock()
	defer h.mu.Unlock()
	r := v.room.base()
	r.uses--
	if r.uses == 0 {
		delete(h.rooms, r.name)
		h.index.remove(v.room, r.channels)
	}
}

// The caller of the methods below holds mu.

func (r *room) add(v *viewer) {
	v.slot = len(r.viewers)
	r.viewers = append(r.viewers, v)
}

// remove reports whether the viewer was in the room.
func (r *room) remove(v *viewer) bool {
	last := len(r.viewers) - 1
	if v.slot > last || r.viewers[v.slot] != v {
		return false
	}
	r.viewers[v.slot] = r.viewers[last]
	r.viewers[v.slot].slot = v.slot
	r.viewers[last] = nil
	r.viewers = r.viewers[:last]
	return true
}

// each calls visit for all viewers. Those for which it returns false leave the room.
func (r *room) each(visit func(*viewer) (stays bool)) {
	for i := 0; i < len(r.viewers); {
		if v := r.viewers[i]; visit(v) {
			i++
		} else {
			r.remove(v)
		}
	}
}

// hand writes to a viewer's socket and does not wait. False: the viewer leaves the room. Either it
// is gone, or its socket is full. Then a goroutine writes the rest, with patience, and brings the
// viewer back: the journal is its queue.
func (r *room) hand(v *viewer, b []byte) bool {
	n, err := writeNow(v.socket, b)
	if err != nil {
		r.hub.dismiss(v)
		return false
	}
	if n == len(b) {
		return true
	}
	r.hub.tasks.Go(func() {
		if err := v.out.write(b[n:]); err != nil {
			r.hub.dismiss(v)
			return
		}
		r.hub.attend(r.hub.ctx, v)
	})
	return false
}

// sendOff lets a viewer that leaves the room catch up by itself.
func (r *room) sendOff(v *viewer) {
	if v.socket == nil {
		v.call()
		return
	}
	r.hub.tasks.Go(func() { r.hub.attend(r.hub.ctx, v) })
}

// check gives a viewer a sign of life. False: the viewer leaves the room, since it is gone or its
// time is over. Viewers without a socket have a goroutine that does this.
func (r *room) check(v *viewer, beat []byte) bool {
	switch {
	case v.socket == nil:
		return true
	case v.over():
		beat = []byte(comeBack)
		_, _ = writeNow(v.socket, beat) // else the client waits a little longer
	case !hungUp(v.socket):
		return r.hand(v, beat)
	}
	r.hub.dismiss(v)
	return false
}

// attend brings a viewer up to date. Then it returns, if the room can write to the viewer's socket
// by itself; else it serves the viewer until ctx ends.
func (h *Hub) attend(ctx context.Context, v *viewer) {
	var tick <-chan time.Time
	if v.socket == nil {
		ticker := time.NewTicker(h.cfg.Beat)
		defer ticker.Stop()
		tick = ticker.C
	}
	for {
		if err := v.room.catchUp(ctx, v); err != nil {
			break
		}
		if v.socket != nil {
			return
		}
		select {
		case <-v.wake:
			v.room.leave(v) // after a beat, it may have joined again since the call
			continue
		case <-tick:
		case <-ctx.Done():
		}
		v.room.leave(v)
		if ctx.Err() != nil || v.over() || v.out.write(sse.AppendID([]byte(":\n"), sse.ID(v.at))) != nil {
			break
		}
	}
	h.dismiss(v)
}
