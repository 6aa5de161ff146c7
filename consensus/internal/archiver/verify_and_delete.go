package archiver

import (
	"context"
	"errors"
	"time"

	"github.com/edri-io/edri/consensus/internal/keeper"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/archive"
)

// This file connects the archiver to package keeper. That package verifies the archive and deletes old objects while
// the uploads continue.

const (
	lossAlarm  = "archive: loss"
	keepAlarm  = "archive: check"
	keeperNote = "keeper"
	// UndoNote is the name under which the replicated state stores the archive's previous retention period
	// (keeper.State.Undo).
	UndoNote = "undo"
	// The leader regularly checks whether another cluster writes to the archive. The interval is lagsPerGuard *
	// Config.Lag, which is one minute by default.
	lagsPerGuard = 12
)

// Report returns the status of the archive. For a brief report, it does not list the archive's objects.
func (a *Archiver) Report(ctx context.Context, brief bool) (keeper.Report, error) {
	var uploaded archive.Point
	if t := a.term.Load(); t != nil {
		uploaded = t.chain.last()
	}
	return a.kept.Report(ctx, uploaded, brief)
}

// Resume makes this cluster the archive's writer; see keeper.Archive.TakeOver. The leader then restarts its uploads.
func (a *Archiver) Resume(ctx context.Context, own func(earlier []event.Epoch) error) error {
	t := a.term.Load()
	err := a.kept.TakeOver(ctx, own)
	if err == nil && t != nil {
		t.end()
	}
	return a.cfg.explainKey(err)
}

// InheritedKeep returns the retention period that a restored cluster should adopt; see keeper.Archive.InheritedKeep.
func (a *Archiver) InheritedKeep(ctx context.Context, earlier []event.Epoch) (time.Duration, error) {
	return a.kept.InheritedKeep(ctx, earlier)
}

func (n Node) keeperState() (keeper.State, error) {
	v := n.View()
	defer v.Close()
	s, err := KeeperState(v)
	s.Index = max(s.Index, n.Committed())
	return s, err
}

// KeeperState reads the part of the state that concerns the archive. It needs no archive on this node.
func KeeperState(v *core.View) (keeper.State, error) {
	s := keeper.State{Epoch: v.Epoch, Index: v.Index, Term: v.Term, First: v.Mark.First}
	var errs [5]error
	s.Archive, errs[0] = v.Archive()
	s.Erasure, errs[1] = v.Erasure()
	s.Rows, errs[2] = v.ArchivedSegments()
	s.Note, errs[3] = v.ArchiveNote(keeperNote)
	s.Undo, errs[4] = v.ArchiveNote(UndoNote)
	return s, errors.Join(errs[:]...)
}

// beginKeeping creates t.keeper, which verifies the archive and deletes old objects. It stops this leader's uploads if
// another cluster writes to the archive.
func (t *Term) beginKeeping(ctx context.Context) (err error) {
	began := time.Now()
	t.keeper, err = keeper.New(t.archiver.kept, keeper.Leader{
		SaveNote: func(ctx context.Context, note []byte) error {
			return t.Commit(ctx, func(waiter uint64) []byte { return core.ArchiveNoteCommit(keeperNote, note, waiter) })
		},
		DropRow: func(ctx context.Context, first event.Position) error {
			return t.Commit(ctx, func(waiter uint64) []byte {
				return core.ArchiveSegmentCommit(core.ArchivedSegment{First: first}, waiter)
			})
		},
		Uploaded: func() (archive.Point, archive.ID) {
			base, _ := t.chain.newestBase(t.SegmentBytes)
			return t.chain.last(), base.ID
		},
		Refill:        t.refill,
		WantBase:      t.WantBase,
		Alarm:         func(text string) { t.Raise(lossAlarm, text) },
		Elapsed:       func() time.Duration { return time.Since(began) },
		GuardInterval: min(lagsPerGuard*t.Lag, time.Minute),
	})
	if err != nil {
		return err
	}
	return t.stopForRival(t.keeper.Guard(ctx))
}

// keepLoop verifies the archive and deletes old objects, a little at a time. The longer one pass takes, the longer is
// the pause after it, so that the daily check does not slow down clients.
func (t *Term) keepLoop(ctx context.Context) {
	for {
		began := time.Now()
		t.try(ctx, &t.tending, func(ctx context.Context) error { return t.stopForRival(t.keeper.Step(ctx)) })
		t.try(ctx, &t.deleting, func(context.Context) error { return t.keeper.Refusal() })
		t.checkSteps(keepAlarm, &t.tending, &t.deleting)
		if !pause(ctx, min(filesInterval, t.Lag)+min(time.Since(began), patience)) {
			return
		}
	}
}

func (t *Term) stopForRival(err error) error {
	if rival, ok := errors.AsType[*keeper.RivalError](err); ok {
		t.Stop(rival.Error())
	}
	return err
}

// refill repeats the upload of Raft entries that the archive has lost. It returns false if no node has these entries
// any more.
func (t *Term) refill(ctx context.Context, after archive.Point, last uint64) (bool, error) {
	var w archive.EntriesWriter
	for after.Index < last {
		file, err := t.putEntries(ctx, &w, after, last, nil)
		if errors.Is(err, ErrEntryGone) {
			return false, nil
		}
		if err != nil {
			return false, err
		}
		after = file.Point()
	}
	return true, nil
}
