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

// uploadBaseIfDue uploads a base backup once a day, unless nothing was written. It also uploads a base backup after a
// gap in the archived Raft entries, an erasure, a change of the encryption key, or many entries.
func (t *Term) uploadBaseIfDue(ctx context.Context) error {
	erasure, err := t.lastErasure()
	if err != nil || t.State().Erased() < erasure { // the node's files still have erased events
		return err
	}
	last, outgrown := t.chain.newestBase(t.SegmentBytes)
	old := t.State().Meta().Stamp-last.Stamp >= int64(baseInterval)
	// Clear the flag before the upload, so that a call of WantBase during the upload causes another base backup.
	wanted := t.baseWanted.Swap(false)
	if !outgrown && !old && last.Erasure >= erasure && last.Key == t.Keys.Current() && !wanted {
		return nil
	}
	err = t.takeBase(ctx, erasure)
	if err != nil && wanted {
		t.WantBase()
	}
	return err
}

// takeBase uploads a base backup and the journal segments that it needs. If another erasure begins, takeBase gives up
// without an error, because that erasure will cause a new base backup.
func (t *Term) takeBase(ctx context.Context, erasure event.Position) error {
	if err := t.dropLostRows(ctx); err != nil {
		return err
	}
	// Upload the journal segments first. Otherwise the base backup would have to contain a copy of them.
	t.try(ctx, &t.segments, t.uploadSegments)

	// Cancel the upload if an erasure begins. The erasure cannot finish while the backup's temporary copies of the data
	// exist, and it must not wait for a slow archive.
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
	// Upload the pending Raft entries first, because they may hold erased events. The archive object with these entries
	// must end before the base backup's index. Otherwise the archive would keep the erased events for as long as it
	// keeps the backup.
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
	// Archive all earlier Raft entries before the base backup (invariant 2 in doc.go).
	if err := t.awaitEntries(ctx, staged.Index); err != nil {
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
		// The archive lacks some Raft entries. The new base backup clears the alarm that the archive lags behind, so
		// the gap could go unnoticed. Make package keeper list the archive and raise an alarm about the gap.
		t.archiver.kept.Doubt()
	}
	t.publish()
	t.Logger.Info("uploaded a base to the archive", "index", file.Index, "position", file.Position, "bytes", file.Size)
	return nil
}

// stageBase copies the files for an incremental backup to a temporary directory. The backup's manifest refers to each
// archived segment as if that segment were an earlier backup.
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

// checkErasure returns errErasure if a new erasure has begun. The caller passes the position of the last erasure that
// it has seen.
func (t *Term) checkErasure(known event.Position) error {
	last, err := t.lastErasure()
	if err == nil && last != known {
		return errErasure
	}
	return err
}
