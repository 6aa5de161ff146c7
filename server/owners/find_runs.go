package owners

import (
	"slices"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/blobs"
	"github.com/edri-io/edri/workflows/engine"
)

// This file finds an owner's runs, and the blobs that belong to them.

func (f *Found) findRuns(v *core.View) (err error) {
	if f.runs, err = engine.Family(v, f.scope.owns, f.scope.Origins); err != nil {
		return err
	}
	descendants, err := engine.Descendants(v, f.scope.owns, f.runs)
	if err != nil {
		return err
	}
	// A run whose parent is deleted is found only by its history.
	origins := slices.Clone(f.scope.Origins)
	for _, r := range descendants {
		origins = append(origins, r.Number)
	}
	if len(descendants) > 0 {
		f.runs, err = engine.Family(v, f.scope.owns, sortedSet(origins))
	}
	if err != nil {
		return err
	}
	exists := map[uint64]bool{}
	f.origins = map[uint64]uint64{}
	for _, r := range f.runs {
		f.histories[r.ID] = true
		exists[r.Number] = true
		f.Counts.Runs++
		if !r.Run.Ended {
			f.Counts.OpenRuns++
			lineage, err := engine.LineageOf(v, r.Number)
			if err != nil {
				return err
			}
			f.origins[r.Number] = engine.OriginOf(r, lineage)
		}
	}
	f.descendants = descendants
	f.deleted = slices.DeleteFunc(slices.Clone(descendants), func(r engine.Run) bool { return exists[r.Number] })
	for _, r := range f.deleted {
		f.histories[r.ID] = true
	}
	return nil
}

func (f *Found) findUnresolved(v *core.View) error {
	for _, r := range f.runs {
		if !r.Run.Ended {
			continue
		}
		u, err := engine.NeedsPerson(v, r.Number)
		if err != nil {
			return err
		}
		if u.State != "" {
			f.unresolved = append(f.unresolved, u)
		}
	}
	return nil
}

// findBlobs also finds the blobs of runs outside the prefix, since a step names a blob after its run by default. It reads
// all rows of blobs, because such a run may be deleted.
func (f *Found) findBlobs(v *core.View) error {
	origins, err := f.originsOutside(v)
	if err != nil {
		return err
	}
	isOthers := func(c blobs.Claim) bool { return !origins[c.Origin] && !slices.ContainsFunc(c.Ancestors, f.scope.owns) }
	for b, err := range blobs.All(v) {
		if err != nil {
			return err
		}
		name, _, _ := strings.CutLast(b.ID, "/")
		b.Claims = slices.DeleteFunc(b.Claims, isOthers)
		switch {
		case f.scope.owns(name):
			f.ownBlobs++
		case len(b.Claims) > 0:
			f.runBlobs = append(f.runBlobs, b)
		default:
			continue
		}
		if !b.IsUpload {
			f.Counts.Blobs++
			f.Counts.BlobBytes += uint64(b.Size)
		}
	}
	return nil
}

// originsOutside returns the origins of the owner's runs outside the prefix; see engine.OriginOf.
func (f *Found) originsOutside(v *core.View) (map[uint64]bool, error) {
	origins := map[uint64]bool{}
	for _, origin := range f.scope.Origins {
		origins[origin] = true
	}
	for _, r := range f.deleted {
		origins[r.Number] = true
	}
	for _, r := range f.runs {
		if f.scope.owns(r.ID) {
			continue
		}
		lineage, err := engine.LineageOf(v, r.Number)
		if err != nil {
			return nil, err
		}
		origins[engine.OriginOf(r, lineage)] = true
	}
	return origins, nil
}

// outside returns those of some runs that lie outside the prefix, by their ids.
func (f *Found) outside(some []engine.Run) map[string][]engine.Run {
	runs := map[string][]engine.Run{}
	for _, r := range some {
		if !f.scope.owns(r.ID) {
			runs[r.ID] = append(runs[r.ID], r)
		}
	}
	return runs
}
