package workflows_test

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
)

// reportShop reserves, and then buys a report that is too large.
type reportShop struct {
	keyedBank
	events, eventBytes int // of the effects; without any, the result is too large
	bought             atomic.Int32
	mended             atomic.Bool
}

func (s *reportShop) buy(ctx workflows.Context) error {
	workflows.Compensate(ctx, func(ctx workflows.Context) error { return s.chargeAll(ctx, "release") })
	_, err := workflows.NewStep("buy", func(ctx context.Context, _ any) (string, error) {
		s.book(ctx, "pay")
		s.bought.Add(1)
		if s.mended.Load() {
			return "", nil
		}
		if s.events == 0 {
			return payload(maxPayload + 1), nil
		}
		for range s.events {
			workflows.Effects(ctx).Emit("reports", "bought", make([]byte, s.eventBytes))
		}
		return "", nil
	}).Do(ctx, nil)
	return err
}

func TestAStepThatReturnsTooMuchPausesItsRun(t *testing.T) {
	for name, s := range map[string]*reportShop{
		"result": {}, "one event": {events: 1, eventBytes: 2 << 20}, "all events": {events: 5, eventBytes: 1 << 20}, "many events": {events: 1001},
	} {
		t.Run(name, func(t *testing.T) {
			inWorldOfRules5(t, func(w *world) {
				w.start("shop", "r", nil)
				if reason, details := w.blockedBy("r"); reason != "step failed" || !strings.Contains(details, "too_large") || s.bought.Load() != 1 {
					w.Fatalf("after %d attempts: %s: %s", s.bought.Load(), reason, details)
				}
				s.mended.Store(true)
				w.succeeds(w.Retry("r"))
				completed[int](w, "r")
				s.has(w.T, "pay")
			}, shop(func(ctx workflows.Context) error {
				workflows.Go(ctx, func(ctx workflows.Context) (int, error) { return workflows.Signals[int](ctx, "never").Receive(ctx) })
				if err := s.buy(ctx); err != nil {
					return fmt.Errorf("buy: %v", err)
				}
				return nil
			}))
		})
	}
}

func TestCodeThatCatchesATooLargeResultMayFailAndCompensate(t *testing.T) {
	var s reportShop
	inWorldOfRules5(t, func(w *world) {
		w.start("shop", "r", nil)
		if r := w.wait("r"); r.Err == nil || r.Err.Type != "no report" || strings.Contains(r.Err.Message, "compensation") || s.bought.Load() != 1 {
			w.Errorf("after %d attempts: %v", s.bought.Load(), r.Err)
		}
		s.has(w.T, "pay release")
	}, shop(func(ctx workflows.Context) error { return workflows.NewError("no report", s.buy(ctx).Error(), nil) }))
}

func TestATooLargeResultPausesItsRunAfterAWaitToo(t *testing.T) {
	var s reportShop
	inWorldOfRules5(t, func(w *world) {
		w.start("shop", "r", nil)
		for range 2 {
			if reason, details := w.blockedBy("r"); reason != "too_large" || !strings.Contains(details, "result of step buy") || !strings.Contains(details, "docs/guides/blobs.md") {
				w.Fatalf("%s: %s", reason, details)
			}
			w.succeeds(w.Resume("r"))
		}
		w.blockedBy("r")
		s.has(w.T, "pay")
		w.succeeds(w.Cancel("r", "refunded"))
		w.succeeds(w.Resume("r"))
		w.wait("r")
		s.has(w.T, "pay release")
	}, shop(func(ctx workflows.Context) error {
		defer workflows.Sleep(ctx, time.Second)
		return s.buy(ctx)
	}))
}

func TestATooLargeInputOrOutputLosesNoCompensation(t *testing.T) {
	large := payload(maxPayload + 1)
	for name, end := range map[string]func(workflows.Context) (string, error){
		"output": func(workflows.Context) (string, error) { return large, nil },
		"child": func(ctx workflows.Context) (string, error) {
			return workflows.StartChildNamed[string](ctx, "ends", large, workflows.ChildOptions{}).Get(ctx)
		},
		"continue": func(workflows.Context) (string, error) { return "", workflows.ContinueAsNew(large) },
	} {
		t.Run(name, func(t *testing.T) {
			var bank keyedBank
			inWorld(t, func(w *world) {
				w.start("ends", "r", "")
				if name == "continue" {
					w.blockedBy("r")
					return
				}
				w.wait("r")
				bank.has(w.T, "refund")
			}, workflows.Define("ends", 1, func(ctx workflows.Context, _ string) (string, error) {
				workflows.Compensate(ctx, func(ctx workflows.Context) error { return bank.chargeAll(ctx, "refund") })
				return end(ctx)
			}))
		})
	}
}

func TestAStepsOwnTooLargeErrorFailsItsRun(t *testing.T) {
	store := workflows.NewStep("store", func(context.Context, any) (int, error) {
		return 0, workflows.Final(event.TooLarge("value in bytes", 2, 1))
	})
	inWorld(t, func(w *world) {
		w.start("shop", "r", nil)
		if r := w.wait("r"); r.Err == nil || r.Err.Type != workflows.ErrorTooLarge {
			w.Errorf("the run is %s: %v", r.Status, r.Err)
		}
	}, shop(func(ctx workflows.Context) error {
		_, err := store.Do(ctx, nil)
		return err
	}))
}

func TestCodeThatRefundsATooLargeResultMayReturnItsError(t *testing.T) {
	for _, how := range []string{"step", "compensation"} {
		t.Run(how, func(t *testing.T) {
			var s reportShop
			refund := func(ctx workflows.Context) error { return s.chargeAll(ctx, "refund") }
			inWorldOfRules5(t, func(w *world) {
				w.start("shop", "r", nil)
				<-time.After(time.Second)
				w.crash() // a replay must judge alike
				w.wait("r")
				s.has(w.T, "pay refund release")
			}, shop(func(ctx workflows.Context) error {
				err := s.buy(ctx)
				if how == "step" {
					_ = refund(ctx)
				} else {
					workflows.Compensate(ctx, refund)
				}
				return err
			}))
		})
	}
}

func TestATooLargeResultPausesARunWhoseCompensationWaits(t *testing.T) {
	var s reportShop
	inWorldOfRules5(t, func(w *world) {
		w.start("shop", "r", nil)
		w.blockedBy("r")
		s.has(w.T, "pay")
	}, shop(func(ctx workflows.Context) error {
		workflows.Compensate(ctx, func(ctx workflows.Context) error {
			_, err := workflows.Signals[int](ctx, "approved").Receive(ctx)
			return err
		})
		return s.buy(ctx)
	}))
}

func TestATooLargeResultPausesARunThatIsEnding(t *testing.T) {
	pay := workflows.NewStep("pay", func(ctx context.Context, _ any) (string, error) {
		<-ctx.Done()
		return payload(maxPayload + 1), nil
	})
	for name, want := range map[string]string{"canceled": "refund", "failed": "refund", "resumed": ""} {
		t.Run(name, func(t *testing.T) {
			var bank keyedBank
			inWorldOfRules5(t, func(w *world) {
				w.start("shop", "r", nil)
				<-time.After(time.Second)
				if name != "failed" {
					w.succeeds(w.Cancel("r", "not wanted"))
				}
				w.blockedBy("r")
				if name == "resumed" {
					w.succeeds(w.Resume("r"))
				} else {
					w.succeeds(w.CompleteStep(w.Context(), "r", "pay", 0, "receipt"))
				}
				w.wait("r")
				bank.has(w.T, want)
			}, shop(func(ctx workflows.Context) error {
				workflows.Go(ctx, func(ctx workflows.Context) (string, error) {
					receipt, err := pay.Do(ctx, nil)
					if err == nil {
						workflows.Compensate(ctx, func(ctx workflows.Context) error { return bank.chargeAll(ctx, "refund") })
					}
					return receipt, err
				})
				_ = workflows.Sleep(ctx, 10*time.Second)
				return workflows.NewError("sold out", "", nil)
			}))
		})
	}
}
