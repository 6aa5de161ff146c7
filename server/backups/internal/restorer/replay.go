package restorer

import (
	"context"
	"errors"
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/base/oslimit"
	"github.com/edri-io/edri/internal/fault"
	"github.com/edri-io/edri/internal/format/archive"
	"github.com/edri-io/edri/store"
)

// replay applies the entries after a base.
type replay struct {
	source *Source
	rewindable

	index    uint64        // of the last entry taken, of any type
	verified archive.Point // the base, or the last point whose state hash has matched
	hashes   int
	warnings []string
}

func newReplay(s *Source, seam fault.Seam, dir string) *replay {
	cfg := core.Config{Machines: s.cfg.Machines, Seam: seam}
	return &replay{source: s, rewindable: rewindable{dir: dir, cfg: cfg, memoryBytes: oslimit.Memory()}}
}

// begin opens an extracted base.
func (r *replay) begin(base archive.File) error {
	if err := r.open(); err != nil {
		return err
	}
	r.index = r.state.Meta().Index
	r.verified = r.point()
	if r.verified != base.Point() {
		return errors.Join(fmt.Errorf("%s is %w: its state is at position %s", base, archive.ErrDamaged, describe(r.verified)), r.close())
	}
	return nil
}

func (r *replay) point() archive.Point {
	meta := r.state.Meta()
	return archive.Point{Index: r.index, Position: meta.Mark.Last, Stamp: meta.Stamp}
}

// run replays up to the target, and makes the state durable.
func (r *replay) run(ctx context.Context) (core.Meta, error) {
	if err := r.reachTarget(ctx); err != nil {
		return core.Meta{}, err
	}
	if err := r.startFlush(); err != nil {
		return core.Meta{}, err
	}
	return r.state.Meta(), r.awaitFlush()
}

func (r *replay) reachTarget(ctx context.Context) error {
	s, target := r.source, r.source.cfg.Target
	var damage error // of the last object that had the next entry
	for object := range fetchEntries(ctx, s.cfg.Store, s.catalog.Chain(r.index)) {
		s.cfg.Progress(int(object.file.Size))
		if object.file.First > r.index+1 {
			break
		}
		if object.file.Index <= r.index {
			continue
		}
		damage = object.err
		if isDamage(damage) { // the object of another leader may overlap it
			r.warnings = append(r.warnings, damage.Error())
			continue
		}
		if object.err != nil {
			return object.err
		}
		if done, err := r.applyObject(object); done || err != nil {
			return err
		}
		if err := r.flushIfDue(); err != nil {
			return err
		}
	}
	if !target.after(r.point(), s.end) {
		return nil
	}
	if damage == nil {
		damage = s.whyEnded(r.index)
	}
	return target.outOfReach(damage, r.point())
}

// applyObject applies the new entries of an object, and reports whether the state is now at the target.
func (r *replay) applyObject(object fetched) (done bool, err error) {
	target := r.source.cfg.Target
	start, upToStart := r.point(), r.applied()
	var upToTarget []archive.Entry
	for _, e := range object.entries[r.index+1-object.file.First:] {
		// A flush ends the way back. Only a target at the object's start needs the way to there.
		if !done && target.after(start, r.source.end) {
			if err := r.flushIfDue(); err != nil {
				return true, err
			}
		}
		before := r.applied()
		outcomes, err := r.apply(e)
		switch {
		case err == nil:
		case done: // a person may restore precisely to get rid of this entry
			return true, r.rewind(upToTarget)
		default:
			return true, r.stopAt(r.point(), before, err, r.point())
		}
		r.index = e.Index
		if !done && target.before(r.point()) {
			done = true
			upToTarget = append(before, target.cut(e, outcomes)...)
		}
		if err := r.compare(object); err != nil {
			return true, r.stopAt(start, upToStart, err, r.verified)
		}
	}
	if done {
		return true, r.rewind(upToTarget)
	}
	return false, nil
}

// compare checks the object's state hash, if it belongs to the entry that was just applied.
func (r *replay) compare(object fetched) error {
	if object.hash.Index != r.index {
		return nil
	}
	if got := r.state.Meta().Hash; got != object.hash.Hash {
		return fmt.Errorf("the state hash after entry %d is %016x, but the cluster had %016x (%s)", r.index, got, object.hash.Hash, object.file)
	}
	r.hashes++
	r.verified = r.point()
	return nil
}

// stopAt ends a replay that cannot go beyond a point, to which the entries lead. It succeeds if that
// point is the target.
func (r *replay) stopAt(point archive.Point, entries []archive.Entry, why error, lastInReach archive.Point) error {
	target := r.source.cfg.Target
	if store.IsStorageFailure(why) {
		return why
	}
	if target.after(point, r.source.end) {
		return target.outOfReach(why, lastInReach)
	}
	r.warnings = append(r.warnings, why.Error())
	return r.rewind(entries)
}
