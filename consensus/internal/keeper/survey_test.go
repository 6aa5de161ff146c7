package keeper

import (
	"testing"

	"github.com/edri-io/edri/internal/format/archive"
)

func TestAListThatMissesAnUploadBesideItFindsNoLoss(t *testing.T) {
	w := newWorld(t)
	c := w.newCluster(day)
	before := archive.Point{Index: c.state.Index}
	c.state.Index++ // the list has passed the place of this entry's object
	c.write()
	c.baseWanted = true
	c.upload()
	if r, err := c.archive().Report(t.Context(), before, false); err != nil || len(r.Faults) > 0 || len(r.Ranges) != 1 {
		t.Errorf("report %+v, error %v", r, err)
	}
	if faults := c.report().Faults; len(faults) != 1 {
		t.Errorf("the next list finds %q, want the gap", faults)
	}
}

func TestTheNoteKnowsOnlyTheOldestOfManyBases(t *testing.T) {
	t.Parallel()
	var own epochSurvey
	for index := range uint64(2 * maxKnownBases) {
		own.bases = append(own.bases, archive.File{Name: archive.NewName(archive.Base, own.sound.Epoch, index+1, 1)})
	}
	n := note{Bases: map[string]knownBase{}}
	n.recordSurvey(&survey{epochs: []*epochSurvey{&own}}, 1)
	if oldest := n.Bases[own.bases[0].ID.String()]; len(n.Bases) != maxKnownBases || oldest.Index != 1 {
		t.Errorf("the note has %d bases, and %+v for the oldest", len(n.Bases), oldest)
	}
}

func TestARestoredClusterFindsTheBasesOfItsEarlierEpoch(t *testing.T) {
	c := newWorld(t).newCluster(7 * day)
	c.elect()
	c.settle()
	if r, err := c.restore().archive().Report(t.Context(), archive.Point{}, false); err != nil || len(r.Faults) > 0 {
		t.Errorf("the report has the faults %q and the error %v", r.Faults, err)
	}
}
