package server

import (
	"context"
	"log/slog"
	"time"

	"github.com/edri-io/edri/internal/base/outage"
)

const (
	// How often the log is told whether the node is ready: while it is not, and while it is.
	readyInterval  = 250 * time.Millisecond
	steadyInterval = time.Second
)

// watchReady logs when the node becomes ready, and when it no longer is. It also looks after the
// memory, so that an idle node does not wake up for that alone.
func (s *Server) watchReady(ctx context.Context) {
	ticker := time.NewTicker(readyInterval)
	defer ticker.Stop()
	memory := newMemoryReleaser()
	state := readiness{logger: s.logger}
	for {
		memory.look(time.Now())
		err := s.node.Ready()
		leader, _ := s.node.Leader()
		if leader != "" {
			s.rights.hear()
		}
		if state.note(err, leader) {
			s.rates.begin(s.totals())
			if err == nil {
				s.wasReady.Store(true)
				ticker.Reset(steadyInterval)
			} else {
				ticker.Reset(readyInterval)
			}
		}
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
	}
}

// readiness logs each change of a node's readiness, and warns if the node stays unready. Every change of the leader makes
// a node unready for a moment. A node that has just started may take any time to catch up, but it must find a leader.
type readiness struct {
	logger  *slog.Logger
	ready   bool
	started bool // the node has been ready
	unready outage.Outage
}

// note takes the reason why the node is not ready, or nil, and the leader's id, or "". It reports whether the node's
// readiness has changed.
func (r *readiness) note(why error, leader string) (changed bool) {
	changed = r.ready != (why == nil)
	r.ready = why == nil
	switch {
	case changed && r.ready:
		r.started = true
		r.logger.Info("node is ready", "leader", leader)
	case changed:
		r.logger.Info("node is not ready", "reason", why)
	}
	if r.ready || !r.started && leader != "" {
		r.unready.End()
		return changed
	}
	patience := outage.StartPatience
	if r.started {
		patience = outage.Patience
	}
	r.unready.Begin()
	if r.unready.WarningDue(patience, outage.Reminder) {
		r.logger.Warn("node is still not ready", "for", r.unready.Lasted(), "reason", why)
	}
	return changed
}
