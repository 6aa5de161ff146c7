package meetings

import (
	"context"
	"crypto/rand"
	"errors"
	"sync"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
)

// The workflows of the row "gated repairs". Each books its input, and then fails.
const (
	wiring   = "wiring"   // in a step that runs at most once
	shipping = "shipping" // in a step that keeps its key, until the piece is mended
)

// In gatedRepairs a script repairs failed runs before each order, and accepts no risk. So the gate meets each column,
// and in the column "upgrade" it meets the held feature level. It must refuse to wire the site's rent again, and must
// let a shipment continue with its key.
func gatedRepairs() row {
	var mended sync.Map // the cells share the row, so a key has the bank and the piece
	type key struct {
		bank  *bank
		piece string
	}
	define := func(w *world, name string) *workflows.Function[string, string] {
		step := workflows.NewStep(name, func(ctx context.Context, piece string) (string, error) {
			id := workflows.EffectID(ctx)
			if name == wiring {
				id = rand.Text() // this bank account drops no repeat
			}
			err := w.bank.book(ctx, id, piece)
			if _, ok := mended.Load(key{w.bank, piece}); !ok {
				err = workflows.Final(errors.New("the answer is lost"))
			}
			return piece, err
		}, workflows.StepOptions{Retry: workflows.Retry{Attempts: map[string]int{wiring: 1, shipping: 2}[name]}})
		return workflows.Define(name, 1, step.Do)
	}
	fail := func(s *site, workflow, name string) client.Run {
		s.pieces = append(s.pieces, &piece{name: name, want: 1})
		must(define(s.world, workflow).Start(s.ctx, s.Client, name, workflows.StartOptions{ID: name}))
		return s.awaitRun(name, workflows.Failed)
	}
	r := runs("gated repairs", goWorker(func(s *site) []workflows.Defined {
		return []workflows.Defined{s.paying(fulfil, s.charge().Do), define(s.world, wiring), define(s.world, shipping)}
	}))
	order := r.order
	r.order = func(s *site, p *piece) {
		rent, shipment := "rent-of-"+s.name, "shipment-of-"+p.name
		if s.bank.count(rent) == 0 {
			fail(s, wiring, rent)
		}
		s.refusesRepairs(rent)
		if len(s.stops) > 0 {
			fail(s, shipping, shipment)
			mended.Store(key{s.bank, shipment}, true)
			must(s.RetryFailedRun(s.ctx, client.RunID{ID: shipment}, "", ""))
			s.awaitRun(shipment, workflows.Completed)
		}
		order(s, p)
	}
	return r
}

// refusesRepairs checks that a run can be neither retried nor reset, unless retention has deleted it.
func (s *site) refusesRepairs(id string) {
	run, err := s.Client.Run(s.ctx, client.RunID{ID: id}, client.Linearizable)
	if event.CodeOf(err) == event.CodeNotFound {
		return
	}
	check(err)
	_, retry := s.RetryFailedRun(s.ctx, run.RunID, "", "")
	_, reset := s.ResetRun(s.ctx, run.RunID, client.Reset{Revision: run.History[0].From})
	for _, err := range []error{retry, reset} {
		if code := event.CodeOf(err); code != event.CodeCheckFailed && code != event.CodeNotFound {
			s.Errorf("a repair of %s: got %v, want a refusal", id, err)
		}
	}
}
