package decider_test

import (
	"reflect"
	"slices"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/decider"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/schema"
)

type (
	shelf struct{ stock map[string]int }
	taken struct{ Left map[string]int }
)

// newShelves has an Evolve that changes its state, and a Decide that does so too and returns a part of the state.
func newShelves(initial func() shelf) *decider.Decider[shelf, int, taken] {
	return &decider.Decider[shelf, int, taken]{
		Events:  []schema.Type{schema.Notification[taken]("taken")},
		Initial: initial,
		Evolve:  func(s shelf, _ taken) shelf { s.stock["cups"]--; return s },
		Decide: func(s shelf, count int) ([]taken, error) {
			s.stock["cups"] -= count
			return slices.Repeat([]taken{{s.stock}}, count), nil
		},
	}
}

func TestAChangeOfTheStateInDecideIsDiscarded(t *testing.T) {
	b := setup(t)
	shelves := newShelves(func() shelf { return shelf{map[string]int{"cups": 10}} })
	if a, err := shelves.Execute(b.ctx, b.c, "shelf", "", 2); err != nil || a.State.stock["cups"] != 8 {
		t.Errorf("got %+v, %v; want 8 cups", a, err)
	}
	for e, err := range b.c.Read(b.ctx, client.Query{Stream: "shelf"}) {
		if err != nil || string(e.Data) != `{"Left":{"cups":8}}` {
			t.Errorf("got %s, %v", e.Data, err)
		}
	}
	var effects managers.Effects
	b.must(shelves.Prepare(b.ctx, b.c, &effects, "shelf", "", 1))
	if a, err := shelves.Prepare(b.ctx, b.c, &effects, "shelf", "", 3); err != nil || a.State.stock["cups"] != 4 {
		t.Errorf("got %+v, %v; want 4 cups", a, err)
	}
	if events, err := shelves.Given().When(1); err != nil || !reflect.DeepEqual(events, []taken{{map[string]int{"cups": 9}}}) {
		t.Errorf("got %v, %v", events, err)
	}
}

func TestASharedInitialStateNeverLeaks(t *testing.T) {
	b := setup(t)
	full := shelf{map[string]int{"cups": 10}}
	shelves := newShelves(func() shelf { return full })
	shelves.Decide = func(shelf, int) ([]taken, error) { return []taken{{}}, nil }
	_, refused := shelves.Execute(b.ctx, b.c, "shelf/1", "", 1)
	_, later := shelves.Load(b.ctx, b.c, "shelf/2")
	if event.CodeOf(refused) != event.CodeInvalid || event.CodeOf(later) != event.CodeInvalid || b.revisionOf("shelf/1") != 0 {
		t.Errorf("got %v, and then %v", refused, later)
	}

	spare := make([]int, 0, 8)
	lists := decider.Decider[[]int, int, int]{
		Events:  []schema.Type{schema.Notification[int]("added")},
		Initial: func() []int { return spare },
		Evolve:  func(list []int, n int) []int { return append(slices.Clip(list), n) },
		Decide:  func([]int, int) ([]int, error) { return nil, nil },
	}
	b.must(lists.Given(1).When(0)) // sharing alone does no harm
	lists.Evolve = func(list []int, n int) []int { return append(list, n) }
	if _, err := lists.Given(1).When(0); event.CodeOf(err) != event.CodeInvalid {
		t.Errorf("an append into shared capacity: got %v, want invalid", err)
	}
}
