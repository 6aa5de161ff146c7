package workflows_test

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"testing"
	"time"

	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
)

// tripPart is a node of a random program. Its steps and timers take whole seconds.
type tripPart struct {
	Kind, Name string
	Takes      time.Duration
	Stubborn   bool // its step succeeds despite a cancel
	Parts      []tripPart
}

func drawTrip(r *rand.Rand, name string, depth int) tripPart {
	p := tripPart{Name: name, Takes: time.Duration(1+r.IntN(3)) * time.Second, Stubborn: r.IntN(3) > 0}
	if depth == 0 {
		p.Kind = []string{"book", "book", "book", "book", "book", "sleep", "sleep", "fail"}[r.IntN(8)]
		return p
	}
	p.Kind = []string{"series", "all", "race", "timeout", "lock", "child", "catch"}[r.IntN(7)]
	for i := range 2 {
		p.Parts = append(p.Parts, drawTrip(r, fmt.Sprint(name, ".", i), depth-1))
	}
	return p
}

type tripEntry struct {
	Name     string
	Amount   int
	Stubborn bool
}

// trip is one run of a random program.
type trip struct {
	enter  workflows.Step[tripEntry, int]
	booked []string
}

func defineTrip(books *ledger) workflows.Defined {
	enter := workflows.NewStep("enter", func(ctx context.Context, e tripEntry) (int, error) {
		select {
		case <-time.After(time.Second):
		case <-ctx.Done():
			if !e.Stubborn {
				return 0, ctx.Err()
			}
			<-time.After(time.Millisecond)
		}
		books.book("", e.Name, e.Amount)
		return 0, nil
	})
	return workflows.Define("trip", 1, func(ctx workflows.Context, p tripPart) ([]string, error) {
		t := &trip{enter: enter}
		err := t.series(ctx, p.Parts)
		return t.booked, err
	})
}

func (t *trip) undo(ctx workflows.Context, name string) error {
	_, err := t.enter.Do(ctx, tripEntry{Name: name, Amount: -1})
	return err
}

func (t *trip) compensate(ctx workflows.Context, name string) {
	t.booked = append(t.booked, name)
	workflows.Compensate(ctx, func(ctx workflows.Context) error { return t.undo(ctx, name) })
}

func (t *trip) series(ctx workflows.Context, parts []tripPart) error {
	for _, p := range parts {
		if err := t.do(ctx, p); err != nil {
			return err
		}
	}
	return nil
}

func (t *trip) do(ctx workflows.Context, p tripPart) (err error) {
	switch p.Kind {
	case "sleep":
		return workflows.Sleep(ctx, p.Takes)
	case "fail":
		return workflows.NewError("full", "no room", nil)
	case "book", "lock":
		if _, err := t.enter.Do(ctx, tripEntry{p.Name, 1, p.Stubborn}); err != nil {
			return err
		}
		if p.Kind == "book" {
			t.compensate(ctx, p.Name)
			return nil
		}
		defer func() { err = cmp.Or(err, t.undo(workflows.WithoutCancel(ctx), p.Name)) }()
	case "timeout":
		limited, cancel := workflows.WithTimeout(ctx, p.Takes)
		defer cancel()
		ctx = limited
	case "catch":
		if t.do(ctx, p.Parts[0]) == nil {
			return nil
		}
		return t.do(ctx, p.Parts[1])
	case "child":
		booked, err := workflows.StartChildNamed[[]string](ctx, "trip", p, workflows.ChildOptions{OnClose: workflows.CloseCancel}).Get(ctx)
		for _, name := range booked {
			t.compensate(ctx, name)
		}
		return err
	case "all", "race":
		return t.together(ctx, p)
	}
	return t.series(ctx, p.Parts)
}

func (t *trip) together(ctx workflows.Context, p tripPart) error {
	var branches []workflows.Awaitable
	for _, part := range p.Parts {
		branches = append(branches, workflows.Go(ctx, func(ctx workflows.Context) (int, error) { return 0, t.do(ctx, part) }))
	}
	first, err := workflows.First(ctx, branches...)
	if err == nil && p.Kind == "race" { // a failure leaves the other branch behind
		err = workflows.All(ctx, branches[first])
	}
	if err != nil {
		return err
	}
	return workflows.All(ctx, branches...)
}

// withoutCatchInChildren keeps children from succeeding with branches left, which a success abandons.
func withoutCatchInChildren(p *tripPart, inChild bool) {
	if inChild && p.Kind == "catch" {
		p.Kind = "series"
	}
	for i := range p.Parts {
		withoutCatchInChildren(&p.Parts[i], inChild || p.Kind == "child")
	}
}

func TestACancelAtAnyPointUndoesEachBookingOnce(t *testing.T) {
	t.Parallel()
	seeds := uint64(50)
	if slow.Shortened(t) {
		seeds = 5
	}
	if os.Getenv("EDRI_SOAK") != "" {
		seeds = 1000
	}
	for seed := range seeds {
		program := tripPart{Parts: []tripPart{drawTrip(rand.New(rand.NewPCG(seed, 0)), "p", 3), {Kind: "fail"}}}
		withoutCatchInChildren(&program, false)
		books := newLedger()
		flow := defineTrip(books)
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inWorld(t, func(w *world) {
				for at, ended := time.Duration(0), false; !ended; at += time.Second / 2 {
					w.start("trip", "t", program)
					<-time.After(at)
					ended = w.Cancel("t", "enough") != nil
					r := w.wait("t")
					for name, balance := range books.read() {
						if balance != 0 {
							w.Fatalf("after a cancel at %v, %s has the balance %d: %+v\n%v", at, name, balance, program, w.kinds("t"))
						}
					}
					if err := workflows.Check(flow, w.Recorded(r.Number)); err != nil {
						w.Fatalf("replay after a cancel at %v: %v", at, err)
					}
				}
			}, flow)
		})
	}
}
