package engine

import (
	"slices"
	"testing"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/workflows/engine/internal/rights"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// Beside older nodes apply asks for no rights. So the node where a start enters must.
func TestBeforeDeferredRightsAStartNeedsThemWhereItEnters(t *testing.T) {
	t.Parallel()
	var now int64
	p := newPlant(t, &now)
	p.Apply(core.FeatureCommit(3, 0))
	p.define("payroll", 1)
	p.begin(&edriv1.StartRun{Id: "a", Type: "payroll"})
	needed := func(o runop.Start, child bool) (verbs []core.Verb) {
		v := p.View()
		defer v.Close()
		o.ID, o.Type = []byte("a"), []byte("mine")
		rights, err := rights.ToStart(v, &o, child)
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range rights {
			if !r.Deferred && r.Name == "payroll" {
				verbs = append(verbs, r.Verb)
			}
		}
		return verbs
	}
	for _, c := range []struct {
		start runop.Start
		child bool
		want  []core.Verb
	}{
		{runop.Start{Conflict: runop.ConflictTerminate}, false, []core.Verb{core.Control}},
		{runop.Start{Conflict: runop.ConflictTerminate}, true, []core.Verb{core.Control}},
		{runop.Start{Conflict: runop.ConflictUse, Signal: &runop.Signal{}}, false, []core.Verb{core.Signal}},
		{runop.Start{Conflict: runop.ConflictUse}, false, []core.Verb{core.Start}},
		{runop.Start{}, true, nil},
	} {
		if got := needed(c.start, c.child); !slices.Equal(got, c.want) {
			t.Errorf("conflict %d, child %v: needs %v, want %v", c.start.Conflict, c.child, got, c.want)
		}
	}
	if seal := (core.Seal{Granted: core.Granted{}.Reset()}).Within(3); seal.Granted != nil {
		t.Error("older nodes would get a field that they do not know")
	}
}
