package workflows_test

import (
	"context"
	"testing"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
)

func TestResumingDoesNotRepeatAnAtMostOnceStep(t *testing.T) {
	s := newMendable()
	var made calls
	wire := workflows.NewStep("wire", func(ctx context.Context, _ string) (string, error) {
		s.book("", "wire", 1)
		if made.add("wire") == 1 {
			<-ctx.Done()
		}
		return "", ctx.Err()
	}, workflows.StepOptions{StartToClose: time.Minute, Retry: workflows.Retry{Attempts: 1, Exhausted: workflows.Pause}})
	inWorld(t, func(w *world) {
		w.start("order", "o", "")
		time.Sleep(time.Hour)
		wantRefusal(w, w.Resume("o"), "step wire runs at most once")
		wantRefusal(w, w.Retry("o"), "step wire runs at most once")
		s.ends(w, w.RetryFailed("o", []string{"wire"}, nil), map[string]int{"wire": 2})
	}, flowOf("order", func(ctx workflows.Context) (string, error) { return wire.Do(ctx, "") }))
}

func TestAChildWhoseParentFellBackIsRetriedOnlyByName(t *testing.T) {
	for child, id := range map[string]string{"letter": "c", "middle": "m"} {
		t.Run(child, func(t *testing.T) {
			s := newMendable()
			letter := flowOf("letter", func(ctx workflows.Context) (string, error) { return "", s.mail(ctx) })
			middle := flowOf("middle", func(ctx workflows.Context) (string, error) {
				return letter.RunChild(ctx, "", workflows.ChildOptions{ID: "c"})
			})
			order := flowOf("order", func(ctx workflows.Context) (string, error) {
				if _, err := workflows.StartChildNamed[string](ctx, child, "", workflows.ChildOptions{ID: id}).Get(ctx); err == nil {
					return "", nil
				}
				return s.pay(ctx, "courier", 2*time.Hour).Get(ctx)
			})
			inWorld(t, func(w *world) {
				w.start("order", "o", "")
				time.Sleep(time.Hour)
				s.mended.Store(true)
				wantRefusal(w, w.Retry("c"), "has gone on after the failure")
				w.wait("o")
				wantRefusal(w, w.Retry("c"), "--accept replaced")
				s.ends(w, w.RetryFailed("c", []string{"c"}, nil), map[string]int{"mail": 1, "courier": 1})
				completed[string](w, "c")
			}, order, middle, letter)
		})
	}
}

func TestARetryGoesBackBeforeACleanupThatIsNamed(t *testing.T) {
	for _, name := range []string{"order", "child"} {
		t.Run(name, func(t *testing.T) {
			s := newMendable()
			flows := []workflows.Defined{flowOf(name, func(ctx workflows.Context) (string, error) {
				err := s.mail(ctx)
				if err == nil {
					_, err = s.pay(ctx, "fee", 0).Get(ctx)
				}
				_, _ = s.pay(ctx, "tidy", 0).Get(ctx)
				return "", err
			})}
			refusal := "--accept undone"
			if name == "child" {
				flows = []workflows.Defined{parentOf(name), flows[0]}
				refusal = "child c did more work"
			}
			inWorld(t, func(w *world) {
				s.fail(w)
				wantRefusal(w, w.Retry("o"), refusal)
				s.ends(w, w.RetryFailed("o", []string{"tidy"}, nil), map[string]int{"mail": 1, "fee": 1, "tidy": 1})
			}, flows...)
		})
	}
}

func TestARetriedLoopGetsEachEventThatCameMeanwhile(t *testing.T) {
	slow.Test(t)
	for _, loop := range []string{"plain", "with a step", "with a timeout", "of other types"} {
		t.Run(loop, func(t *testing.T) {
			s := newMendable()
			types := []string{"paid", "paid", "paid", "paid"}
			if loop == "of other types" {
				types = []string{"paid", "packed", "shipped", "paid"}
			}
			collect := func(ctx workflows.Context) (got string, _ error) {
				for len(got) < len(types) {
					limited, cancel := workflows.WithCancel(ctx)
					if loop == "with a timeout" {
						limited, cancel = workflows.WithTimeout(ctx, time.Hour)
					}
					e, _ := workflows.NextEvent(limited, workflows.Match{Type: types[len(got)]}).Get(limited)
					cancel()
					got += e.Subject
					if loop == "with a step" {
						_, _ = workflows.NewStep("note", func(context.Context, string) (string, error) { return "", nil }).Do(ctx, "")
					}
				}
				return got, nil
			}
			order := flowOf("order", func(ctx workflows.Context) (string, error) {
				collected := workflows.Go(ctx, collect)
				if err := s.mail(ctx); err != nil {
					return "", err
				}
				return collected.Get(ctx)
			})
			inWorld(t, func(w *world) {
				send := func(i int) {
					time.Sleep(100 * time.Minute)
					w.Append("payments", event.Event{Type: types[i%4], Source: "/shop", Subject: string(rune('a' + i))})
				}
				s.fail(w)
				for i := range 3 {
					send(i)
				}
				err := w.Retry("o")
				for i := 3; i < 8; i++ {
					send(i)
				}
				if got := s.ends(w, err, map[string]int{"mail": 1}); got != "abcd" {
					t.Errorf("the loop got the events %q, want abcd", got)
				}
			}, order)
		})
	}
}

// The reaction takes a number. Without the failure, the later steps of another branch have lower ones.
func TestAReactionToAFailureSwapsNoEffectIDs(t *testing.T) {
	for _, reaction := range []string{"pay", "tell"} {
		t.Run(reaction, func(t *testing.T) {
			s := newMendable()
			first := map[string]string{}
			pay := func(ctx context.Context, whom string) (string, error) {
				s.mu.Lock()
				if id, ok := first[whom]; ok && id != workflows.EffectID(ctx) {
					t.Errorf("%s is paid under %s, and then under %s", whom, id, workflows.EffectID(ctx))
				}
				first[whom] = workflows.EffectID(ctx)
				s.mu.Unlock()
				s.book(workflows.EffectID(ctx), whom, 1)
				if !s.mended.Load() {
					<-ctx.Done()
				}
				return "", ctx.Err()
			}
			order := flowOf("order", func(ctx workflows.Context) (string, error) {
				payAfter := func(whom string, d time.Duration) *workflows.Future[string] {
					return workflows.Go(ctx, func(ctx workflows.Context) (string, error) {
						_ = workflows.Sleep(ctx, d)
						return workflows.NewStep("pay", pay).Do(ctx, whom)
					})
				}
				ann, bob := payAfter("ann", time.Hour), payAfter("bob", 2*time.Hour)
				day := workflows.Go(ctx, func(ctx workflows.Context) (string, error) { return "", sleepADay(ctx) })
				if err := s.mail(ctx); err != nil {
					workflows.NewStep(reaction, pay).Start(ctx, "penalty")
					_, _ = day.Get(ctx)
					return "", err
				}
				_, _ = ann.Get(ctx)
				_, _ = bob.Get(ctx)
				return workflows.NewStep("pay", pay).Do(ctx, "eve")
			})
			inWorld(t, func(w *world) {
				s.fail(w)
				s.ends(w, w.Retry("o"), map[string]int{"mail": 1, "penalty": 1, "ann": 1, "bob": 1, "eve": 1})
			}, order)
		})
	}
}

// Events come every 100 minutes. A loop that sleeps longer misses some of them without any failure too.
func TestARetriedLoopGetsTheEventsThatItsPausesAllow(t *testing.T) {
	for pause, want := range map[time.Duration]string{time.Hour: "abc", 2 * time.Hour: "ace"} {
		t.Run(want, func(t *testing.T) {
			s := newMendable()
			order := flowOf("order", func(ctx workflows.Context) (string, error) {
				collected := workflows.Go(ctx, func(ctx workflows.Context) (got string, _ error) {
					for range 3 {
						limited, cancel := workflows.WithTimeout(ctx, 1000*time.Hour)
						e, _ := workflows.NextEvent(limited, workflows.Match{Type: "paid"}).Get(limited)
						cancel()
						got += e.Subject
						_ = workflows.Sleep(ctx, pause)
					}
					return got, nil
				})
				if err := s.mail(ctx); err != nil {
					return "", err
				}
				return collected.Get(ctx)
			})
			inWorld(t, func(w *world) {
				s.fail(w)
				for _, subject := range "abcde" {
					time.Sleep(100 * time.Minute)
					w.Append("payments", event.Event{Type: "paid", Source: "/shop", Subject: string(subject)})
				}
				if got := s.ends(w, w.Retry("o"), map[string]int{"mail": 1}); got != want {
					t.Errorf("with pauses of %v the loop got %q, want %q", pause, got, want)
				}
			}, order)
		})
	}
}

func TestARefusedRetryNamesAllThatItNeeds(t *testing.T) {
	s := newMendable()
	order := flowOf("order", func(ctx workflows.Context) (string, error) {
		s.pay(ctx, "wire", time.Hour, atMostOnce)
		err := s.mail(ctx)
		_, _ = s.pay(ctx, "tidy", 0).Get(ctx)
		return "", err
	})
	inWorld(t, func(w *world) {
		s.fail(w)
		wantRefusal(w, w.Retry("o"), "--accept undone --repeat 'o#1'")
		s.ends(w, w.RetryFailed("o", []string{"tidy", "o#1"}, nil), map[string]int{"mail": 1, "wire": 1, "tidy": 1})
	}, order)
}
