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
	// checkSlice is how long one step reads objects. Then it saves its progress.
	checkSlice = 5 * time.Second
	// maxDamaged bounds the note: beyond it, damaged entries are not noted. Bases and segments always are.
	maxDamaged = 1000
)

// checkSome reads and checks the next objects of the round. It reports whether they were the last.
func (k *Keeper) checkSome(ctx context.Context) (done bool, err error) {
	began, r := k.leader.Elapsed(), &k.note.Round
	for epochs := k.latest.state.epochs(); r.Epoch < len(epochs); r.Epoch++ {
		for object, err := range k.list(ctx, epochs[r.Epoch].String(), r.After) {
			if err != nil {
				return false, err
			}
			if err := k.checkObject(ctx, object); err != nil {
				return false, err
			}
			r.After = object.Name
			if k.since(began) >= checkSlice {
				return false, k.save(ctx)
			}
		}
		r.After = ""
	}
	return true, nil
}

// checkObject checks the file that begins with an object, and notes the result.
func (k *Keeper) checkObject(ctx context.Context, object objects.Object) error {
	name, _ := archive.ParseObject(object.Name)
	file, whole := k.latest.files[name.ID]
	var err error
	switch {
	case name.Kind == archive.Entries && !object.Frozen:
		err = archive.CheckEntries(ctx, k.Store, archive.File{Name: name, Size: object.Size})
	case !whole || file.Objects()[0] != object.Name:
		return nil
	case name.Kind == archive.Base:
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

// isDamage tells a fault of an object from a failure to reach it.
func isDamage(err error) bool {
	kinds := []error{archive.ErrDamaged, backup.ErrNotBackup, store.ErrCorrupt, store.ErrFormat, fs.ErrNotExist, objects.ErrFrozen}
	return slices.ContainsFunc(kinds, func(kind error) bool { return errors.Is(err, kind) })
}
