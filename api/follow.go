package api

import (
	"context"
	"time"

	"github.com/edri-io/edri/internal/node/wake"
)

// progressInterval is how often a tail without matches says how far it looked,
// and looks whether its node still belongs to a working cluster.
const progressInterval = 5 * time.Second

// follow returns when a tail that has read everything may have more to read. Meanwhile the scan moves past
// other events, and from time to time follow calls progress.
func (s *service) follow(ctx context.Context, scan *scan, progress func() error) error {
	woken := make(chan struct{}, 1)
	sleeper := &wake.Sleeper{Wake: func() { woken <- struct{}{} }}
	timer := time.NewTimer(scan.patience(s.progress))
	defer timer.Stop()
	var cutOff cutOff
	for s.sleep(scan, sleeper) {
		roused := false
		select {
		case <-woken:
		case <-timer.C:
			roused = s.rouse(sleeper, woken)
		case <-ctx.Done():
			s.rouse(sleeper, woken)
			return s.whyEnded(ctx.Err())
		}
		if err := scan.skipQuiet(sleeper); err != nil || !roused {
			return err
		}
		if err := cutOff.check(s.recentlyReady()); err != nil {
			return err
		}
		if err := progress(); err != nil {
			return err
		}
		timer.Reset(scan.patience(s.progress))
	}
	return nil
}

// readiness is an answer of the node's Ready.
type readiness struct {
	err error
	at  time.Time
}

// recentlyReady is the node's Ready, which tails share for a tenth of their interval.
func (s *service) recentlyReady() error {
	r := s.readiness.Load()
	if r == nil || time.Since(r.at) > s.progress/10 {
		r = &readiness{s.cfg.Node.Ready(), time.Now()}
		s.readiness.Store(r)
	}
	return r.err
}

// sleep lets a tail sleep that has read everything. False: it must read again.
func (s *service) sleep(scan *scan, sleeper *wake.Sleeper) bool {
	sleeper.Filter, sleeper.Until = scan.wakes, scan.query.To
	if scan.tells && scan.looked <= scan.told {
		sleeper.Filter = wake.Filter{} // the reader wants to hear of the next event, be it another's
	}
	return s.sleepers.Sleep(sleeper, scan.looked)
}

// rouse ends a sleep, and reports whether it came before the watcher.
func (s *service) rouse(sleeper *wake.Sleeper, woken <-chan struct{}) bool {
	if s.sleepers.Rouse(sleeper) {
		return true
	}
	<-woken
	return false
}

// skipQuiet moves a tail past the events through which it has slept.
func (s *scan) skipQuiet(sleeper *wake.Sleeper) error {
	quiet, err := sleeper.Quiet()
	if quiet = min(quiet, s.hi); quiet > s.looked {
		s.move(quiet, quiet)
	}
	return err
}
