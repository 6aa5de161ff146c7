package archiver

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/consensus/internal/keeper"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/encryption"
	"github.com/edri-io/edri/internal/base/objects"
	"github.com/edri-io/edri/internal/format/archive"
	"github.com/edri-io/edri/internal/format/feature"
)

const (
	// pollInterval is how often the archiver checks whether the node leads, and whether it has applied new entries.
	pollInterval = 100 * time.Millisecond
	// patience is how long a fault must last before it raises an alarm.
	patience = time.Minute

	lateAlarm     = "archive: lag"
	restoredAlarm = "archive: restored"
)

// Config configures an Archiver. All fields but Keys are required.
type Config struct {
	Node
	Store objects.Store
	Keys  *encryption.Keys // nil: new objects are not encrypted
	Lag   time.Duration    // how long entries are collected before they are uploaded
	// SegmentBytes is the size of a full segment (one file of the journal). A base backup includes the segment that is
	// still being written, so the backup may be this large.
	SegmentBytes int64
	CheckBudget  int64 // bytes per day for verifying old objects; see keeper.Archive.Budget
	Logger       *slog.Logger
}

// Archiver uploads one node's data to the archive.
type Archiver struct {
	cfg    Config
	stored objects.Store // cfg.Store without decryption
	kept   *keeper.Archive
	term   atomic.Pointer[Term] // the running uploads; nil unless the node leads and may write

	uploadedBytes, failures, gaps atomic.Uint64
	uploadedAlone                 atomic.Uint64 // the index that UploadAlone has reached
	ledIn                         atomic.Uint64 // last Raft term in which this node led the uploads; 0 if none

	mu       sync.Mutex
	progress Progress
	idle     Phase     // why the cluster may not write to the archive; empty if it may
	began    time.Time // since when the cluster has been allowed to write
}

// New returns an Archiver that does nothing before Run.
func New(cfg Config) *Archiver {
	stored := cfg.Store
	cfg.Store = archive.Encrypted(stored, cfg.Keys)
	kept := &keeper.Archive{Store: cfg.Store, Keys: cfg.Keys, State: cfg.keeperState, Now: cfg.Now, Budget: cfg.CheckBudget}
	return &Archiver{cfg: cfg, stored: stored, kept: kept, began: time.Now()}
}

// KeyID returns the id of the key with which this node encrypts its uploads. It returns zero if they are not encrypted.
func (a *Archiver) KeyID() encryption.KeyID { return a.cfg.Keys.Current() }

// Run uploads to the archive whenever this node is responsible for that. It returns when ctx ends.
func (a *Archiver) Run(ctx context.Context) {
	var running sync.WaitGroup
	defer running.Wait()
	running.Go(func() { a.probeLoop(ctx) })
	running.Go(func() { a.aloneLoop(ctx) })
	for {
		number := a.cfg.LeadsIn()
		if !a.mayWrite() {
			number = 0
		}
		switch t := a.term.Load(); {
		case t == nil && number != 0:
			t, termCtx := newTerm(ctx, a, number)
			a.term.Store(t)
			a.ledIn.Store(number)
			running.Go(func() {
				t.run(termCtx)
				a.term.Store(nil)
			})
		case t != nil && t.Number != number:
			t.end()
		}
		a.cfg.Alarm(lateAlarm, a.lateness())
		if !pause(ctx, pollInterval) {
			return
		}
	}
}

// LedIn returns the last Raft term in which this node ran the uploads as the leader. It returns 0 if the node has not
// done so since it started.
func (a *Archiver) LedIn() uint64 { return a.ledIn.Load() }

// Drain uploads the applied entries at once, if the node leads. It gives up if the archive fails or ctx ends.
func (a *Archiver) Drain(ctx context.Context) {
	if t := a.term.Load(); t != nil {
		_ = t.awaitEntries(ctx, t.State().Meta().Index) // the next leader uploads the rest
	}
}

// mayWrite reports whether the replicated state allows this cluster to write to the archive. It also raises or clears
// the alarm which says that a restored cluster does not write to the archive.
func (a *Archiver) mayWrite() bool {
	v := a.cfg.View()
	defer v.Close()
	settings, err := v.Archive()
	if err != nil {
		return true // the uploader (Term) gets the same error before it writes, and reports it
	}
	var idle Phase
	var alarm string
	switch {
	case v.Feature < feature.Floor:
		idle = Waiting
	case !settings.Owner.IsZero() && settings.Owner != v.Epoch:
		idle = Restored
		alarm = "the archive gets no new writes, since this cluster was restored; unless it is a copy for a test, run 'edri archive resume'"
	}
	a.cfg.Alarm(restoredAlarm, alarm)
	a.mu.Lock()
	defer a.mu.Unlock()
	a.idle = idle
	if idle != "" {
		a.began = time.Now()
	}
	return idle == ""
}

// lateness returns the text of the leader's alarm that the archive lags too far behind. It returns "" if no alarm is
// needed.
func (a *Archiver) lateness() string {
	s := a.Status()
	a.mu.Lock()
	late := min(s.Lag, time.Since(a.began)) - a.cfg.Lag // a cluster that was down has time to catch up
	a.mu.Unlock()
	if a.term.Load() == nil || s.Phase == Stopped || late < patience {
		return ""
	}
	why := s.Problem
	if why == "" {
		why = "the uploads have not finished"
	}
	if s.Until == 0 {
		return "the archive is not known to have a base, which a restore needs: " + why
	}
	return fmt.Sprintf("the archive lacks the writes of the last %s: %s", event.FormatDuration(s.Lag.Round(time.Second)), why)
}

// pause sleeps, and reports false if ctx ends first.
func pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return ctx.Err() == nil
	case <-ctx.Done():
		return false
	}
}
