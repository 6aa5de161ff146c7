package archiver

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/consensus/internal/keeper"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

const (
	filesInterval = time.Second

	filesAlarm   = "archive: files"
	stoppedAlarm = "archive: stopped"
)

// Term does the leader's work for the archive during one Raft term.
type Term struct {
	Config
	Epoch  event.Epoch
	Number uint64 // Raft's term

	archiver *Archiver
	end      context.CancelFunc // ends the Term
	stop     context.CancelFunc // ends its goroutines; the Term and its alarms stay
	alarms   sync.Map           // the keys are the subjects of the alarms that this Term raised

	entries, tending, deleting, segments, bases step

	keeper     *keeper.Keeper
	chain      chain
	baseWanted atomic.Bool
	urgent     atomic.Int32 // number of callers that wait in awaitEntries
}

func newTerm(ctx context.Context, a *Archiver, number uint64) (*Term, context.Context) {
	t := &Term{
		Config: a.cfg, Epoch: a.cfg.State().Epoch(), Number: number, archiver: a,
		entries:  step{name: "upload entries", maxPause: 5 * time.Second},
		tending:  step{name: "check and delete objects", maxPause: time.Minute},
		deleting: step{name: "delete old objects", maxPause: 10 * time.Second},
		segments: step{name: "upload a segment", maxPause: 10 * time.Minute},
		bases:    step{name: "upload a base", maxPause: 10 * time.Minute},
	}
	ctx, t.end = context.WithCancel(ctx)
	return t, ctx
}

// Commit proposes the commit that the build callback returns, and waits until the node has applied it. It fails if the
// node no longer leads in this term.
func (t *Term) Commit(ctx context.Context, build func(waiter uint64) []byte) error {
	return t.Propose(ctx, t.Number, build)
}

// Raise raises an alarm, which lasts until Clear is called or the Term ends. The alarm's text must begin with "the
// archive".
func (t *Term) Raise(subject, text string) {
	t.alarms.Store(subject, true)
	t.Alarm(subject, text)
}

// Clear ends an alarm.
func (t *Term) Clear(subject string) { t.Alarm(subject, "") }

// WantBase requests a new base backup. Segments that are not archived yet are uploaded first.
func (t *Term) WantBase() { t.baseWanted.Store(true) }

// Stop keeps this leader from writing to the archive or deleting from it for the rest of the Term. It also raises an
// alarm.
func (t *Term) Stop(why string) {
	t.stop()
	t.Raise(stoppedAlarm, "the archive gets no new writes: "+why)
	t.archiver.update(func(p *Progress) { p.Stopped = true })
}

func (t *Term) run(ctx context.Context) {
	working, stop := context.WithCancel(ctx)
	defer stop()
	t.stop = stop
	t.archiver.update(func(p *Progress) { p.Current, p.Stopped = false, false })
	t.work(working)
	t.archiver.update(func(p *Progress) { p.Current = false })
	<-ctx.Done()
	for subject := range t.alarms.Range {
		t.Clear(subject.(string))
	}
}

func (t *Term) work(ctx context.Context) {
	for !t.try(ctx, &t.entries, t.begin) {
		if !pause(ctx, pollInterval) {
			return
		}
	}
	var running sync.WaitGroup
	running.Go(func() { t.warnOfOtherClusters(ctx) })
	running.Go(func() { t.entriesLoop(ctx) })
	running.Go(func() { t.keepLoop(ctx) })
	t.filesLoop(ctx)
	running.Wait()
}

func (t *Term) warnOfOtherClusters(ctx context.Context) {
	if warning := t.archiver.kept.OtherClustersWarning(ctx); warning != "" {
		t.Logger.Warn("this cluster shares its archive", "warning", warning)
	}
}

// begin checks that this leader may write to the archive, and finds where the uploads of earlier leaders ended.
func (t *Term) begin(ctx context.Context) error {
	if err := t.own(ctx); err != nil {
		return err
	}
	if err := t.checkKeys(ctx); err != nil {
		return err
	}
	if err := t.beginKeeping(ctx); err != nil {
		return err
	}
	if err := t.findChain(ctx); err != nil {
		return err
	}
	t.publish()
	return nil
}

// own records in the state that this cluster, identified by its epoch, is the archive's writer. A restored cluster has
// a new epoch, so the record tells it that it is not the writer.
func (t *Term) own(ctx context.Context) error {
	v := t.View()
	settings, err := v.Archive()
	v.Close()
	switch {
	case err != nil || settings.Owner == t.Epoch:
		return err
	case !settings.Owner.IsZero():
		return errors.New("the cluster was restored")
	}
	return t.Commit(ctx, func(waiter uint64) []byte { return core.OwnArchiveCommit(nil, waiter) })
}

// filesLoop uploads journal segments and base backups in turn. It skips these large uploads while the small uploads of
// Raft entries fail.
func (t *Term) filesLoop(ctx context.Context) {
	for {
		if t.entries.problem() == "" {
			t.try(ctx, &t.segments, t.uploadSegments)
			t.try(ctx, &t.bases, t.uploadBaseIfDue)
		}
		t.checkSteps(filesAlarm, &t.segments, &t.bases)
		if !pause(ctx, min(filesInterval, t.Lag)) {
			return
		}
	}
}

// checkSteps raises an alarm if one of the given archive tasks keeps failing, and clears the alarm otherwise. Call it
// from the goroutine that runs these tasks.
func (t *Term) checkSteps(subject string, steps ...*step) {
	for _, s := range steps {
		if s.problem() != "" && time.Since(s.since) >= patience {
			t.Raise(subject, "the archive fails: "+s.problem())
			return
		}
	}
	t.Clear(subject)
}

func (t *Term) problem() string {
	return cmp.Or(t.entries.problem(), t.tending.problem(), t.bases.problem(), t.segments.problem(), t.deleting.problem())
}

// publish updates the upload progress that this node shows in its status and sends to the other nodes.
func (t *Term) publish() {
	t.archiver.update(func(p *Progress) {
		t.chain.describe(p)
		p.Key = t.Keys.Current()
	})
}

// nameTerm returns the Raft term to put in the name of a base backup or of a file of Raft entries. That term must be at
// least as high as the term of every entry in the file, because isForeign relies on this. The leader's own term may be
// too low: a deposed leader may have applied entries of a later term.
func (t *Term) nameTerm() uint64 { return max(t.Number, t.State().Meta().Term) }
