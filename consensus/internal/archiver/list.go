package archiver

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/objects"
	"github.com/edri-io/edri/internal/format/archive"
)

// listPages lists the objects of one kind in order, starting at the given Raft index. It passes each page of the
// listing to the callback. It skips objects in cold storage.
func (t *Term) listPages(ctx context.Context, epoch event.Epoch, kind archive.Kind, from uint64, use func([]objects.Object)) error {
	folder := fmt.Sprintf("%s/%s", epoch, kind)
	pager := objects.Pager{Store: t.Store, Folder: folder, After: fmt.Sprintf("%s/%020d", folder, from)}
	for {
		page, err := pager.Next(ctx)
		if len(page) == 0 {
			return err
		}
		use(slices.DeleteFunc(page, func(o objects.Object) bool { return o.Frozen }))
	}
}

// listKind lists one kind of the archive's objects: either the journal segments or the base backups.
func (t *Term) listKind(ctx context.Context, epoch event.Epoch, kind archive.Kind) (*archive.Catalog, error) {
	var list []objects.Object
	err := t.listPages(ctx, epoch, kind, 0, func(page []objects.Object) { list = append(list, page...) })
	return archive.CatalogOf(epoch, list), err
}

// findChain lists the archive to learn where the uploads must continue, and stores that in t.chain. It stops the
// uploads if a cluster with a different history wrote the newest file.
func (t *Term) findChain(ctx context.Context) error {
	newest, err := t.listChain(ctx)
	if err != nil {
		return err
	}
	if err := t.checkKey(newest.Key); err != nil {
		return err
	}
	foreign, err := t.isForeign(ctx, newest)
	if foreign {
		return t.stopForRival(t.keeper.Disown(ctx, newest))
	}
	return err
}

// listChain finds the archive's newest base backup, and how far the Raft entries after it reach. It stores both in
// t.chain, and returns the name of the newest file.
//
// If there is no base backup, t.chain starts at the last applied index, and the returned name is the zero value.
func (t *Term) listChain(ctx context.Context) (archive.Name, error) {
	catalog, err := t.listKind(ctx, t.Epoch, archive.Base)
	if err != nil {
		return archive.Name{}, err
	}
	if len(catalog.Bases) == 0 {
		t.chain.begin(archive.File{})
		t.chain.restart(t.State().Meta().Index)
		return archive.Name{}, nil
	}
	base := catalog.Bases[len(catalog.Bases)-1]
	t.chain.begin(base)
	return t.extendChain(ctx, base.Name)
}

// extendChain lists the archived Raft entries that t.chain does not know yet, and adds them. It returns the name of the
// last listed file. If it finds no file, it returns the name that the caller passed.
func (t *Term) extendChain(ctx context.Context, newest archive.Name) (archive.Name, error) {
	err := t.listPages(ctx, t.Epoch, archive.Entries, t.chain.last().Index+1, func(page []objects.Object) {
		for _, f := range archive.CatalogOf(t.Epoch, page).Entries {
			t.chain.add(f)
			newest = f.Name
		}
	})
	return newest, err
}

// isForeign reports whether an archived file comes from a different history of this cluster. That happens if the disks
// were reset to an earlier state. Further uploads would then mix two histories.
//
// A file is foreign if this cluster has no Raft entry at the file's index, or if that entry is newer than the file.
func (t *Term) isForeign(ctx context.Context, name archive.Name) (bool, error) {
	switch applied := t.State().Meta().Index; {
	case name.Index == 0:
		return false, nil
	case name.Index > max(applied, t.Committed()):
		return true, nil
	case name.Index > applied:
		return false, fmt.Errorf("this node has not applied the entries of %s yet", name)
	}
	entries, err := t.Entries(ctx, name.Index, name.Index)
	switch {
	case errors.Is(err, ErrEntryGone):
		return false, nil // A node deletes a Raft entry only after its upload, or when it accepts a gap in the archive.
	case err != nil:
		return false, err
	}
	return entries[0].Term > name.Term || stampOf(entries[0]) > name.Stamp, nil
}

// discard deletes the pieces of a failed upload. Each attempt uses a new name, so failed attempts would otherwise fill
// the archive and leave no room for entries. If a deletion fails, the remaining pieces stay until they expire.
func (t *Term) discard(ctx context.Context, name archive.Name) {
	var pieces []objects.Object
	err := t.listPages(ctx, name.Epoch, name.Kind, name.Index, func(page []objects.Object) {
		for _, object := range page {
			if strings.HasPrefix(object.Name, name.String()) {
				pieces = append(pieces, object)
			}
		}
	})
	if err != nil || len(archive.CatalogOf(name.Epoch, pieces).Bases) > 0 {
		return // keep a complete base backup, even if the upload's last response was lost
	}
	for _, piece := range slices.Backward(pieces) {
		if t.Store.Delete(ctx, piece.Name) != nil {
			return
		}
	}
}
