package connector

import (
	"context"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/wakeup"
	"github.com/edri-io/edri/log"
)

const (
	// lookPause lets several entries come together before the watcher looks again.
	lookPause = time.Millisecond
	// maxLook bounds the records that the watcher looks at while it holds its lock.
	maxLook = 4096
	// maxTypes bounds the types whose followers the watcher remembers.
	maxTypes = 4096
)

// watcher looks at each new event once for all readers at the journal's end. So a link that wants none of
// the events costs nothing for each. Its goroutine runs while it has followers.
type watcher struct {
	node Node

	mu        sync.Mutex
	followers []*follower
	byType    map[string][]*follower
	looked    event.Position
	stop      chan struct{}
	stopped   chan struct{}
}

// follower is a reader that the watcher wakes.
type follower struct {
	*selection
	wake chan struct{}
	// Under watcher.mu: the first chosen event that the reader was not told of, and the last event that
	// may be chosen. 0: none.
	first, last event.Position
}

// follow begins to watch for a selection, from the journal's end or before. leave must follow.
func (w *watcher) follow(s *selection) *follower {
	f := &follower{selection: s, wake: make(chan struct{}, 1)}
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.followers) == 0 {
		v := w.node.View()
		w.looked = v.Journal().Last()
		v.Close()
		w.stop, w.stopped = make(chan struct{}), make(chan struct{})
		go w.run(w.stop, w.stopped)
	}
	w.followers, w.byType = append(w.followers, f), map[string][]*follower{}
	return f
}

func (w *watcher) leave(f *follower) {
	w.mu.Lock()
	w.followers, w.byType = slices.DeleteFunc(w.followers, func(other *follower) bool { return other == f }), map[string][]*follower{}
	last, stop, stopped := len(w.followers) == 0, w.stop, w.stopped
	w.mu.Unlock()
	if last {
		close(stop)
		<-stopped
	}
}

// wait returns when a chosen event may stand after a position, or after a time. The reader has read up to
// that position since it began to follow. wait returns up to where no chosen event stands.
func (w *watcher) wait(ctx context.Context, f *follower, after event.Position, patience time.Duration) (event.Position, error) {
	select {
	case <-f.wake:
	default:
	}
	if quiet, more := w.quiet(f, after); more {
		return quiet, nil
	}
	timer := time.NewTimer(patience)
	defer timer.Stop()
	select {
	case <-f.wake:
	case <-timer.C:
	case <-ctx.Done():
		return after, ctx.Err()
	}
	quiet, _ := w.quiet(f, after)
	return quiet, nil
}

func (w *watcher) quiet(f *follower, after event.Position) (through event.Position, more bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if f.last <= after {
		f.first = 0
		return max(after, w.looked), false
	}
	return max(after, f.first-1), true
}

func (w *watcher) run(stop, stopped chan struct{}) {
	defer close(stopped)
	for {
		applied := w.node.Applied()
		if w.look() {
			select {
			case <-stop:
				return
			default:
				continue
			}
		}
		time.Sleep(lookPause)
		select {
		case <-applied:
		case <-stop:
			return
		}
	}
}

// look looks at some new events, and reports whether there are more.
func (w *watcher) look() (more bool) {
	v := w.node.View()
	defer v.Close()
	w.mu.Lock()
	defer w.mu.Unlock()
	from, to := w.looked+1, min(v.Journal().Last(), w.looked+maxLook)
	if from > to {
		return false
	}
	r := v.Journal().Read(log.Query{From: from, To: to})
	unread := v.Journal().Ruled() >= from
	for !unread && r.Next() {
		record := r.Record()
		h, err := event.ScanHeader(record.Event)
		unread = err != nil
		for _, f := range w.followersOf(h.Type) {
			if f.first != 0 || f.chooses(&record, &h) {
				f.found(record.Position, record.Position)
			}
		}
	}
	switch {
	case unread || r.Err() != nil: // the readers find the gap or the error themselves
		for _, f := range w.followers {
			f.found(from, to)
		}
	case w.looked/(movePositions/2) != to/(movePositions/2):
		for _, f := range w.followers {
			wakeup.Send(f.wake)
		}
	}
	w.looked = to
	return to < v.Journal().Last()
}

func (f *follower) found(first, last event.Position) {
	if f.last = last; f.first == 0 {
		f.first = first
		wakeup.Send(f.wake)
	}
}

// followersOf returns the followers that want some events of a type.
func (w *watcher) followersOf(typ []byte) []*follower {
	list, known := w.byType[string(typ)]
	if known {
		return list
	}
	for _, f := range w.followers {
		if f.wantsType(typ, math.MaxInt64) {
			list = append(list, f)
		}
	}
	if len(w.byType) >= maxTypes {
		clear(w.byType)
	}
	w.byType[string(typ)] = list
	return list
}
