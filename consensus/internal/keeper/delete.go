package keeper

import (
	"context"
	"errors"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/archive"
)

// confirmInterval is how long a leader deletes before it confirms again that it may.
const confirmInterval = 5 * time.Second

var errKeepRaised = errors.New("the time to keep was raised during the deletion")

// plan is the one rule that deletes, applied to a survey.
type plan struct {
	keep   time.Duration
	floors map[event.Epoch]uint64 // the index of each epoch's oldest kept base
	needed map[archive.ID]bool    // the segments that kept bases and rows name
}

func newPlan(s *survey, state *State, cutoff int64) *plan {
	p := &plan{keep: state.Keep, floors: map[event.Epoch]uint64{}, needed: map[archive.ID]bool{}}
	for _, e := range s.epochs {
		floor := e.oldestKept(cutoff)
		if e != s.own() && s.own().oldestKept(cutoff) > 0 && e.end.Stamp <= cutoff {
			floor = math.MaxUint64
		}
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
	for _, row := range state.Rows {
		name, _ := archive.ParseName(row.Object)
		p.need(s, name)
	}
	return p
}

// oldestKept returns the index of the newest sound base that is not after the cutoff, or 0.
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
		p.needed[s.twins[contentOf(segment)]] = true
	}
}

// isBefore reports whether a file is from before the oldest kept base.
func (p *plan) isBefore(name archive.Name) bool {
	if name.Kind == archive.Entries {
		return name.Index <= p.floors[name.Epoch]
	}
	return name.Index < p.floors[name.Epoch]
}

// deleteOld deletes the objects that no restore needs, by the latest survey.
func (k *Keeper) deleteOld(ctx context.Context) error {
	now, err := k.readClock(ctx)
	if err != nil {
		return err
	}
	state, err := k.State()
	if err != nil {
		return err
	}
	s := k.latest
	// A base that is younger than the round may not be checked.
	p := newPlan(s, &state, min(k.note.cutoff(now, state.Keep), k.note.Round.Began))
	maps.DeleteFunc(k.note.Bases, func(_ string, base knownBase) bool { return base.Index < p.floors[state.Epoch] })
	if err := k.confirm(ctx, p); err != nil {
		return err
	}
	for _, object := range k.firstToDelete(s, p) {
		if err := k.delete(ctx, p, object); err != nil {
			return err
		}
	}
	k.note.Unfinished = s.unfinished
	for _, e := range s.epochs {
		for _, kind := range []archive.Kind{archive.Base, archive.Entries, archive.Segment} {
			if err := k.deleteIn(ctx, p, folder(e.sound.Epoch, kind)); err != nil {
				return err
			}
		}
	}
	return nil
}

// firstToDelete returns the last piece of each old base, without which the base does not count. It adds
// the temporary files that the previous round has seen too.
func (k *Keeper) firstToDelete(s *survey, p *plan) (names []string) {
	for _, e := range s.epochs {
		for _, base := range e.bases {
			if p.isBefore(base.Name) {
				pieces := base.Objects()
				names = append(names, pieces[len(pieces)-1])
			}
		}
	}
	for _, name := range s.unfinished {
		if slices.Contains(k.note.Unfinished, name) {
			names = append(names, name)
		}
	}
	return names
}

func (k *Keeper) deleteIn(ctx context.Context, p *plan, folder string) error {
	for object, err := range k.list(ctx, folder, "") {
		if err != nil {
			return err
		}
		name, ok := archive.ParseObject(object.Name)
		if !ok || p.needed[name.ID] {
			continue
		}
		if !p.isBefore(name) {
			break // names sort by index
		}
		if err := k.delete(ctx, p, object.Name); err != nil {
			return err
		}
	}
	return nil
}

func (k *Keeper) delete(ctx context.Context, p *plan, object string) error {
	if k.since(k.saved) >= confirmInterval {
		if err := k.confirm(ctx, p); err != nil {
			return err
		}
	}
	k.deletions.Add(1)
	return k.Store.Delete(ctx, object)
}

// confirm makes sure that the plan still holds. The node may have been paused for any time.
func (k *Keeper) confirm(ctx context.Context, p *plan) error {
	if err := k.save(ctx); err != nil {
		return err
	}
	state, err := k.State()
	if err != nil {
		return err
	}
	if state.Keep > p.keep {
		return errKeepRaised
	}
	return k.Guard(ctx)
}

func folder(epoch event.Epoch, kind archive.Kind) string { return epoch.String() + "/" + string(kind) }
