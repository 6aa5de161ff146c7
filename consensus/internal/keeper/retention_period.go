package keeper

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/archive"
)

// This file protects the archive if its retention period is shortened by mistake, or by a restore.

const (
	// undoTime is how long the archive's old retention period still applies after an operator has set a shorter period.
	undoTime = day
	// keepRecord is the name format of the objects in the folder EPOCH/keep, which record the archive's retention
	// period. A name consists of a Raft index and the period in nanoseconds.
	keepRecord = "%020d-%020d"
)

// undo records the archive's retention period from before an operator shortened it. It is stored in State.Undo.
type undo struct {
	Keep  time.Duration `json:"keep"` // the previous retention period
	Since int64         `json:"since"`
}

// KeepInForce returns the archive's retention period that applies now. After an operator shortens the period, the old
// period applies for another day. During that day, the second result is the time at which the old period ends.
// Otherwise the second result is 0.
func (s *State) KeepInForce(now int64) (keep time.Duration, until int64, err error) {
	if len(s.Undo) == 0 {
		return s.Keep, 0, nil
	}
	var u undo
	if err := json.Unmarshal(s.Undo, &u); err != nil {
		return 0, 0, fmt.Errorf("decode the archive's previous time to keep: %w", err)
	}
	n, err := decodeNote(s.Note)
	left := u.Since - n.cutoff(now, undoTime)
	if left <= 0 || u.Keep <= s.Keep {
		return s.Keep, 0, err
	}
	return u.Keep, now + left, err
}

// UndoFor returns the value to store in State.Undo before the archive's retention period is set to the given duration.
// If the new period is shorter, the value preserves the old period for a day, so that a mistake can be undone.
func (s *State) UndoFor(keep time.Duration, now int64) ([]byte, error) {
	inForce, _, err := s.KeepInForce(now)
	if err != nil || keep >= s.Keep {
		return s.Undo, err
	}
	return json.Marshal(undo{Keep: inForce, Since: now})
}

// stateInForce returns the State, with Keep set to the retention period that applies now (see KeepInForce).
func (k *Keeper) stateInForce() (State, error) {
	state, err := k.State()
	if err == nil {
		state.Keep, _, err = state.KeepInForce(k.Now())
	}
	return state, err
}

// recordKeep writes the retention period into the archive. A restored cluster starts with the period that applied at
// its restore point. Only this record can tell that cluster if the period was extended later.
func (k *Keeper) recordKeep(ctx context.Context, state *State) error {
	if k.recorded == state.Keep {
		return nil
	}
	recorded, old, err := k.recordedKeep(ctx, state.Epoch)
	if err != nil {
		return err
	}
	if recorded != state.Keep {
		name := path.Join(keepFolder(state.Epoch), fmt.Sprintf(keepRecord, state.Index, state.Keep))
		content := strings.NewReader(state.Keep.String()) // only for human readers; the code parses the name
		if err := k.Store.Put(ctx, name, content, content.Size()); err != nil {
			return err
		}
		for _, record := range old {
			if record < name {
				_ = k.Store.Delete(ctx, record) // a failure is harmless: only the newest record is used
			}
		}
	}
	k.recorded = state.Keep
	return nil
}

// recordedKeep returns the last retention period that the archive records for an epoch, or 0 if it records none. It
// also returns the names of all objects that hold such records.
func (a *Archive) recordedKeep(ctx context.Context, epoch event.Epoch) (last time.Duration, names []string, err error) {
	list, err := a.listFew(ctx, keepFolder(epoch))
	for _, object := range list {
		var index uint64
		var keep time.Duration
		if _, err := fmt.Sscanf(path.Base(object.Name), keepRecord, &index, &keep); err == nil {
			last = keep
			names = append(names, object.Name)
		}
	}
	return last, names, err
}

// InheritedKeep returns the archive retention period that a restored cluster should adopt. This is the period of the
// cluster that last wrote to one of the given epochs. If that cluster recorded no period, the longest recorded period
// is used.
//
// The result is 0 if this cluster already owns the archive, or if its own period is at least as long.
func (a *Archive) InheritedKeep(ctx context.Context, earlier []event.Epoch) (time.Duration, error) {
	state, err := a.State()
	if err != nil || state.Owner == state.Epoch {
		return 0, err
	}
	var last, longest time.Duration
	for _, epoch := range earlier {
		marks, err := a.marks(ctx, epoch)
		if err != nil {
			return 0, err
		}
		keep, _, err := a.recordedKeep(ctx, epoch)
		if err != nil {
			return 0, err
		}
		longest = max(longest, keep)
		takenOver := slices.ContainsFunc(marks, func(mark archive.File) bool { return mark.Next != state.Epoch })
		if !takenOver {
			last = max(last, keep)
		}
	}
	if keep := cmp.Or(last, longest); keep > state.Keep {
		return keep, nil
	}
	return 0, nil
}

func keepFolder(epoch event.Epoch) string { return epoch.String() + "/" + archive.KeepFolder }
