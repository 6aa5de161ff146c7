package keeper

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"
	"unique"

	"github.com/edri-io/edri/internal/format/archive"
)

// survey is the result of listing the archive's objects in all of the cluster's epochs.
type survey struct {
	state    State  // the replicated state before the listing began
	uploaded uint64 // index of the last entry uploaded before the listing began; 0 if unknown
	full     bool   // true if no cached listing was used
	epochs   []*epochSurvey

	files     map[archive.ID]archive.File  // the bases and segments that have all their pieces
	segments  map[archive.ID]bool          // the intact segments
	byContent map[content]archive.ID       // the newest intact segment with each content
	named     map[archive.ID][]segmentName // the segments that each readable base refers to

	damaged        map[string]bool // the part of note.Damaged that still exists
	unfinished     []string
	faults         []string // descriptions of losses; a loss must get the same text in every listing
	objects, bytes uint64
}

type epochSurvey struct {
	// This catalog lists the base backups that can be restored, and the ranges of intact Raft entries. One range may
	// span several consecutive objects.
	sound  archive.Catalog
	bases  []archive.File // all bases whose upload finished, including damaged bases
	end    archive.Point  // the latest point that the epoch is known to have reached
	newest archive.Name   // the name with the highest term
}

// segmentName is an interned name, which saves memory because many base backups refer to the same journal segment.
type segmentName = unique.Handle[archive.Name]

// content identifies a segment's data. Segments with equal content are interchangeable in a restore.
type content struct {
	digest [32]byte
	erased int64
}

func contentOf(n archive.Name) content { return content{n.Digest, n.Erased} }

func (s *survey) own() *epochSurvey { return s.epochs[len(s.epochs)-1] }

func (s *survey) fault(format string, args ...any) {
	s.faults = append(s.faults, fmt.Sprintf(format, args...))
}

// survey lists the archive's objects. Unless the caller asks for a full listing, it takes the older files of Raft
// entries from a cache.
func (a *Archive) survey(ctx context.Context, state State, n *note, uploaded archive.Point, full bool) (*survey, error) {
	s := &survey{
		state: state, full: full, uploaded: uploaded.Index, files: map[archive.ID]archive.File{}, segments: map[archive.ID]bool{},
		byContent: map[content]archive.ID{}, named: map[archive.ID][]segmentName{}, damaged: map[string]bool{},
	}
	for _, epoch := range state.epochs() {
		if err := a.listEpoch(ctx, s, n, epoch); err != nil {
			return nil, fmt.Errorf("list the archive: %w", err)
		}
	}
	s.own().reach(uploaded)
	for _, e := range s.epochs {
		if err := a.findRestorableBases(ctx, s, e); err != nil {
			return nil, err
		}
		s.findGaps(e)
	}
	s.findLostBases(n)
	for id := range a.manifests.Range {
		if _, ok := s.named[id.(archive.ID)]; !ok {
			a.manifests.Delete(id)
		}
	}
	return s, nil
}

// isNewerThanList reports whether a base backup or a file of Raft entries was uploaded after this listing of the
// archive began. A listing may show such a file but miss the file before it, which would look like a loss.
func (s *survey) isNewerThanList(name archive.Name) bool {
	own := name.Epoch == s.state.Epoch && name.Term == s.state.Term
	return own && name.Kind != archive.Segment && s.uploaded > 0 && name.Index > s.uploaded
}

func (e *epochSurvey) reach(p archive.Point) {
	e.end.Index = max(e.end.Index, p.Index)
	e.end.Stamp = max(e.end.Stamp, p.Stamp)
}

func (s *survey) addFiles(e *epochSurvey, catalog *archive.Catalog) {
	e.reach(catalog.End())
	e.bases = catalog.Bases
	for _, f := range slices.Concat(catalog.Bases, catalog.Segments) {
		s.files[f.ID] = f
		if f.Kind == archive.Segment && !s.damaged[f.ID.String()] {
			s.segments[f.ID] = true
			s.byContent[contentOf(f.Name)] = f.ID
		}
	}
	for _, f := range catalog.Broken {
		if f.Kind == archive.Base {
			e.bases = append(e.bases, f)
			s.fault("%s has a piece that is missing, cut or frozen", f)
		}
	}
}

// findRestorableBases adds to e.sound each base backup that is intact and whose journal segments are all available.
func (a *Archive) findRestorableBases(ctx context.Context, s *survey, e *epochSurvey) error {
	lost := map[segmentName]bool{}
	for _, base := range e.bases {
		if _, whole := s.files[base.ID]; !whole || s.damaged[base.ID.String()] {
			continue
		}
		named, err := a.segmentsOf(ctx, base)
		if isDamage(err) {
			s.fault("%s is damaged", base)
			continue
		}
		if err != nil {
			return err
		}
		s.named[base.ID] = named
		sound := true
		for _, segment := range named {
			if _, ok := s.byContent[contentOf(segment.Value())]; !ok {
				sound = false
			}
			if !s.segments[segment.Value().ID] && !lost[segment] {
				lost[segment] = true
				s.fault(lostSegment, segment.Value())
			}
		}
		if sound {
			e.sound.Bases = append(e.sound.Bases, base)
		}
	}
	return nil
}

const lostSegment = "%s is missing or cannot be read"

// segmentsOf returns the archived journal segments that a base backup refers to.
func (a *Archive) segmentsOf(ctx context.Context, base archive.File) ([]segmentName, error) {
	if known, ok := a.manifests.Load(base.ID); ok {
		return known.([]segmentName), nil
	}
	file, err := a.openBase(ctx, base)
	if err != nil {
		return nil, err
	}
	var named []segmentName
	for _, ancestor := range file.Since {
		name, ok := archive.ParseName(ancestor.Name)
		if !ok {
			return nil, archive.ErrDamaged
		}
		named = append(named, unique.Make(name))
	}
	a.manifests.Store(base.ID, named)
	return named, nil
}

func (s *survey) findGaps(e *epochSurvey) {
	for _, span := range e.sound.Spans() {
		if span.To.Index < e.end.Index {
			s.fault("entries are missing after position %d at %s", span.To.Position, formatStamp(span.To.Stamp))
		}
	}
}

// findLostBases records a fault for each base backup that an earlier listing saw but the archive now lacks. The current
// listing alone is not enough, because the loss of the oldest objects leaves no gap.
func (s *survey) findLostBases(n *note) {
	lost := maps.Clone(n.Bases)
	for _, e := range s.epochs { // a restored cluster has the note of an earlier epoch
		for _, base := range e.bases {
			delete(lost, base.ID.String())
		}
	}
	for _, id := range slices.Sorted(maps.Keys(lost)) {
		s.fault("the base of %s is missing", formatStamp(lost[id].Stamp))
	}
}

func formatStamp(stamp int64) string { return time.Unix(0, stamp).UTC().Format(time.RFC3339) }
