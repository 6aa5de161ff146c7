package keeper

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"time"

	"github.com/edri-io/edri/consensus/backup"
	"github.com/edri-io/edri/internal/base/objects"
	"github.com/edri-io/edri/internal/format/archive"
	"github.com/edri-io/edri/store"
)

const (
	// checkSlice is how long Keeper.Step verifies objects before it saves its progress and returns.
	checkSlice = 5 * time.Second
	// maxDamaged limits the list of corrupt files (note.Damaged). Once the list is full, no more files of Raft entries
	// are added. Corrupt base backups and journal segments are always added.
	maxDamaged = 1000
)

// checkSome continues the periodic verification of the archive for about checkSlice. It reports whether it has reached
// the last object.
func (k *Keeper) checkSome(ctx context.Context) (done bool, err error) {
	began, r := k.leader.Elapsed(), &k.note.Round
	for epochs := k.latest.state.epochs(); r.Epoch < len(epochs); {
		if err := k.fillPage(ctx, epochs[r.Epoch].String()); err != nil {
			return false, err
		}
		if len(k.page) == 0 {
			r.Epoch++
			r.After, k.pager = "", nil
			continue
		}
		if err := k.checkObject(ctx, k.page[0]); err != nil {
			return false, err
		}
		r.After, k.page = k.page[0].Name, k.page[1:]
		if k.since(began) >= checkSlice {
			return false, k.save(ctx)
		}
	}
	return true, nil
}

// fillPage fetches the next page of the listing once all objects of the current page are checked. The listing continues
// across calls of Keeper.Step.
func (k *Keeper) fillPage(ctx context.Context, epoch string) (err error) {
	if k.pager == nil {
		k.pager = &objects.Pager{Store: k.Store, Folder: epoch, After: k.note.Round.After}
	}
	if len(k.page) == 0 {
		k.page, err = k.pager.Next(ctx)
	}
	return err
}

// checkObject verifies an archived file. A file may be stored as several objects, and only its first object triggers
// the check.
//
// The file is read only if it is new, if it was damaged at its last check, or if its turn for a repeated check has
// come.
func (k *Keeper) checkObject(ctx context.Context, object objects.Object) error {
	name, _ := archive.ParseObject(object.Name)
	file, whole := k.latest.files[name.ID]
	if name.Kind == archive.Entries {
		file, whole = archive.File{Name: name, Size: object.Size}, !object.Frozen
	}
	if !whole || file.Objects()[0] != object.Name || k.latest.isNewerThanList(name) {
		return nil
	}
	n, in := &k.note, folder(name.Epoch, name.Kind)
	isNew := object.Name > n.Read[in]
	hasTurn := !isNew && n.Reread.wants(&k.latest.state, n.Round.Epoch, file)
	if !isNew && !hasTurn && !n.Damaged[name.ID.String()] {
		return nil
	}
	if err := k.checkFile(ctx, file); err != nil {
		return err
	}
	if isNew {
		n.Read[in] = object.Name
	}
	if hasTurn {
		n.Reread.spend(n.Round.Epoch, file)
	}
	return nil
}

// checkFile reads an archived file, and records in k.note.Damaged whether the file is corrupt.
func (k *Keeper) checkFile(ctx context.Context, file archive.File) error {
	name := file.Name
	var err error
	switch name.Kind {
	case archive.Entries:
		err = archive.CheckEntries(ctx, k.Store, file)
	case archive.Base:
		err = k.checkBase(ctx, file)
	default:
		_, err = io.Copy(io.Discard, archive.Checked(name, archive.NewReader(ctx, k.Store, file)))
	}
	id := name.ID.String()
	switch {
	case err == nil:
		delete(k.note.Damaged, id)
	case !isDamage(err):
		return fmt.Errorf("check %s: %w", name, err)
	case !k.note.Damaged[id] && (name.Kind != archive.Entries || len(k.note.Damaged) < maxDamaged):
		k.note.Damaged[id] = true
		k.Doubt()
	}
	return nil
}

func (a *Archive) checkBase(ctx context.Context, base archive.File) error {
	file, err := a.openBase(ctx, base)
	if err != nil {
		return err
	}
	return file.CheckSums(ctx)
}

func (a *Archive) openBase(ctx context.Context, base archive.File) (*backup.File, error) {
	file, err := backup.OpenReader(base.String(), archive.NewReader(ctx, a.Store, base))
	if err == nil && (file.Epoch != base.Epoch.String() || file.Index != base.Index) {
		return nil, archive.ErrDamaged
	}
	return file, err
}

// isDamage reports whether an error means that the object is unusable, and not merely that the store is unreachable.
func isDamage(err error) bool {
	kinds := []error{archive.ErrDamaged, backup.ErrNotBackup, store.ErrCorrupt, store.ErrFormat, fs.ErrNotExist, objects.ErrFrozen}
	return slices.ContainsFunc(kinds, func(kind error) bool { return errors.Is(err, kind) })
}
