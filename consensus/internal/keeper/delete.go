package keeper

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/archive"
)

const (
	// While a leader deletes objects from the archive, it checks every confirmInterval that it may still delete them.
	confirmInterval = 5 * time.Second
	// maxRefusals is the number of failed deletions after which the rest of a folder is skipped.
	maxRefusals = 20
	// firstRetry is the wait before a retry if the object store refuses a deletion. Each further wait is twice as long.
	firstRetry = 10 * time.Second
)

var errKeepRaised = errors.New("the time to keep was raised during the deletion")

// plan says which of the archive's objects must be kept. The package doc describes the rule.
type plan struct {
	keep   time.Duration
	floors map[event.Epoch]uint64 // the Raft index of each epoch's oldest kept base backup
	needed map[archive.ID]bool    // the segments that kept bases or the replicated state refer to

	refusal error // the error of the first deletion that failed
}

func newPlan(s *survey, state *State, cutoff int64) *plan {
	p := &plan{keep: state.Keep, floors: map[event.Epoch]uint64{}, needed: map[archive.ID]bool{}}
	for _, e := range s.epochs {
		floor := e.oldestKept(cutoff)
		if e != s.own() && s.own().oldestKept(cutoff) > 0 && e.end.Stamp <= cutoff {
			floor = math.MaxUint64
		}
		p.keepFrom(s, e, floor)
	}
	for _, row := range state.Rows {
		name, _ := archive.ParseName(row.Object)
		p.need(s, name)
	}
	return p
}

// keepFrom protects an epoch's base backups from deletion, starting at the given Raft index. It also protects all
// objects that these backups need.
func (p *plan) keepFrom(s *survey, e *epochSurvey, floor uint64) {
	p.floors[e.sound.Epoch] = floor
	for _, base := range e.bases {
		if base.Index < floor {
			continue
		}
		for _, segment := range s.named[base.ID] {
			p.need(s, segment.Value())
		}
	}
}

// oldestKept returns the Raft index of the newest restorable base backup at or before the cutoff time, or 0 if there is
// none.
func (e *epochSurvey) oldestKept(cutoff int64) (index uint64) {
	for _, base := range e.sound.Bases {
		if base.Stamp > cutoff {
			break
		}
		index = base.Index
	}
	return index
}

func (p *plan) need(s *survey, segment archive.Name) {
	p.needed[segment.ID] = true
	if !s.segments[segment.ID] {
		p.needed[s.byContent[contentOf(segment)]] = true
	}
}

// isBefore reports whether an archived file is older than the oldest base backup that must be kept.
func (p *plan) isBefore(name archive.Name) bool {
	if name.Kind == archive.Entries {
		return name.Index <= p.floors[name.Epoch]
	}
	return name.Index < p.floors[name.Epoch]
}

// plan decides which objects must be kept, based on the latest listing of the archive.
func (k *Keeper) plan(ctx context.Context) (*plan, error) {
	now, err := k.readClock(ctx)
	if err != nil {
		return nil, err
	}
	state, err := k.stateInForce()
	if err != nil {
		return nil, err
	}
	cutoff := k.note.cutoff(now, state.Keep)
	cutoff -= k.note.doubtAfter(cutoff)
	// A base backup that was made after this check began may not be verified yet. So it must not replace older backups.
	return newPlan(k.latest, &state, min(cutoff, k.note.Round.Began)), nil
}

// deleteOld deletes the objects that no restore needs. A failed deletion is recorded in p.refusal, and is not returned.
func (k *Keeper) deleteOld(ctx context.Context, p *plan) error {
	s := k.latest
	maps.DeleteFunc(k.note.Bases, func(_ string, base knownBase) bool { return base.Index < p.floors[s.state.Epoch] })
	if err := k.confirm(ctx, p); err != nil {
		return err
	}
	for _, e := range s.epochs {
		if err := k.retireBases(ctx, p, e); err != nil {
			return err
		}
	}
	for _, name := range s.unfinished {
		if !k.note.Round.Open || !slices.Contains(k.note.Unfinished, name) {
			continue // the previous check did not see this temporary file, so its upload may still run
		}
		if _, err := k.delete(ctx, p, name); err != nil {
			return err
		}
	}
	for _, e := range s.epochs {
		for _, kind := range []archive.Kind{archive.Base, archive.Entries, archive.Segment} {
			if err := k.deleteIn(ctx, p, folder(e.sound.Epoch, kind)); err != nil {
				return err
			}
		}
	}
	return nil
}

// retireBases deletes the last piece of each expired base backup, so that restores ignore the backup. If the object
// store refuses, the plan is changed to keep that backup and all newer backups.
func (k *Keeper) retireBases(ctx context.Context, p *plan, e *epochSurvey) error {
	oldestFirst := slices.SortedFunc(slices.Values(e.bases), func(a, b archive.File) int { return cmp.Compare(a.Index, b.Index) })
	for _, base := range oldestFirst {
		if !p.isBefore(base.Name) {
			break
		}
		pieces := base.Objects()
		deleted, err := k.delete(ctx, p, pieces[len(pieces)-1])
		if err != nil {
			return err
		}
		if !deleted {
			p.keepFrom(k.latest, e, base.Index)
		}
	}
	return nil
}

func (k *Keeper) deleteIn(ctx context.Context, p *plan, folder string) error {
	refusals := 0
	for object, err := range k.list(ctx, folder, "") {
		if err != nil {
			return err
		}
		name, ok := archive.ParseObject(object.Name)
		if !ok || p.needed[name.ID] {
			continue
		}
		// Names sort by Raft index, so stop at the first object that is too new to delete.
		if !p.isBefore(name) || refusals == maxRefusals {
			break
		}
		deleted, err := k.delete(ctx, p, object.Name)
		if err != nil {
			return err
		}
		if !deleted {
			refusals++
		}
	}
	return nil
}

func (k *Keeper) delete(ctx context.Context, p *plan, object string) (deleted bool, err error) {
	if k.since(k.saved) >= confirmInterval {
		if err := k.confirm(ctx, p); err != nil {
			return false, err
		}
	}
	k.deletions.Add(1)
	refusal := k.Store.Delete(ctx, object)
	if p.refusal == nil {
		p.refusal = refusal
	}
	return refusal == nil, ctx.Err()
}

// Refusal returns the object store's error from the last attempt to delete old objects, or nil if all deletions
// succeeded.
func (k *Keeper) Refusal() error { return k.refusal }

// noteRefusal records the result of the deletions, and schedules the next attempt.
func (k *Keeper) noteRefusal(refusal error) {
	if k.refusal == nil {
		k.firstRefused = k.leader.Elapsed()
	}
	k.refusal = refusal
	k.retryAt = k.leader.Elapsed() + k.since(k.firstRefused) + firstRetry
	k.note.Round.Refused = refusal != nil
}

// confirm checks that this node still leads and that the plan for deleting objects is still valid. The process may have
// been suspended for any length of time.
func (k *Keeper) confirm(ctx context.Context, p *plan) error {
	if err := k.save(ctx); err != nil {
		return err
	}
	state, err := k.stateInForce()
	if err != nil {
		return err
	}
	if state.Keep > p.keep {
		return errKeepRaised
	}
	return k.Guard(ctx)
}

func folder(epoch event.Epoch, kind archive.Kind) string { return epoch.String() + "/" + string(kind) }
