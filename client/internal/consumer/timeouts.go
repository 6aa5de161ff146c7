package consumer

import (
	"context"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/worker/foreign"
	"github.com/edri-io/edri/managers"
)

// limitTime returns a handler's context, which is canceled with errTimeout after Consumer.Timeout. Until then, the
// member keeps extending its lease, so that the event is not redelivered.
//
// If the request has uploaded files, each read restarts the timeout. The context then has no deadline, since a deadline
// must not move.
func (m *member) limitTime(base context.Context, d *delivery) (context.Context, context.CancelFunc) {
	timeout := m.consumer.Timeout
	if _, hasFiles := d.Extensions[managers.FilesAttribute]; !hasFiles {
		d.limited.parent, d.limited.deadline = base, m.setOverdue(d, timeout)
		return &d.limited, func() { d.limited.cancel(nil) }
	}
	ctx, cancel := context.WithCancelCause(base)
	idle := time.AfterFunc(timeout, func() {
		m.setOverdue(d, 0)
		cancel(errTimeout)
	})
	return foreign.WithProgress(ctx, func() { idle.Reset(timeout) }), func() {
		idle.Stop()
		cancel(nil)
	}
}

func (m *member) setOverdue(d *delivery, after time.Duration) time.Time {
	m.mu.Lock()
	defer m.mu.Unlock()
	d.overdue = time.Now().Add(after)
	return d.overdue
}

// longestHangLook is the longest time between two looks for hung handlers.
const longestHangLook = time.Second

// watchHangs keeps hung handlers from stalling the member, until ctx ends. A handler hangs if it has ignored the end of
// its time for a further Consumer.Timeout.
//
// It returns an error if it has ended the member, because all handlers hung.
func (m *member) watchHangs(ctx context.Context) (stalled error) {
	timeout := m.consumer.Timeout
	looks := time.NewTicker(min(max(timeout/4, minLook), longestHangLook))
	defer looks.Stop()
	for {
		select {
		case <-ctx.Done():
			return stalled
		case <-looks.C:
		}
		if m.abandonHung(time.Now()) {
			stalled = event.Errorf(event.CodeDeadlineExceeded,
				"subscription %q: every handler has run for more than twice its timeout of %v, so no event can be handled; "+
					"restart the program, and make the handler return when its context ends", m.subscription, timeout)
		}
	}
}

// abandonHung ends the member if all its handlers hang, and reports that. A member that ends does not wait for hung
// handlers.
func (m *member) abandonHung(now time.Time) (stalled bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	var hung []*worker
	for w := range m.workers {
		if d := w.current; d != nil && d.hangs(now, m.consumer.Timeout) {
			hung = append(hung, w)
		}
	}
	stalled = !m.endingLocked() && len(hung) == m.consumer.Concurrency
	if !stalled && !m.ending {
		return false
	}
	for _, w := range hung {
		m.goneLocked(w.current, errTimeout)
		m.retireLocked(w)
	}
	m.endLocked()
	return stalled
}

// hangs reports whether the handler is overdue by a further timeout. That timeout begins at the first call that finds
// the handler overdue, because the whole process may have been frozen until then.
func (d *delivery) hangs(now time.Time, timeout time.Duration) bool {
	if d.overdue.IsZero() || now.Before(d.overdue) {
		return false
	}
	if d.noticed.IsZero() {
		d.noticed = now
	}
	return now.Sub(d.noticed) > timeout
}
