package archiver

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/edri-io/edri/internal/format/archive"
)

var errGap = errors.New("the archive has a gap, which only a leader can repair")

// aloneLoop uploads the applied Raft entries to the archive while this node knows no leader. If the other nodes never
// come back, no leader will upload these entries.
func (a *Archiver) aloneLoop(ctx context.Context) {
	var wasAlone, warned bool
	for pause(ctx, max(a.cfg.Lag/2, filesInterval)) {
		alone := !a.cfg.HasLeader()
		var err error
		if alone && wasAlone { // no leader at two checks in a row, which is longer than a normal election
			err = a.UploadAlone(ctx)
		}
		if err != nil && !warned && ctx.Err() == nil {
			a.cfg.Logger.Warn("there is no leader, and this node could not upload its last writes to the archive", "error", err)
		}
		wasAlone, warned = alone, err != nil
	}
}

// UploadAlone uploads the applied entries that the archive lacks. It commits nothing, so it needs no majority.
func (a *Archiver) UploadAlone(ctx context.Context) error {
	meta, known := a.cfg.State().Meta(), a.Progress()
	if known.Base == "" {
		known.Index = 0 // a restore cannot use Raft entries without a base backup
	}
	if !a.mayWrite() || known.Stopped {
		return nil
	}
	if known.Gap {
		return errGap
	}
	if max(known.Index, a.uploadedAlone.Load()) >= meta.Index {
		return nil
	}
	t, ctx := newTerm(ctx, a, meta.Term)
	defer t.end()
	newest, err := t.listChainAfter(ctx, known.Index)
	if err != nil {
		return err
	}
	if newest.Index < meta.Index {
		if err := t.checkOwnership(ctx, newest); err != nil {
			return err
		}
		if err := cmp.Or(t.checkKey(known.Key), t.checkKey(newest.Key), t.checkKeys(ctx)); err != nil {
			return err
		}
		var w archive.EntriesWriter
		for t.chain.last().Index < meta.Index {
			file, err := t.putEntries(ctx, &w, t.chain.last(), meta.Index, endOf(meta))
			if err != nil {
				return err
			}
			t.chain.add(file)
		}
		a.cfg.Logger.Info("uploaded the last writes to the archive", "index", meta.Index, "position", meta.Mark.Last)
	}
	if t.chain.last().Index < meta.Index {
		return errGap
	}
	a.uploadedAlone.Store(t.chain.last().Index)
	return nil
}

// Uploaded returns the Raft index up to which the archive needs no entries from this node. Unlike Released, it includes
// the entries that UploadAlone has uploaded or found in the archive.
func (a *Archiver) Uploaded() uint64 { return max(a.Released(), a.uploadedAlone.Load()) }

// listChainAfter finds how far the archive's Raft entries reach without a gap, as listChain does. The listing skips the
// objects up to the given index, which a leader has reported as archived. Pass 0 if no such index is known.
func (t *Term) listChainAfter(ctx context.Context, uploaded uint64) (archive.Name, error) {
	if uploaded > 0 {
		t.chain.restart(uploaded)
		newest, err := t.extendChain(ctx, archive.Name{})
		if err != nil || newest.Index <= t.chain.last().Index {
			return newest, err
		}
		// Raft entries are missing. List everything, because a later base backup may have made them unnecessary.
	}
	newest, err := t.listChain(ctx)
	if err == nil && newest.Index == 0 {
		err = errors.New("the archive has no base")
	}
	return newest, err
}

// checkOwnership returns an error if another cluster has taken over the archive or has written its newest file.
func (t *Term) checkOwnership(ctx context.Context, newest archive.Name) error {
	foreign, err := t.isForeign(ctx, newest)
	if err != nil {
		return err
	}
	if foreign {
		return fmt.Errorf("this cluster did not write %s", newest)
	}
	return t.archiver.kept.CheckOwner(ctx)
}
