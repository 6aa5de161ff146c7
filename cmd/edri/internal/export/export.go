package export

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/objects"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/base/warnings"
)

const (
	// DefaultEvery is the default of Config.Every.
	DefaultEvery     = 15 * time.Minute
	defaultFileBytes = 128 << 20
	// pollInterval is the pause between two reads of a follower, checkInterval between two lists of claims.
	pollInterval  = 250 * time.Millisecond
	checkInterval = 5 * time.Second
	// lastFileTimeout is the time that an interrupted follower has for its open file.
	lastFileTimeout = 20 * time.Second
)

// These errors need a person's decision.
var (
	ErrTakenOver = errors.New("another export has taken over this destination; run only one export for each destination")
	ErrMismatch  = errors.New("the destination has another export")
	ErrRestored  = errors.New("a restore has lost exported events")
	ErrGap       = errors.New("the export would have a gap")
)

// Config defines an export.
type Config struct {
	// Query selects the events. It has no Limit, Cursor or Reverse, and with Follow no To or Until.
	Query client.Query
	// Filter is the selection in the user's words. All runs into one destination must have the same.
	Filter string
	// Follow goes on with new events until the context ends, and holds retention back.
	Follow bool
	// Every is the time after which a follower ends a file; default 15 minutes.
	Every time.Duration
	// FileBytes is the size at which a file ends; default 128 MiB.
	FileBytes int64
	// AllowGaps makes a warning of ErrGap.
	AllowGaps bool
	// Wrote is called for each new file, and Warn for each warning. Both are required.
	Wrote func(File) error
	Warn  func(string)
	// Silence lists the codes of the warnings that Warn does not get, separated by commas.
	Silence string
	// FailOnWarning ends the export with warnings.ErrWarned at a warning with a code. No file is written after that warning,
	// so the next run meets the same events again.
	FailOnWarning bool
}

// File is a Parquet file of the destination.
type File struct {
	Name   string         `json:"name"`
	First  event.Position `json:"first,string"`
	Last   event.Position `json:"last,string"`
	Events int            `json:"events"`
}

// run is one process's work on an export.
type run struct {
	Config
	client      *client.Client
	store       objects.Store
	checkpoints checkpoints

	state  checkpoint
	epoch  event.Epoch
	search search
	looked event.Position // the selected events after state.Through and up to here are in the spool
	spool  *spool         // nil without such events
	news   bool           // the spool has an event that the export itself has not caused

	identity client.Identity // the result of the last check of permissions
	reporter warnings.Reporter
	failure  error // warnings.ErrWarned, after a warning under FailOnWarning

	flushed, checked time.Time
}

// Run exports the events that the destination lacks. It returns the position up to which the destination
// is complete.
func Run(ctx context.Context, c *client.Client, store objects.Store, cfg Config) (event.Position, error) {
	cfg.Every = cmp.Or(cfg.Every, DefaultEvery)
	cfg.FileBytes = cmp.Or(cfg.FileBytes, defaultFileBytes)
	r := &run{Config: cfg, client: c, store: store, checkpoints: checkpoints{store: store}}
	r.reporter = warnings.Reporter{Logger: warnings.Lines(r.warn), Silence: cfg.Silence}
	if err := r.claim(ctx); err != nil {
		return 0, err
	}
	err := r.export(ctx)
	for r.Follow && isTransient(err) && ctx.Err() == nil {
		r.Warn(fmt.Sprintf("%v; trying again", err))
		_ = timing.Sleep(ctx, min(r.Every, checkInterval)) // the next call reports an ended context
		err = r.export(ctx)
	}
	if err != nil && !isTransient(err) && errors.Is(r.checkpoints.check(ctx), ErrTakenOver) {
		err = ErrTakenOver // the other run's work has caused the error
	}
	if err == nil && r.Filter != "" && r.state.Files == 0 {
		r.reporter.Warn(warnings.ExportMatchesNothing, fmt.Sprintf("no event has matched the filter %s; if the filter is wrong, correct it and export to an empty destination", r.Filter))
	}
	return r.state.Through, cmp.Or(err, r.failure)
}

func (r *run) warn(warning string) {
	r.Warn(warning)
	if r.FailOnWarning {
		r.failure = warnings.ErrWarned
	}
}

func isTransient(err error) bool {
	code := event.CodeOf(err)
	return errors.Is(err, objects.ErrUnavailable) || code == event.CodeEpochChanged || code == event.CodeOutcomeUnknown
}

// export goes on from the destination's checkpoint.
func (r *run) export(ctx context.Context) error {
	defer r.dropSpool()
	defer r.warnOfWhere()
	if err := r.resume(ctx); err != nil {
		return err
	}
	if !r.Follow {
		if err := r.read(ctx, r.Query.To, r.Query.Until, r.add); err != nil {
			return err
		}
		return r.flush(ctx)
	}
	err := r.follow(ctx)
	interrupted := errors.Is(err, ctx.Err()) || errors.Is(err, context.Cause(ctx))
	if interrupted && r.news && r.state.Pending.Name == "" {
		last, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastFileTimeout)
		defer cancel()
		if err := r.flush(last); err != nil {
			r.Warn(fmt.Sprintf("%v; the next run writes the last file", err))
		}
	}
	return err
}

// follow reads again and again. Unlike a tail, that needs no second goroutine for the timers.
func (r *run) follow(ctx context.Context) error {
	for {
		if err := r.read(ctx, 0, time.Time{}, r.add); err != nil {
			return err
		}
		if r.failure != nil {
			return r.failure
		}
		if err := r.checkRights(ctx); err != nil {
			return err
		}
		if err := r.tick(ctx); err != nil {
			return err
		}
		if r.spool != nil {
			r.spool.hasWaited = true
		}
		_ = timing.Sleep(ctx, min(r.Every, pollInterval)) // the next call reports an ended context
	}
}

// add puts an event into the spool. It first ends a file that is full, or belongs to another day.
func (r *run) add(ctx context.Context, e *event.Recorded) error {
	var err error
	switch s := r.spool; {
	case s == nil:
	case s.size >= r.FileBytes, !s.day.Equal(dayOf(e.Stamp)):
		err = r.flush(ctx)
	case len(s.batch) == 0: // spares a look at the clock for each event
		err = r.tick(ctx)
	}
	if err != nil {
		return err
	}
	r.news = r.news || !r.isAuditOfHold(e)
	return r.addToSpool(ctx, e)
}

func (r *run) addToSpool(_ context.Context, e *event.Recorded) (err error) {
	if r.spool == nil {
		r.spool, err = newSpool()
		if err != nil {
			return err
		}
	}
	return r.spool.add(e)
}

func (r *run) dropSpool() {
	if r.spool != nil {
		_ = r.spool.local.Close() // its content is uploaded, or not wanted
	}
	r.spool = nil
	r.news = false
}

// tick does the work that depends on the time.
func (r *run) tick(ctx context.Context) error {
	now := time.Now()
	if r.Follow && r.isDue(now) {
		return r.flush(ctx)
	}
	if now.Sub(r.checked) < min(r.Every, checkInterval) {
		return nil
	}
	return r.check(ctx)
}

// isDue reports whether a follower should flush. Each flush moves the hold, which may append an audit
// event. That event alone waits for midnight, or an idle cluster would get a file after each Every.
func (r *run) isDue(now time.Time) bool {
	if !dayOf(now).Equal(dayOf(r.flushed)) {
		return r.looked > r.state.Through
	}
	return now.Sub(r.flushed) >= r.Every && (r.news || r.looked > r.state.Through+1)
}

func (r *run) check(ctx context.Context) error {
	r.checked = time.Now()
	if err := r.checkpoints.check(ctx); err != nil {
		return err
	}
	return r.checkRights(ctx)
}

// flush makes the destination complete up to r.looked.
func (r *run) flush(ctx context.Context) error {
	if err := r.check(ctx); err != nil {
		return err
	}
	if err := r.dropPurged(ctx); err != nil {
		return err
	}
	r.warnOfWhere()
	if r.failure != nil {
		return r.failure
	}
	if s := r.spool; s != nil {
		r.state.Pending = s.File
		r.state.Pending.Name = fmt.Sprintf("day=%s/%s-%012d-%012d.parquet", s.day.Format(time.DateOnly), r.epoch, s.First, s.Last)
		if err := r.checkpoints.save(ctx, r.state); err != nil {
			return err
		}
		if err := r.upload(ctx); err != nil {
			return err
		}
	}
	return r.advance(ctx)
}

// upload stores the spool as the pending file.
func (r *run) upload(ctx context.Context) error {
	defer r.dropSpool()
	size, err := r.spool.finish()
	if err != nil {
		return err
	}
	r.spool.Name = r.state.Pending.Name
	if err := r.store.Put(ctx, r.spool.Name, r.spool.local, size); err != nil {
		return err
	}
	r.state.Files++
	return r.Wrote(r.spool.File)
}

// advance records that the pending file is done, and lets retention have the events up to r.looked.
func (r *run) advance(ctx context.Context) error {
	r.state.Through = r.looked
	r.state.Last = max(r.state.Last, r.state.Pending.Last)
	r.state.Pending = File{}
	if err := r.checkpoints.save(ctx, r.state); err != nil {
		return err
	}
	r.flushed = time.Now()
	return r.moveHold(ctx)
}
