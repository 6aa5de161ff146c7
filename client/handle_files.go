package client

import (
	"context"
	"time"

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
