package restorer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/encryption"
	"github.com/edri-io/edri/internal/base/objects"
	"github.com/edri-io/edri/internal/format/archive"
)

// Config says what to restore. Store and Machines are required.
type Config struct {
	Store    objects.Store
	Keys     *encryption.Keys // nil: only unencrypted objects can be read
	Epoch    event.Epoch      // zero: the only epoch that can be meant
	Target   Target
	Machines *core.Mux
	Progress func(bytes int) // is told of the bytes taken from the archive; default: nobody
	// Patience is how long an outage of the store may last, once the list has succeeded.
	Patience time.Duration
}

// Source is one epoch of an archive, with a target in it. It is for one goroutine.
type Source struct {
	cfg     Config
	catalog *archive.Catalog
	end     archive.Point
	// segments has the whole segments by digest. A base may name a segment of an earlier epoch.
	segments map[[32]byte][]archive.File
}

// Open lists the archive and picks the epoch.
func Open(ctx context.Context, cfg Config) (*Source, error) {
	catalogs, err := archive.List(ctx, cfg.Store)
	if err != nil {
		return nil, fmt.Errorf("list the archive: %w", err)
	}
	catalog, err := pickEpoch(catalogs, cfg.Epoch, cfg.Target)
	if err != nil {
		return nil, err
	}
	if cfg.Progress == nil {
		cfg.Progress = func(int) {}
	}
	cfg.Store = archive.Encrypted(patient{cfg.Store, cfg.Patience}, cfg.Keys)
	s := &Source{cfg: cfg, catalog: catalog, end: catalog.End(), segments: map[[32]byte][]archive.File{}}
	for _, c := range catalogs {
		for _, f := range c.Segments {
			s.segments[f.Digest] = append(s.segments[f.Digest], f)
		}
	}
	return s, nil
}

// Epoch returns the epoch that Open has picked.
func (s *Source) Epoch() event.Epoch { return s.catalog.Epoch }

// pickEpoch never guesses. Of several epochs, it picks one only if that epoch has taken over all others,
// and did so before the target. Epochs share positions, so a position does not tell them apart.
func pickEpoch(all []*archive.Catalog, wanted event.Epoch, target Target) (*archive.Catalog, error) {
	used := slices.DeleteFunc(slices.Clone(all), func(c *archive.Catalog) bool { return c.End().Index == 0 })
	if len(used) == 0 {
		return nil, event.Errorf(event.CodeNotFound, "the archive has no base and no entries; check the folder, or the bucket and its prefix")
	}
	for _, c := range used {
		if c.Epoch == wanted || wanted.IsZero() && len(used) == 1 {
			return c, nil
		}
	}
	if !wanted.IsZero() {
		return nil, event.Errorf(event.CodeNotFound, "the archive has no epoch %s. It has:%s", wanted, listEpochs(used))
	}
	for _, c := range used {
		if len(c.Marks) > 0 || len(c.Bases) == 0 || target.Position != 0 || target.before(c.Bases[0].Point()) {
			continue
		}
		taken := takenOver(all, c.Epoch)
		if !slices.ContainsFunc(used, func(other *archive.Catalog) bool { return !slices.Contains(taken, other.Epoch) }) {
			return c, nil
		}
	}
	return nil, refuse("the archive has several epochs, of other clusters or from before a restore. Choose one with --epoch:%s", listEpochs(used))
}

// takenOver returns an epoch and all epochs whose marks lead to it.
func takenOver(all []*archive.Catalog, epoch event.Epoch) []event.Epoch {
	taken := []event.Epoch{epoch}
	for i := 0; i < len(taken); i++ {
		for _, c := range all {
			marked := slices.ContainsFunc(c.Marks, func(mark archive.File) bool { return mark.Next == taken[i] })
			if marked && !slices.Contains(taken, c.Epoch) {
				taken = append(taken, c.Epoch)
			}
		}
	}
	return taken
}

func listEpochs(catalogs []*archive.Catalog) string {
	var b strings.Builder
	for _, c := range catalogs {
		fmt.Fprintf(&b, "\n  %s: ", c.Epoch)
		if len(c.Bases) == 0 {
			b.WriteString("no base")
		} else {
			fmt.Fprintf(&b, "positions %s to %s", describe(c.Bases[0].Point()), describe(c.End()))
		}
		for _, mark := range c.Marks {
			fmt.Fprintf(&b, ", taken over by %s", mark.Next)
		}
	}
	return b.String()
}

// bases returns the bases at or before the target, the newest first. Some may be broken.
func (s *Source) bases() []archive.File {
	bases := slices.DeleteFunc(slices.Concat(s.catalog.Bases, s.catalog.Broken), func(f archive.File) bool {
		return f.Kind != archive.Base || s.cfg.Target.before(f.Point())
	})
	slices.SortStableFunc(bases, func(a, b archive.File) int { return cmp.Compare(b.Index, a.Index) })
	return bases
}

// twins returns the whole files with the events of a segment. Files with the segment's own key come first, and
// files whose key is missing come last. So a restore from a new base needs no old key.
func (s *Source) twins(segment archive.Name) []archive.File {
	var sameKey, otherKey, missingKey []archive.File
	for _, f := range s.segments[segment.Digest] {
		switch {
		case !segment.IsTwin(f.Name):
		case f.Key == segment.Key:
			sameKey = append(sameKey, f)
		case s.cfg.Keys.Check(f.Key) == nil:
			otherKey = append(otherKey, f)
		default:
			missingKey = append(missingKey, f)
		}
	}
	return slices.Concat(sameKey, otherKey, missingKey)
}

// Check refuses a target that the list alone shows to be out of reach. So nobody waits for a replay
// that must fail.
func (s *Source) Check() error {
	target, spans := s.cfg.Target, s.catalog.Spans()
	if len(s.bases()) == 0 {
		if len(spans) == 0 {
			return refuse("the archive has no whole base, so no position is within reach")
		}
		return refuse("cannot restore to %s: it is before the oldest base. The first position within reach is %s", target, describe(spans[0].From))
	}
	for _, span := range slices.Backward(spans) {
		if target.before(span.From) {
			continue
		}
		// Entries may reach further than the position in their name.
		if target.Position == 0 && target.after(span.To, s.end) {
			return target.outOfReach(s.whyEnded(span.To.Index), span.To)
		}
		break
	}
	return s.checkKeys(s.bases()[0])
}

// checkKeys returns encryption.ErrKey if a restore from a base would meet a file that it cannot decrypt.
func (s *Source) checkKeys(base archive.File) error {
	for _, f := range append([]archive.File{base}, s.catalog.Chain(base.Index)...) {
		if err := s.cfg.Keys.Check(f.Key); err != nil {
			return fmt.Errorf("read the archive at position %s: %w", describe(f.Point()), err)
		}
		if s.cfg.Target.before(f.Point()) {
			break
		}
	}
	return nil
}

// whyEnded says why no entry follows an index.
func (s *Source) whyEnded(index uint64) error {
	if index < s.end.Index {
		for _, base := range s.catalog.Bases {
			if base.Index > index {
				return fmt.Errorf("entry %d is missing, and the archive has a gap until position %s", index+1, describe(base.Point()))
			}
		}
		return fmt.Errorf("entry %d is missing, and no base follows the gap", index+1)
	}
	if s.cfg.Target.Time.After(time.Now()) {
		return errors.New("it is in the future. Leave out --at to restore all that the archive has")
	}
	return errors.New("it is after the archive's last write. If the cluster is running, its newest writes may not be archived yet, " +
		"so try again in a few seconds. Otherwise, leave out --at to restore all that the archive has")
}
