package consoletest

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/workflows"
)

// Shop runs the workflow order, which charges and then ships. It refunds if it cannot ship.
type Shop struct {
	t      *testing.T
	client *client.Client
	order  *workflows.Function[string, int]
	orders int

	mended  atomic.Bool
	charges atomic.Int32
}

// OpenShop starts the shop's worker, which ends with the test.
func OpenShop(t *testing.T, c *client.Client) *Shop {
	s := &Shop{t: t, client: c}
	s.order = workflows.Define("order", 1, s.run)
	runner, err := workflows.NewRunner(workflows.Config{Logger: slog.New(slog.DiscardHandler)}, s.order)
	if err != nil {
		t.Fatal(err)
	}
	var worker sync.WaitGroup
	worker.Go(func() { _ = runner.Run(t.Context(), c) }) // it ends with the test
	t.Cleanup(worker.Wait)
	return s
}

func (s *Shop) run(ctx workflows.Context, trouble string) (int, error) {
	if _, err := s.step("charge").Do(ctx, trouble); err != nil {
		return 0, err
	}
	workflows.Compensate(ctx, func(ctx workflows.Context) error {
		_, err := s.step("refund").Do(ctx, trouble)
		return err
	})
	if err := workflows.Sleep(ctx, time.Millisecond); err != nil {
		return 0, err
	}
	if trouble == "panic" && !s.mended.Load() {
		panic("the order has no address")
	}
	if trouble == "error" && !s.mended.Load() {
		return 0, errors.New("sold out")
	}
	return s.step("ship").Do(ctx, trouble)
}

func (s *Shop) step(name string) workflows.Step[string, int] {
	return workflows.NewStep(name, func(_ context.Context, trouble string) (int, error) {
		if trouble == name && !s.mended.Load() {
			return 0, workflows.Final(errors.New("the gateway answers with status 503"))
		}
		if name == "charge" {
			s.charges.Add(1)
		}
		return 0, nil
	})
}

// Order starts some orders, and waits until they have failed. The trouble is the name of the step that fails. After
// the charge, the trouble "panic" pauses the run, and "error" makes the workflow's own code fail.
func (s *Shop) Order(trouble string, count int) (runs []client.RunID) {
	s.t.Helper()
	for range count {
		s.orders++
		id := fmt.Sprint("order-", s.orders)
		if _, err := s.order.Start(s.t.Context(), s.client, trouble, workflows.StartOptions{ID: id}); err != nil {
			s.t.Fatal(err)
		}
		runs = append(runs, s.awaitFailure(id))
	}
	return runs
}

func (s *Shop) awaitFailure(id string) client.RunID {
	s.t.Helper()
	for end := time.Now().Add(time.Minute); ; time.Sleep(10 * time.Millisecond) {
		r, err := s.client.Run(s.t.Context(), client.RunID{ID: id}, client.Linearizable)
		if r.Status == workflows.Failed || r.Paused {
			return r.RunID
		}
		if err != nil || time.Now().After(end) {
			s.t.Fatalf("run %s has not failed: it is %s (%v)", id, r.Status, err)
		}
	}
}

// Mend ends all troubles.
func (s *Shop) Mend() { s.mended.Store(true) }

// Charges counts the charges that have succeeded.
func (s *Shop) Charges() int { return int(s.charges.Load()) }
