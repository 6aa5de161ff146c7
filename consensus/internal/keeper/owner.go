package keeper

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/archive"
)

// RivalError says that another cluster writes to this cluster's part of the archive.
type RivalError struct{ why string }

func (e *RivalError) Error() string { return e.why }

// Guard returns a *RivalError if another cluster writes to the archive. It looks for a marker object that announces a
// takeover, and for objects that this cluster cannot have written.
func (k *Keeper) Guard(ctx context.Context) error {
	state, err := k.State()
	if err != nil {
		return err
	}
	if err := k.checkOwner(ctx, &state, &k.note); err != nil {
		return err
	}
	for _, kind := range []archive.Kind{archive.Base, archive.Entries} {
		ahead := archive.Name{Kind: kind, Epoch: state.Epoch, Index: state.Index}
		for object, err := range k.list(ctx, folder(state.Epoch, kind), ahead.String()) {
			if err != nil {
				return err
			}
			name, _ := archive.ParseObject(object.Name)
			if err := k.checkOrigin(ctx, name); err != nil {
				return err
			}
		}
	}
	k.guarded = k.leader.Elapsed()
	return nil
}

// CheckOwner returns a *RivalError if another cluster is known to write to the archive. It does fewer checks than
// Guard, but the node need not be the leader.
func (a *Archive) CheckOwner(ctx context.Context) error {
	state, err := a.State()
	if err != nil {
		return err
	}
	n, err := decodeNote(state.Note)
	if err != nil {
		return err
	}
	return a.checkOwner(ctx, &state, &n)
}

func (a *Archive) checkOwner(ctx context.Context, state *State, n *note) error {
	epochs := state.epochs()
	for _, epoch := range epochs {
		marks, err := a.marks(ctx, epoch)
		if err != nil {
			return err
		}
		for _, mark := range marks {
			if epoch == state.Epoch || !slices.Contains(epochs, mark.Next) {
				return &RivalError{fmt.Sprintf("a restored cluster with the epoch %s has taken it over; to take it back, run 'edri archive resume'", mark.Next)}
			}
		}
	}
	return a.checkForeign(ctx, state.Epoch, n.Foreign)
}

// checkOrigin detects an archived file that this cluster cannot have written. It returns an error if the file has this
// cluster's epoch, but a Raft index or term that the cluster has not reached.
func (k *Keeper) checkOrigin(ctx context.Context, name archive.Name) error {
	state, err := k.State()
	if err != nil || name.Index <= state.Index && name.Term <= state.Term {
		return err
	}
	return k.Disown(ctx, name)
}

// Disown returns a *RivalError for a file that this cluster did not write. It saves the file's name in the replicated
// state, because a later leader may no longer be able to recognize the file as foreign.
func (k *Keeper) Disown(ctx context.Context, name archive.Name) error {
	k.note.Foreign = name.String()
	if err := k.save(ctx); err != nil { // if a newer leader wrote the file, this save fails
		k.note.Foreign = ""
		return err
	}
	return errForeign(k.note.Foreign)
}

// checkForeign returns a *RivalError as long as the archive still has the named file, which Disown found to be from
// another cluster.
func (a *Archive) checkForeign(ctx context.Context, epoch event.Epoch, name string) error {
	// Ignore a name from another epoch. A restored cluster inherits such a name with its state.
	if !strings.HasPrefix(name, epoch.String()) {
		return nil
	}
	next, err := a.Store.ListAfter(ctx, epoch.String(), name[:len(name)-1], 1)
	if err == nil && len(next) > 0 && strings.HasPrefix(next[0].Name, name) {
		return errForeign(name)
	}
	return err
}

func errForeign(name string) error {
	return &RivalError{fmt.Sprintf("this cluster did not write %s, so its data directories were copied or set back; give this cluster another archive", name)}
}

func (a *Archive) marks(ctx context.Context, epoch event.Epoch) ([]archive.File, error) {
	list, err := a.listFew(ctx, folder(epoch, archive.Mark))
	return archive.CatalogOf(epoch, list).Marks, err
}

// CheckKeys returns encryption.ErrKey if the node cannot decrypt a base backup in one of the epochs.
func (a *Archive) CheckKeys(ctx context.Context, epochs []event.Epoch) error {
	for _, epoch := range epochs {
		list, err := a.listFew(ctx, folder(epoch, archive.Base))
		if err != nil {
			return err
		}
		for _, base := range archive.CatalogOf(epoch, list).Bases {
			if err := a.Keys.Check(base.Key); err != nil {
				return err
			}
		}
	}
	return nil
}

// TakeOver makes this cluster the archive's only writer among all clusters that share its history. It is safe to retry
// after an error.
//
// It stops the other clusters by writing a marker object into the folder of each of their epochs. The callback must
// then commit these epochs as core.Archive.Earlier. Finally, TakeOver deletes the markers in this cluster's own epoch.
func (a *Archive) TakeOver(ctx context.Context, own func(earlier []event.Epoch) error) error {
	state, err := a.State()
	if err != nil {
		return err
	}
	n, err := decodeNote(state.Note)
	if err != nil {
		return err
	}
	if err := a.checkForeign(ctx, state.Epoch, n.Foreign); err != nil {
		return err
	}
	var earlier, unmarked []event.Epoch
	var against []archive.File
	epochs := state.epochs()
	for i := 0; i < len(epochs); i++ { // the list grows: each takeover marker may name a further epoch
		marks, err := a.marks(ctx, epochs[i])
		if err != nil {
			return err
		}
		for _, mark := range marks {
			if !slices.Contains(epochs, mark.Next) {
				epochs = append(epochs, mark.Next)
			}
		}
		if epochs[i] == state.Epoch {
			against = marks
			continue
		}
		earlier = append(earlier, epochs[i])
		if !slices.ContainsFunc(marks, func(mark archive.File) bool { return mark.Next == state.Epoch }) {
			unmarked = append(unmarked, epochs[i])
		}
	}
	// A cluster that lacks an encryption key cannot write, so it must not stop the current writer.
	if err := a.CheckKeys(ctx, epochs); err != nil {
		return err
	}
	for _, epoch := range unmarked {
		if err := archive.PutMark(ctx, a.Store, epoch, state.Epoch, state.Index, state.Term); err != nil {
			return err
		}
	}
	if err := own(earlier); err != nil {
		return err
	}
	for _, mark := range against {
		if err := a.Store.Delete(ctx, mark.String()); err != nil {
			return err
		}
	}
	return nil
}
