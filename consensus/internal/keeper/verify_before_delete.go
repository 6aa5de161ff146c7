package keeper

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"slices"
	"strings"

	"github.com/edri-io/edri/internal/format/archive"
)

// Before the Keeper deletes old files, it verifies the files that restores will use instead. proof is the progress of
// that verification.
type proof struct {
	Files string `json:"files"` // a hash of the IDs of the files to verify
	Read  int    `json:"read"`  // how many of these files have been read
}

// verifiedPlan returns a plan for deleting old files. It first verifies the files that restores will use instead. These
// reads ignore the daily read budget. It returns nil if the verification must continue in the next call.
func (k *Keeper) verifiedPlan(ctx context.Context) (*plan, error) {
	began, progress := k.leader.Elapsed(), &k.note.Round.Proof
	for surveyed := false; ; surveyed = true {
		p, err := k.plan(ctx)
		if err != nil {
			return nil, err
		}
		files := p.replacements(k.latest)
		if hash := hashOf(files); progress.Files != hash {
			*progress = proof{Files: hash}
		}
		if surveyed && progress.Read == len(files) {
			return p, nil
		}
		for _, file := range files[progress.Read:] {
			if err := k.checkFile(ctx, file); err != nil {
				return nil, err
			}
			progress.Read++
			if k.since(began) >= checkSlice {
				return nil, k.save(ctx)
			}
		}
		if err := k.surveyAndRepair(ctx, true); err != nil { // list again, because newly found damage changes the plan
			return nil, err
		}
	}
}

// replacements returns the files that restores will use instead of the files that the plan deletes, sorted by name.
func (p *plan) replacements(s *survey) []archive.File {
	files := map[archive.ID]archive.File{}
	for _, e := range s.epochs {
		for _, id := range p.replacementsOfBases(s, e) {
			files[id] = s.files[id]
		}
	}
	losesCopy := map[content]bool{}
	for id := range s.segments {
		if segment := s.files[id]; !p.needed[id] && p.isBefore(segment.Name) {
			losesCopy[contentOf(segment.Name)] = true
		}
	}
	for id := range s.segments {
		if segment := s.files[id]; p.needed[id] && losesCopy[contentOf(segment.Name)] {
			files[id] = segment
		}
	}
	return slices.SortedFunc(maps.Values(files), func(a, b archive.File) int { return strings.Compare(a.String(), b.String()) })
}

// replacementsOfBases returns the files to verify before an epoch's old base backups are deleted: the oldest kept
// backup and its journal segments. It returns nil if no backup is deleted.
//
// It omits a segment if every backup that will be deleted also needs that segment. If such a segment is damaged,
// keeping the old backups would not help.
func (p *plan) replacementsOfBases(s *survey, e *epochSurvey) []archive.ID {
	old := slices.DeleteFunc(slices.Clone(e.bases), func(base archive.File) bool { return !p.isBefore(base.Name) })
	if len(old) == 0 {
		return nil
	}
	readable, namedBy := 0, map[segmentName]int{}
	for _, base := range old {
		named, ok := s.named[base.ID]
		if ok {
			readable++
		}
		for _, segment := range named {
			namedBy[segment]++
		}
	}
	// If the whole epoch is deleted, the oldest kept base backup is in the cluster's own epoch.
	sound := slices.Concat(e.sound.Bases, s.own().sound.Bases)
	kept := sound[slices.IndexFunc(sound, func(base archive.File) bool { return !p.isBefore(base.Name) })]
	ids := []archive.ID{kept.ID}
	for _, segment := range s.named[kept.ID] {
		switch name := segment.Value(); {
		case namedBy[segment] == readable:
		case s.segments[name.ID]:
			ids = append(ids, name.ID)
		default:
			ids = append(ids, s.byContent[contentOf(name)])
		}
	}
	return ids
}

func hashOf(files []archive.File) string {
	hash := sha256.New()
	for _, file := range files {
		hash.Write(file.ID[:])
	}
	return hex.EncodeToString(hash.Sum(nil))
}
