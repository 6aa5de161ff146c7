package reading

import (
	"context"
	"time"

	"github.com/edri-io/edri/core/wake"
	"github.com/edri-io/edri/server/api/internal/backend"
)

// Follow returns when a tail that has read everything may have more to read. Meanwhile the scan moves past
// other events, and from time to time follow calls progress.
func Follow(ctx context.Context, s *backend.Service, scan *Scan, progress func() error) error {
	woken := make(chan struct{}, 1)
	sleeper := &wake.Sleeper{Wake: func() { woken <- struct{}{} }}
	timer := time.NewTimer(scan.Patience(s.Progress))
	defer timer.Stop()
	var cutOff backend.CutOff
	for Sleep(s, scan, sleeper) {
		roused := false
		select {
		case <-woken:
		case <-timer.C:
			roused = rouse(s, sleeper, woken)
		case <-ctx.Done():
			rouse(s, sleeper, woken)
			return s.WhyEnded(ctx.Err())
		}
		if err := scan.SkipQuiet(sleeper); err != nil || !roused {
			return err
		}
		if err := cutOff.Check(s.RecentlyReady()); err != nil {
			return err
		}
		if err := progress(); err != nil {
			return err
		}
		timer.Reset(scan.Patience(s.Progress))
	}
	return nil
}

// Sleep lets a tail sleep that has read everything. False: it must read again.
func Sleep(s *backend.Service, scan *Scan, sleeper *wake.Sleeper) bool {
	sleeper.Filter, sleeper.Until = scan.Wakes, scan.Query.To
	if scan.tells && scan.Looked <= scan.told {
		sleeper.Filter = wake.Filter{} // the reader wants to hear of the next event, be it another's
	}
	return s.Sleepers.Sleep(sleeper, scan.Looked)
}

// rouse ends a sleep, and reports whether it came before the watcher.
func rouse(s *backend.Service, sleeper *wake.Sleeper, woken <-chan struct{}) bool {
	if s.Sleepers.Rouse(sleeper) {
		return true
	}
	<-woken
	return false
}

// SkipQuiet moves a tail past the events through which it has slept. It fails if the reader has lost a permission.
func (s *Scan) SkipQuiet(sleeper *wake.Sleeper) error {
	quiet, err := sleeper.Quiet()
	if quiet = min(quiet, s.hi); quiet > s.Looked {
		s.move(quiet, quiet)
	}
	if err == nil {
		_, err = s.checkRights()
	}
	return err
}
