package archiver

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/edri-io/edri/consensus/backup"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/archive"
)

const (
	baseInterval = 24 * time.Hour
	// entriesPerBase bounds a replay: a base is due when the entries after the last have this many times its size.
	entriesPerBase = 4
)

var errErasure = errors.New("an erasure has begun")

// uploadBaseIfDue takes a base daily unless nothing was written, and after a gap, an erasure, a change of
// the key or many entries.
func (t *Term) uploadBaseIfDue(ctx context.Context) error {
	erasure, err := t.lastErasure()
	if err != nil || t.State().Erased() < erasure { // the node's files still have erased events
		return err
	}
	last, outgrown := t.chain.newestBase(t.SegmentBytes)
	old := t.State().Meta().Stamp-last.Stamp >= int64(baseInterval)
	wanted := t.baseWanted.Swap(false) // a wish that comes during the upload needs another base
	if !outgrown && !old && last.Erasure >= erasure && last.Key == t.Keys.Current() && !wanted {
		return nil
	}
	err = t.takeBase(ctx, erasure)
	if err != nil && wanted {
		t.WantBase()
	}
	return err
}

// takeBase uploads a base and the segments that it needs. It gives up without an error if another
// erasure begins, since a base follows that erasure.
func (t *Term) takeBase(ctx context.Context, erasure event.Position) error {
	if err := t.dropLostRows(ctx); err != nil {
		return err
	}
	t.try(ctx, &t.segments, t.uploadSegments) // each segment without a row makes the base larger

	// An erasure waits for the staged files, and must not wait for a slow archive.
	ctx, cancel := context.WithCancelCause(ctx)
	var watching sync.WaitGroup
	defer watching.Wait()
	defer cancel(nil)
	watching.Go(func() {
		for pause(ctx, filesInterval) {
			if err := t.checkErasure(erasure); err != nil {
				cancel(err)
			}
		}
	})
	err := t.uploadBase(ctx, erasure)
	if errors.Is(errors.Join(err, context.Cause(ctx)), errErasure) {
		return nil
	}
	return err
}

func (t *Term) uploadBase(ctx context.Context, erasure event.Position) error {
	// An object with erased events must end before the base, or it would be kept with the base.
	if err := t.awaitEntries(ctx, t.State().Meta().Index); err != nil {
		return err
	}
	staged, err := t.stageBase(ctx)
	if err != nil {
		return err
	}
	defer staged.Remove()
	if err := t.checkErasure(erasure); err != nil {
		return err
	}
	if err := t.awaitEntries(ctx, staged.Index); err != nil { // invariant 2
		return err
	}
	spool, err := t.Spool()
	if err != nil {
		return err
	}
	defer spool.Close()
	name := archive.NewName(archive.Base, t.Epoch, staged.Index, t.nameTerm())
	name.Position, name.Stamp, name.Erasure = staged.Position, staged.Stamp, erasure
	name.Key = t.Keys.Current()
	w := archive.NewWriter(ctx, t.Store, name, spool)
	if err := staged.Write(w); err != nil {
		t.discard(ctx, name)
		return err
	}
	file, err := w.Finish()
	if err != nil {
		t.discard(ctx, name)
		return err
	}
	t.archiver.uploadedBytes.Add(uint64(file.Size))
	afterGap := t.chain.setBase(file)
	if afterGap {
		t.archiver.kept.Doubt() // the alarm about late writes ends now, but the gap stays
	}
	t.publish()
	t.Logger.Info("uploaded a base to the archive", "index", file.Index, "position", file.Position, "bytes", file.Size)
	return nil
}

// stageBase stages a backup that names each archived segment as an earlier backup.
func (t *Term) stageBase(ctx context.Context) (Staged, error) {
	rows, err := t.validRows()
	if err != nil {
		return Staged{}, err
	}
	have := make(map[[32]byte]backup.Ancestor, len(rows))
	for digest, row := range rows {
		if name, ok := archive.ParseName(row.Object); ok {
			have[digest] = backup.Ancestor{ID: name.ID.String(), Name: row.Object}
		}
	}
	return t.Stage(ctx, have)
}

func (t *Term) lastErasure() (event.Position, error) {
	v := t.View()
	defer v.Close()
	erasure, err := v.Erasure()
	return erasure.Position, err
}

// checkErasure returns errErasure if there is a later erasure than the known one.
func (t *Term) checkErasure(known event.Position) error {
	last, err := t.lastErasure()
	if err == nil && last != known {
		return errErasure
	}
	return err
}
