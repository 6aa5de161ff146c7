package workflows_test

import (
	"maps"
	"testing"
	"time"

	"github.com/edri-io/edri/workflows"
)

func TestARetryRefusesWorkThatOnlyAResetCanRepeat(t *testing.T) {
	// The first compensation fails, and the second succeeds.
	compensating := func(then func(workflows.Context) error) func(*mendable, workflows.Context) error {
		return func(s *mendable, ctx workflows.Context) error {
			workflows.Compensate(ctx, func(ctx workflows.Context) error {
				_, err := s.pay(ctx, "release", 0).Get(ctx)
				return err
			})
			_, _ = s.pay(ctx, "charge", 0).Get(ctx)
			workflows.Compensate(ctx, s.mail)
			return then(ctx)
		}
	}
	fail := func(workflows.Context) error { return workflows.NewError("sold_out", "nothing is left", nil) }
	charge := func(s *mendable, ctx workflows.Context) error {
		_, err := s.pay(ctx, "charge", time.Hour).Get(ctx)
		return err
	}
	chargeInBlock := func(s *mendable, ctx workflows.Context) error {
		ctx, cancel := workflows.WithTimeout(ctx, time.Minute)
		defer cancel()
		return charge(s, ctx)
	}
	const owed, inDoubt = "compensation_failed::1", "call_interrupted:charge:1"
	compensated, charged := map[string]int{"charge": 1, "mail": 1, "release": 1}, map[string]int{"charge": 1}
	for name, c := range map[string]struct {
		code       func(*mendable, workflows.Context) error
		timeout    time.Duration
		cancels    bool
		unfinished string
		books      map[string]int
	}{
		"a compensation after a failure": {code: compensating(fail), unfinished: owed, books: compensated},
		"a compensation after a cancel":  {code: compensating(sleepADay), cancels: true, unfinished: owed, books: compensated},
		"a compensation after a timeout": {code: compensating(sleepADay), timeout: time.Minute, unfinished: owed, books: compensated},
		"a step at the run's timeout":    {code: charge, timeout: time.Minute, unfinished: inDoubt, books: charged},
		"a step at a block's timeout":    {code: chargeInBlock, unfinished: inDoubt, books: charged},
	} {
		t.Run(name, func(t *testing.T) {
			s := newMendable()
			order := flowOf("order", func(ctx workflows.Context) (string, error) { return "", c.code(s, ctx) }, workflows.Options{GracePeriod: time.Hour})
			inWorld(t, func(w *world) {
				lastReport := w.watchReports()
				number, err := w.Start(workflows.Start{ID: "m", Type: "order", Input: []byte(`""`), Timeout: c.timeout})
				w.succeeds(err)
				if c.cancels {
					time.Sleep(time.Minute)
					w.succeeds(w.Cancel("m", ""))
				}
				w.wait("m")
				s.mended.Store(true)
				wantRefusal(w, w.Retry("m"), "reset it to an earlier point")
				wantRefusal(w, w.RetryFailed("m", []string{"charge", "mail"}, nil), "reset it to an earlier point")
				if got := lastReport(); got != c.unfinished {
					w.Errorf("the unfinished work is %q, want %q", got, c.unfinished)
				}
				if got := s.read(); !maps.Equal(got, c.books) || w.wait("m").Number != number {
					w.Errorf("books %v, want %v and no new run", got, c.books)
				}
			}, order)
		})
	}
}
