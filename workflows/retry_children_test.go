package workflows_test

import (
	"testing"
	"time"

	"github.com/edri-io/edri/workflows"
)

func TestARetryContinuesACanceledChildThatHasUndoneNothing(t *testing.T) {
	for _, child := range []string{"payout", "middle"} {
		t.Run(child, func(t *testing.T) {
			s := newMendable()
			payout := flowOf("payout", func(ctx workflows.Context) (string, error) {
				_, _ = s.pay(ctx, "wire", 0, atMostOnce).Get(ctx)
				return s.pay(ctx, "fee", time.Hour).Get(ctx)
			})
			middle := flowOf("middle", func(ctx workflows.Context) (string, error) { return payout.RunChild(ctx, "") })
			inWorld(t, func(w *world) {
				s.fail(w)
				s.ends(w, w.Retry("o"), map[string]int{"mail": 1, "wire": 1, "fee": 1})
			}, s.beside(child, workflows.ChildOptions{OnClose: workflows.CloseCancel}), middle, payout)
		})
	}
}

func TestARetryAsksAboutAnAtMostOnceStepOfAChildThatStartsAfresh(t *testing.T) {
	s := newMendable()
	payout := flowOf("payout", func(ctx workflows.Context) (string, error) { return s.pay(ctx, "wire", time.Hour, atMostOnce).Get(ctx) })
	trip := s.trip(func(ctx workflows.Context) error {
		_, err := payout.RunChild(ctx, "")
		return err
	})
	inWorld(t, func(w *world) {
		s.fail(w)
		wantRefusal(w, w.Retry("o"), "step wire runs at most once")
		s.ends(w, w.RetryFailed("o", []string{"o#1"}, nil), map[string]int{"mail": 1, "charge": 2, "refund": 1, "wire": 2})
	}, s.beside("trip", workflows.ChildOptions{OnClose: workflows.CloseCancel}), trip, payout)
}

func TestARunBelowACompensatedChildIsNotRetriedAlone(t *testing.T) {
	s := newMendable()
	letter := flowOf("letter", func(ctx workflows.Context) (string, error) { return "", s.mail(ctx) })
	letters := make(chan string, 1)
	trip := s.trip(func(ctx workflows.Context) error {
		child := workflows.StartChildNamed[string](ctx, "letter", "", workflows.ChildOptions{})
		select {
		case letters <- child.ID:
		default:
		}
		_, err := child.Get(ctx)
		return err
	})
	inWorld(t, func(w *world) {
		s.fail(w)
		first := <-letters
		wantRefusal(w, w.Retry(first), "has compensated")
		s.ends(w, w.retryRepeating("o"), map[string]int{"mail": 2, "charge": 2, "refund": 1})
		wantRefusal(w, w.Retry(first), "not needed any more")
	}, parentOf("trip"), trip, letter)
}

func TestOneRetryMendsAllChildrenThatFailedAlike(t *testing.T) {
	s := newMendable()
	letter := flowOf("letter", func(ctx workflows.Context) (string, error) { return "", s.mail(ctx) })
	order := flowOf("order", func(ctx workflows.Context) (string, error) {
		later := workflows.StartChildNamed[string](ctx, "letter", "", workflows.ChildOptions{Delay: 30 * time.Second, OnClose: workflows.CloseAbandon})
		if _, err := letter.RunChild(ctx, ""); err != nil {
			return "", err
		}
		return later.Get(ctx)
	})
	inWorld(t, func(w *world) {
		s.fail(w)
		s.ends(w, w.Retry("o"), map[string]int{"mail": 2})
	}, order, letter)
}
