package workflows_test

import (
	"context"
	"errors"
	"maps"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/workflows"
)

// mendable has the steps of a shop whose mail is broken until it is mended.
type mendable struct {
	*ledger
	mended atomic.Bool
}

func newMendable() *mendable { return &mendable{ledger: newLedger()} }

// mail books "mail", and fails after a minute.
func (s *mendable) mail(ctx workflows.Context) error {
	_, err := workflows.NewStep("mail", func(ctx context.Context, _ string) (string, error) {
		s.book(workflows.EffectID(ctx), "mail", 1)
		time.Sleep(time.Minute)
		if !s.mended.Load() {
			return "", errors.New("no mail")
		}
		return "", nil
	}, twice).Do(ctx, "")
	return err
}

// pay books its name at once, and answers later.
func (s *mendable) pay(ctx workflows.Context, name string, takes time.Duration, options ...workflows.StepOptions) *workflows.Future[string] {
	return workflows.NewStep(name, func(ctx context.Context, _ string) (string, error) {
		s.book(workflows.EffectID(ctx), name, 1)
		select {
		case <-time.After(takes):
		case <-ctx.Done():
		}
		return "paid", ctx.Err()
	}, options...).Start(ctx, "")
}

// trip charges, calls then, and refunds slowly if that fails.
func (s *mendable) trip(then func(workflows.Context) error) *workflows.Function[string, string] {
	return flowOf("trip", func(ctx workflows.Context) (string, error) {
		_, _ = s.pay(ctx, "charge", 0).Get(ctx)
		workflows.Compensate(ctx, func(ctx workflows.Context) error {
			_ = workflows.Sleep(ctx, time.Hour)
			_, err := s.pay(ctx, "refund", 0).Get(ctx)
			return err
		})
		return "booked", then(ctx)
	})
}

// beside returns the workflow "order", which sends mail while a child runs.
func (s *mendable) beside(child string, options workflows.ChildOptions) workflows.Defined {
	return flowOf("order", func(ctx workflows.Context) (string, error) {
		started := workflows.StartChildNamed[string](ctx, child, "", options)
		if err := s.mail(ctx); err != nil {
			return "", err
		}
		return started.Get(ctx)
	})
}

// fail starts the run "o", waits for its failure, and mends the mail.
func (s *mendable) fail(w *world) {
	w.Helper()
	w.start("order", "o", "")
	if r := w.wait("o"); r.Status != workflows.Failed {
		w.Fatalf("the run is %s", r.Status)
	}
	time.Sleep(time.Minute)
	s.mended.Store(true)
}

// ends checks the error of a repair, and the books once "o" has completed. It returns the result.
func (s *mendable) ends(w *world, repair error, want map[string]int) string {
	w.Helper()
	if repair != nil {
		w.Fatal(repair)
	}
	result := completed[string](w, "o")
	if got := s.read(); !maps.Equal(got, want) {
		w.Errorf("books %v, want %v", got, want)
	}
	r, _ := w.Look("o")
	if err := workflows.Check(w.flows[0], w.Recorded(r.Number)); err != nil {
		w.Errorf("replay: %v", err)
	}
	return result
}

func flowOf(name string, f func(workflows.Context) (string, error), options ...workflows.Options) *workflows.Function[string, string] {
	return workflows.Define(name, 1, func(ctx workflows.Context, _ string) (string, error) { return f(ctx) }, options...)
}

func parentOf(child string) workflows.Defined {
	return flowOf("order", func(ctx workflows.Context) (string, error) {
		return workflows.StartChildNamed[string](ctx, child, "", workflows.ChildOptions{ID: "c", OnClose: workflows.CloseCancel}).Get(ctx)
	})
}

func sleepADay(ctx workflows.Context) error { return workflows.Sleep(ctx, 24*time.Hour) }

func wantRefusal(w *world, err error, text string) {
	w.Helper()
	if event.CodeOf(err) != event.CodeCheckFailed || !strings.Contains(err.Error(), text) {
		w.Errorf("got %v, want check_failed with %q", err, text)
	}
}

func TestARetryAsksAboutAnAtMostOnceStepOfAChild(t *testing.T) {
	s := newMendable()
	payout := flowOf("payout", func(ctx workflows.Context) (string, error) { return s.pay(ctx, "wire", time.Hour, atMostOnce).Get(ctx) })
	inWorld(t, func(w *world) {
		s.fail(w)
		wantRefusal(w, w.Retry("o"), "step wire runs at most once")
		wantRefusal(w, w.RetryFailed("o", []string{"mail"}, nil), "--repeat 'c#1'")
		if got := s.ends(w, w.RetryFailed("o", nil, map[string]string{"c#1": `"by phone"`}), map[string]int{"mail": 1, "wire": 1}); got != "by phone" {
			t.Errorf("result %q", got)
		}
	}, s.beside("payout", workflows.ChildOptions{ID: "c"}), payout)
}

func TestARetryKeepsTheDelayOfAChild(t *testing.T) {
	s := newMendable()
	clock := flowOf("clock", func(ctx workflows.Context) (string, error) { return workflows.Now(ctx).UTC().Format("15:04"), nil })
	inWorldOfRules5(t, func(w *world) {
		s.fail(w)
		time.Sleep(2 * time.Hour)
		if got := s.ends(w, w.Retry("o"), map[string]int{"mail": 1}); got != "05:00" {
			t.Errorf("the child began at %s", got)
		}
	}, s.beside("clock", workflows.ChildOptions{Delay: 5 * time.Hour}), clock)
}

func TestARetryAsksAboutAForgottenChild(t *testing.T) {
	s := newMendable()
	payout := flowOf("payout", func(ctx workflows.Context) (string, error) { return s.pay(ctx, "pay", time.Hour).Get(ctx) },
		workflows.Options{RetentionAge: time.Hour})
	inWorld(t, func(w *world) {
		s.fail(w)
		time.Sleep(3 * time.Hour)
		wantRefusal(w, w.Retry("o"), "child c is forgotten")
		s.ends(w, w.RetryFailed("o", nil, map[string]string{"c": `"paid"`}), map[string]int{"mail": 1, "pay": 1})
	}, s.beside("payout", workflows.ChildOptions{ID: "c", OnClose: workflows.CloseAbandon}), payout)
}

func TestARetryLetsACanceledChildRefundAndChargesAnew(t *testing.T) {
	s := newMendable()
	inWorld(t, func(w *world) {
		s.fail(w)
		s.ends(w, w.retryRepeating("o"), map[string]int{"mail": 1, "charge": 2, "refund": 1})
	}, s.beside("trip", workflows.ChildOptions{OnClose: workflows.CloseCancel}), s.trip(sleepADay))
}

func TestARetryChargesAnewWhatAChildHasCompensated(t *testing.T) {
	s := newMendable()
	inWorld(t, func(w *world) {
		s.fail(w)
		s.ends(w, w.retryRepeating("o"), map[string]int{"mail": 2, "charge": 2, "refund": 1})
	}, parentOf("trip"), s.trip(s.mail))
}

// "Retry all" finds a failed child and its failed parent, in any order.
func TestWorkThatARetryHasFinishedIsNotRetriedAgain(t *testing.T) {
	for _, order := range []string{"parent first", "child first", "child ends first"} {
		t.Run(order, func(t *testing.T) {
			s := newMendable()
			var mails atomic.Int32
			letter := flowOf("letter", func(ctx workflows.Context) (string, error) {
				if err := s.mail(ctx); err != nil {
					return "", err
				}
				return workflows.NewStep("count", func(context.Context, string) (string, error) {
					mails.Add(1)
					return "sent", nil
				}).Do(ctx, "")
			})
			inWorld(t, func(w *world) {
				s.fail(w)
				if order != "parent first" {
					if err := w.Retry("c"); err != nil {
						t.Fatal(err)
					}
				}
				if order == "child ends first" {
					w.wait("c")
				}
				s.ends(w, w.Retry("o"), map[string]int{"mail": 1})
				if err := w.Retry("c"); err == nil || mails.Load() != 1 {
					t.Errorf("another retry of the child: %v, after %d mails", err, mails.Load())
				}
			}, parentOf("letter"), letter)
		})
	}
}

func TestARunThatARequestHasFailedIsRetried(t *testing.T) {
	s := newMendable()
	var made calls
	order := flowOf("order", func(ctx workflows.Context) (string, error) {
		return workflows.NewRequest[string, string]("quote", workflows.RequestOptions{Retry: workflows.Retry{Attempts: 2}}).Do(ctx, "")
	})
	inWorld(t, func(w *world) {
		w.Handle("quote", func(event.Event) (any, error) {
			if made.add("quote") < 4 { // so it needs all its attempts again
				return nil, errors.New("down")
			}
			return "7", nil
		})
		s.fail(w)
		s.ends(w, w.Retry("o"), nil)
	}, order)
}

func TestARunThatAFullQueueHasFailedIsRetried(t *testing.T) {
	s := newMendable()
	queued := workflows.StepOptions{Queue: testQueue("bank", workflows.Limits{AtOnce: 1, MaxWaiting: 1})}
	order := flowOf("order", func(ctx workflows.Context) (string, error) { return s.pay(ctx, "charge", time.Hour, queued).Get(ctx) })
	inWorld(t, func(w *world) {
		for _, id := range []string{"holds", "waits"} {
			w.start("order", id, "")
			time.Sleep(time.Minute)
		}
		s.fail(w)
		w.wait("waits")
		s.ends(w, w.Retry("o"), map[string]int{"charge": 3})
	}, order)
}

func TestARetryIsRefusedAfterARefundThatIsNoCompensation(t *testing.T) {
	s := newMendable()
	manual := flowOf("manual", func(ctx workflows.Context) (string, error) {
		err := s.mail(ctx)
		if err != nil {
			_, _ = s.pay(ctx, "refund", 0).Get(ctx)
		}
		return "", err
	})
	inWorld(t, func(w *world) {
		s.fail(w)
		wantRefusal(w, w.Retry("c"), "did more than end")
		wantRefusal(w, w.Retry("o"), "child c did more work")
		s.ends(w, w.RetryFailed("o", []string{"c"}, nil), map[string]int{"mail": 2, "refund": 1})
	}, parentOf("manual"), manual)
}

func TestRetriesKeepTheIDsOfAnOlderRun(t *testing.T) {
	s := newMendable()
	order := flowOf("order", func(ctx workflows.Context) (string, error) { return "", s.mail(ctx) })
	inThisWorld(t, &world{flows: []workflows.Defined{order}, rules: replayrules.EachInput}, func(w *world) {
		w.start("order", "o", "")
		w.wait("o")
		w.beginRunsWith(0)
		w.crash()
		if err := w.Retry("o"); err != nil {
			t.Fatal(err)
		}
		w.wait("o")
		s.mended.Store(true)
		s.ends(w, w.Retry("o"), map[string]int{"mail": 1})
	})
}

func resetToStart(w *world) error {
	time.Sleep(time.Minute)
	_, err := w.Reset("o", 1)
	return err
}

func TestAResetLetsACanceledChildRefundAndChargesAnew(t *testing.T) {
	s := newMendable()
	inWorld(t, func(w *world) {
		w.start("order", "o", "")
		s.ends(w, resetToStart(w), map[string]int{"charge": 2, "refund": 1})
	}, parentOf("trip"), s.trip(sleepADay))
}

func TestAResetLeavesSpawnedRunsAndAbandonedChildrenAlone(t *testing.T) {
	s := newMendable()
	trip := s.trip(sleepADay)
	order := flowOf("order", func(ctx workflows.Context) (string, error) {
		if _, err := trip.Spawn(ctx, ""); err != nil {
			return "", err
		}
		return trip.RunChild(ctx, "", workflows.ChildOptions{OnClose: workflows.CloseAbandon})
	})
	inWorld(t, func(w *world) {
		w.start("order", "o", "")
		s.ends(w, resetToStart(w), map[string]int{"charge": 4})
	}, order, trip)
}

func TestAResetPutsAttributesAndTheQueueKeyBack(t *testing.T) {
	order := flowOf("order", func(ctx workflows.Context) (string, error) {
		err := sleepADay(ctx)
		workflows.Upsert(ctx, map[string]any{"desk": "late", "state": "approved"})
		return "", err
	}, workflows.Options{
		Attributes: map[string]workflows.AttributeType{"desk": "string", "state": "string"},
		Queue:      testQueue("desks", workflows.Limits{AtOncePerKey: 1}), KeyAttribute: "desk",
	})
	inWorld(t, func(w *world) {
		early := map[string]any{"desk": "early"}
		start := func(id string) {
			if _, err := w.Start(workflows.Start{ID: id, Type: "order", Attributes: early}); err != nil {
				t.Fatal(err)
			}
		}
		start("o")
		w.wait("o")
		if err := resetToStart(w); err != nil {
			t.Fatal(err)
		}
		start("behind")
		time.Sleep(time.Hour)
		if got := w.Attributes("o"); !maps.Equal(got, early) {
			t.Errorf("attributes %v, want %v", got, early)
		}
		if kinds := w.kinds("behind"); len(kinds) != 1 {
			t.Errorf("a second run of the key has begun: %v", kinds)
		}
	}, order)
}
