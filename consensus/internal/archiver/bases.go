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
	// entriesPerBase limits how many entries a restore must replay. A new base backup is due when the entries after the
	// last base are this many times as large as that base.
	entriesPerBase = 4
)

var errErasure = errors.New("an erasure has begun")

// uploadBaseIfDue uploads a base backup once a day, unless nothing was written. It also uploads a base after a gap, an
// erasure, a change of the encryption key, or many entries.
func (t *Term) uploadBaseIfDue(ctx context.Context) error {
	erasure, err := t.lastErasure()
	if err != nil || t.State().Erased() < erasure { // the node's files still have erased events
		return err
	}
	last, outgrown := t.chain.newestBase(t.SegmentBytes)
	old := t.State().Meta().Stamp-last.Stamp >= int64(baseInterval)
	wanted := t.baseWanted.Swap(false) // a request that arrives during the upload needs another base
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
	// Upload the segments first, because the base must include each segment that is not archived.
	t.try(ctx, &t.segments, t.uploadSegments)

	// Cancel the upload if an erasure begins. The erasure cannot finish while the staged files exist, and it must not
	// wait for a slow archive.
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
	// Upload the pending entries first. An object that holds erased events must end before the base's index. Otherwise
	// it would be kept for as long as the base.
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
	if err := t.awaitEntries(ctx, staged.Index); err != nil { // invariant 2 in doc.go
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
		// The alarm about late writes ends now, so the keeper must find and report the gap.
		t.archiver.kept.Doubt()
	}
	t.publish()
	t.Logger.Info("uploaded a base to the archive", "index", file.Index, "position", file.Position, "bytes", file.Size)
	return nil
}

// stageBase stages an incremental backup. Its manifest refers to each archived segment as if that segment were an
// earlier backup.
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
