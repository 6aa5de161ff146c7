package live

import (
	"context"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/sse"
)

const (
	// chunkBytes are about how many a viewer gets at a time while it catches up.
	chunkBytes = 256 << 10
	// maxGlance is how many events are looked at while the hub waits.
	maxGlance = 256
)

// feed sends the events of its channels.
type feed struct {
	room
	// Under Hub.mu: events that the viewers do not have yet. All of them are in the hub's
	// memory too, or the feed is too slow, and behind is set.
	pending []*entry
	behind  bool
	running bool // deliver
}

// changed notes an event for all viewers. A reset takes the place of all before it.
func (f *feed) changed(e *entry) {
	if e.reset != "" {
		f.pending = nil
	}
	if n := len(f.pending); n > 0 && f.pending[n-1] == e {
		return // of two channels
	}
	f.pending = append(f.pending, e)
	isSlow := f.pending[0].id.Position <= f.hub.memory.from && e.reset == "" && f.pending[0].reset == ""
	if isSlow || e.reset == event.CodeDenied { // after a denial, the journal tells whether it concerns this feed
		f.pending, f.behind = nil, true
	}
	if !f.running {
		f.running = true
		f.hub.tasks.Go(f.deliver)
	}
}

// deliver is the goroutine that writes to the viewers while there are events.
func (f *feed) deliver() {
	for f.deliverOnce() {
	}
}

func (f *feed) deliverOnce() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.hub.mu.Lock()
	entries, behind := f.pending, f.behind
	f.pending, f.behind = nil, false
	f.running = len(entries) > 0 || behind
	f.hub.mu.Unlock()
	if behind {
		f.each(func(v *viewer) bool { f.sendOff(v); return false })
		return true
	}
	if len(entries) == 0 {
		return false
	}
	all := newBatch(entries)
	before := entries[0].id
	before.Position--
	last := entries[len(entries)-1].id
	f.each(func(v *viewer) bool {
		if v.socket == nil {
			if !v.at.covers(before) && entries[0].reset == "" {
				v.at = before
			}
			f.sendOff(v)
			return false
		}
		news := all.after(v.at)
		if !v.at.covers(last) {
			v.at = last
		}
		return len(news) == 0 || f.hand(v, news)
	})
	return true
}

// covers reports whether a viewer at this place has all up to the other.
func (id ID) covers(other ID) bool { return id.Epoch == other.Epoch && id.Position >= other.Position }

// batch is entries with their messages in one piece.
type batch struct {
	entries []*entry
	bytes   []byte
}

func newBatch(entries []*entry) batch {
	if len(entries) == 1 {
		return batch{entries, entries[0].message()}
	}
	var all []byte
	for _, e := range entries {
		all = append(all, e.message()...)
	}
	return batch{entries, all}
}

// after returns the messages that a viewer at a place does not have: a viewer may join while events
// that it got before are on their way to the others.
func (b batch) after(at ID) []byte {
	rest := b.bytes
	for _, e := range b.entries {
		if !at.covers(e.id) {
			break
		}
		rest = rest[len(e.message()):]
	}
	return rest
}

func (f *feed) catchUp(ctx context.Context, v *viewer) error {
	for !f.join(v) {
		if err := ctx.Err(); err != nil {
			return err
		}
		b, err := f.missed(ctx, v)
		if err != nil {
			return err
		}
		if err := v.out.write(b); err != nil {
			return err
		}
	}
	return nil
}

// join lets a viewer in, unless it has missed events.
func (f *feed) join(v *viewer) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.hub.mu.Lock()
	defer f.hub.mu.Unlock()
	now := f.hub.now()
	entries, whole := f.hub.memory.after(v.at.Position)
	if v.at.Epoch != now.Epoch || !whole || len(entries) > maxGlance {
		return false
	}
	for _, e := range entries {
		if selected(f.channels, e.path) {
			return false
		}
	}
	v.at.Position = max(v.at.Position, now.Position)
	f.add(v)
	return true
}

// missed returns events after the viewer's place, and moves the place behind them.
func (f *feed) missed(ctx context.Context, v *viewer) ([]byte, error) {
	entries, now, whole := f.hub.recent(v.at)
	if v.at.Epoch != now.Epoch {
		return v.reset(now), nil
	}
	if !whole {
		b, at, err := f.hub.journal.read(ctx, f.channels, v.at, now)
		if code := event.CodeOf(err); code == event.CodeCompacted || code == event.CodeDenied {
			v.at = now
			return sse.AppendReset(nil, sse.ID(now), code), nil
		}
		v.at.Position = at
		return b, err
	}
	var b []byte
	for _, e := range entries {
		if selected(f.channels, e.path) {
			b = append(b, e.message()...)
		}
		v.at.Position = e.id.Position
		if len(b) >= chunkBytes {
			break
		}
	}
	return b, nil
}

func (f *feed) leave(v *viewer) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.remove(v) {
		return
	}
	if at, ok := f.reached(); ok && !v.at.covers(at) {
		v.at = at
	}
}

// reached returns up to where all viewers have all events; false: some are on their way.
func (f *feed) reached() (ID, bool) {
	f.hub.mu.Lock()
	defer f.hub.mu.Unlock()
	return f.hub.now(), len(f.pending) == 0 && !f.behind
}

// beat tells the viewers how far they are, so that one who comes back after a quiet day need not
// read the journal of that day.
func (f *feed) beat() {
	f.mu.Lock()
	defer f.mu.Unlock()
	at, ok := f.reached()
	moves := sse.AppendID([]byte(":\n"), sse.ID(at))
	f.each(func(v *viewer) bool {
		if !ok || v.at.covers(at) {
			return f.check(v, []byte(beat))
		}
		v.at = at
		return f.check(v, moves)
	})
}
