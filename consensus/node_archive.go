package consensus

import (
	"bytes"
	"context"
	"errors"
	"strings"
	"time"

	"github.com/edri-io/edri/consensus/internal/archiver"
	"github.com/edri-io/edri/consensus/internal/keeper"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/encryption"
)

// ArchiveStatus is the leader's report on the archive.
type ArchiveStatus struct {
	ArchiveProgress
	keeper.Report
	Keep     time.Duration // how far back a restore can go
	Problems []string      // the archive's alarms, failed operations, and faults found in its files
	KeyID    string        // id of the key that encrypts new objects; empty if there is none
}

// ArchiveStatus returns the status of the archive. Unless the caller asks for a brief report, it lists the archive's
// objects. If that listing fails, the error appears in Problems.
func (n *Node) ArchiveStatus(ctx context.Context, brief bool) (ArchiveStatus, error) {
	v := n.View()
	settings, err := v.Archive()
	v.Close()
	s := ArchiveStatus{ArchiveProgress: n.ArchiveProgress(), Keep: settings.Keep}
	if err != nil || n.uploads == nil {
		return s, err
	}
	if id := n.uploads.KeyID(); !id.IsZero() {
		s.KeyID = id.String()
	}
	alarms, _ := n.archiving.env.Alarms.List()
	for _, alarm := range alarms {
		if strings.HasPrefix(alarm, "the archive ") {
			s.Problems = append(s.Problems, alarm)
		}
	}
	if s.Problem != "" {
		s.Problems = append(s.Problems, s.Problem)
	}
	s.Report, err = n.uploads.Report(ctx, brief)
	if err != nil {
		s.Problems = append(s.Problems, err.Error())
	}
	s.Problems = append(s.Problems, s.Faults...)
	return s, nil
}

// SetArchiveKeep sets how far back a restore from the archive can go. A shorter period takes effect after a day, so
// that it can be undone. The call is safe to repeat.
func (n *Node) SetArchiveKeep(ctx context.Context, keep time.Duration) error {
	if err := n.checkArchiveKeep(ctx, keep); err != nil {
		return err
	}
	v := n.View()
	state, err := archiver.KeeperState(v)
	v.Close()
	if err != nil {
		return err
	}
	undo, err := state.UndoFor(keep, n.archiving.env.Clocks.Now())
	if err == nil && !bytes.Equal(undo, state.Undo) {
		err = n.commitArchiveUndo(ctx, undo)
	}
	if err != nil {
		return err
	}
	return n.commitArchiveKeep(ctx, keep)
}

// SetArchiveKeepNow is like SetArchiveKeep, but a shorter period takes effect at once.
func (n *Node) SetArchiveKeepNow(ctx context.Context, keep time.Duration) error {
	if err := n.checkArchiveKeep(ctx, keep); err != nil {
		return err
	}
	// The undo record keeps the previous, longer period in force for a day. Set the new period before clearing that
	// record, because the current period may be too short by mistake.
	if err := n.commitArchiveKeep(ctx, keep); err != nil {
		return err
	}
	return n.commitArchiveUndo(ctx, nil)
}

func (n *Node) checkArchiveKeep(ctx context.Context, keep time.Duration) error {
	if keep < time.Second || uint64(keep) > core.MostOf(core.SettingArchiveKeep) {
		return event.Errorf(event.CodeInvalid, "keep %v: must be between a second and 100 years", keep)
	}
	return n.reads.Await(ctx, true, 0)
}

func (n *Node) commitArchiveUndo(ctx context.Context, undo []byte) error {
	return n.writes.execute(ctx, func(waiter uint64) []byte { return core.ArchiveNoteCommit(archiver.UndoNote, undo, waiter) })
}

func (n *Node) commitArchiveKeep(ctx context.Context, keep time.Duration) error {
	return n.writes.execute(ctx, func(waiter uint64) []byte { return core.SettingCommit(core.SettingArchiveKeep, uint64(keep), waiter) })
}

// ResumeArchive makes this cluster the archive's only writer. This cluster takes over from the cluster that it was
// restored from, and from any other restored clusters. A restored cluster adopts the last writer's retention period, if
// that is longer. Call ResumeArchive on the leader. It is safe to repeat.
func (n *Node) ResumeArchive(ctx context.Context) error {
	if n.uploads == nil {
		return event.Errorf(event.CodeNotFound, "the leader has no archive; give all nodes the setting 'archive'")
	}
	if err := n.reads.Await(ctx, true, 0); err != nil {
		return err
	}
	err := n.uploads.Resume(ctx, func(earlier []event.Epoch) error {
		keep, err := n.uploads.InheritedKeep(ctx, earlier)
		if err == nil && keep > 0 {
			err = n.commitArchiveKeep(ctx, keep)
		}
		if err != nil {
			return err
		}
		return n.writes.execute(ctx, func(waiter uint64) []byte { return core.OwnArchiveCommit(earlier, waiter) })
	})
	if _, ok := errors.AsType[*keeper.RivalError](err); ok || errors.Is(err, encryption.ErrKey) {
		return event.Errorf(event.CodeCheckFailed, "take the archive over: %v", err)
	}
	if _, typed := errors.AsType[*event.Error](err); err != nil && !typed {
		return event.Errorf(event.CodeUnavailable, "take the archive over: %v", err)
	}
	return err
}
