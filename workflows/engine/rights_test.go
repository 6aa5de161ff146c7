package engine

import (
	"slices"
	"testing"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
)

// Beside older nodes apply asks for no rights. So the node where a start enters must.
func TestBeforeDeferredRightsAStartNeedsThemWhereItEnters(t *testing.T) {
	t.Parallel()
	var now int64
	p := newPlant(t, &now)
	p.raw(core.FeatureCommit(3, 0))
	p.define("payroll", 1)
	p.begin(&edriv1.StartRun{Id: "a", Type: "payroll"})
	needed := func(o startOp, child bool) (verbs []core.Verb) {
		v := p.View()
		defer v.Close()
		o.id, o.typ = []byte("a"), []byte("mine")
		rights, err := starts(v, &o, child)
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
		start startOp
		child bool
		want  []core.Verb
	}{
		{startOp{conflict: conflictTerminate}, false, []core.Verb{core.Control}},
		{startOp{conflict: conflictTerminate}, true, []core.Verb{core.Control}},
		{startOp{conflict: conflictUse, signal: &signal{}}, false, []core.Verb{core.Signal}},
		{startOp{conflict: conflictUse}, false, []core.Verb{core.Start}},
		{startOp{}, true, nil},
	} {
		if got := needed(c.start, c.child); !slices.Equal(got, c.want) {
			t.Errorf("conflict %d, child %v: needs %v, want %v", c.start.conflict, c.child, got, c.want)
		}
	}
	if seal := (core.Seal{Granted: core.Granted{}.Reset()}).Within(3); seal.Granted != nil {
		t.Error("older nodes would get a field that they do not know")
	}
}
