package workflows_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/workflows"
)

// keyedBank is a system outside that drops repeated idempotency keys.
type keyedBank struct {
	refuses atomic.Bool // its answers are lost

	mu    sync.Mutex
	books map[string]string // by effect id
}

func (b *keyedBank) book(ctx context.Context, what string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.books == nil {
		b.books = map[string]string{}
	}
	if _, known := b.books[workflows.EffectID(ctx)]; !known {
		b.books[workflows.EffectID(ctx)] = what
	}
}

func (b *keyedBank) idOf(what string) string {
	b.mu.Lock()
	defer b.mu.Unlock()
	for id, booked := range b.books {
		if booked == what {
			return id
		}
	}
	return ""
}

func (b *keyedBank) has(t *testing.T, want string) {
	t.Helper()
	b.mu.Lock()
	defer b.mu.Unlock()
	if got := strings.Join(slices.Sorted(maps.Values(b.books)), " "); got != want {
		t.Errorf("the bank has booked %.200q, want %.200q", got, want)
	}
}

// step books its input, and takes a minute to answer.
func (b *keyedBank) step(name string) workflows.Step[string, string] {
	return workflows.NewStep(name, func(ctx context.Context, what string) (string, error) {
		b.book(ctx, what)
		if b.refuses.Load() {
			return "", &workflows.Error{Type: "lost", Final: true}
		}
		select {
		case <-time.After(time.Minute):
			return what, nil
		case <-ctx.Done():
			return "", ctx.Err()
		}
	})
}

// shop returns a workflow whose code does not care for its input and result.
func shop(code func(workflows.Context) error) workflows.Defined {
	return workflows.Define("shop", 1, func(ctx workflows.Context, _ any) (int, error) { return 0, code(ctx) })
}

// chargeAll makes one charge after the other.
func (b *keyedBank) chargeAll(ctx workflows.Context, list ...string) error {
	for _, what := range list {
		if _, err := b.step("charge").Do(ctx, what); err != nil {
			return err
		}
	}
	return nil
}

func (b *keyedBank) shop(list ...string) workflows.Defined {
	return shop(func(ctx workflows.Context) error { return b.chargeAll(ctx, list...) })
}

// runShop runs the shop to its end. A second run with a cause is what a restore brings about.
func (w *world) runShop(id, cause, input string) {
	w.Helper()
	run, _, err := w.StartRun(w.Context(), workflows.Start{ID: id, Type: "shop", Cause: cause, Input: []byte(input)})
	if err != nil {
		w.Fatal(err)
	}
	completed[int](w, run.ID)
	time.Sleep(2 * time.Hour) // for the runs and events that it leaves
}

func TestTheSameCauseAndInputGiveTheSameEffectIDs(t *testing.T) {
	var bank keyedBank
	inWorld(t, func(w *world) {
		w.runShop("r/1", "invoice 7", `{"a":1,"b":2}`)
		w.runShop("r/2", "invoice 7", `{"b":2, "a":1}`)
		bank.has(t, "x")
		if id := bank.idOf("x"); !regexp.MustCompile(`^r/[0-9a-f]{32}$`).MatchString(id) {
			t.Errorf("the effect id is %q", id)
		}
		w.runShop("r", "invoice 8", `{"a":1,"b":2}`)
		w.runShop("r", "invoice 7", `{"a":1,"b":3}`)
		bank.has(t, "x x x")
		w.runShop("r", "", "1")
		w.runShop("r", "", "1")
		bank.has(t, "x x x x x")
		w.runShop("", "invoice 9", "1")
		w.runShop("", "invoice 9", "1")
		bank.has(t, "x x x x x x")
	}, bank.shop("x"))
}

func TestEffectIDsDoNotDependOnTheOrderOfBranches(t *testing.T) {
	var bank keyedBank
	buyers := []string{"ann", "bob", "ann"}
	inWorld(t, func(w *world) {
		w.runShop("r", "sale", "1")
		buyers = []string{"bob", "cy", "ann", "ann"}
		w.runShop("r", "sale", "1")
		bank.has(t, "ann ann bob cy")
	}, shop(func(ctx workflows.Context) error { return bank.chargeAll(ctx, buyers...) }))
}

func TestACauseReachesAllThatARunStarts(t *testing.T) {
	var bank keyedBank
	pay := workflows.Define("pay", 1, func(ctx workflows.Context, what string) (string, error) {
		if err := bank.chargeAll(ctx, what); err != nil || what != "child" {
			return "", err
		}
		return "", workflows.ContinueAsNew("continued")
	})
	effects := workflows.NewStep("effects", func(ctx context.Context, random string) (int, error) {
		workflows.Effects(ctx).Start("pay", "", "started")
		workflows.Effects(ctx).Emit("ledger", "now", random)
		return 0, nil
	})
	flow := shop(func(ctx workflows.Context) error {
		_, first := pay.RunChild(ctx, "child")
		_, second := pay.RunChild(ctx, "child")
		_, spawn := pay.Spawn(ctx, "spawned")
		_, step := effects.Do(ctx, workflows.NewID(ctx))
		return errors.Join(first, second, spawn, step, workflows.EmitAt(ctx, workflows.Now(ctx).Add(time.Second), "ledger", "later", 1))
	})
	inWorld(t, func(w *world) {
		for range 2 {
			w.runShop("", "sale", "1")
			bank.has(t, "child child continued continued spawned started")
		}
		seen := map[string]bool{}
		for _, e := range w.Stream("ledger") {
			seen[fmt.Sprint(e.Type, e.ID, string(e.Data), e.Extensions[event.AttrCorrelation])] = true
		}
		if len(seen) != 2 {
			t.Errorf("the two runs made the events %v, want the same two", seen)
		}
	}, flow, pay)
}

func TestAStepUnderWayKeepsItsEffectIDInADeploy(t *testing.T) {
	stop := func(w *world) { w.stop(); w.work() }
	for name, c := range map[string]struct {
		sleeps time.Duration // before the step
		after  time.Duration
		deploy func(*world)
	}{
		"a later step":                  {time.Second, 1100 * time.Millisecond, (*world).crash},
		"a first step, after a second":  {0, 1100 * time.Millisecond, (*world).crash},
		"a first step, at the shutdown": {0, time.Millisecond, stop},
	} {
		t.Run(name, func(t *testing.T) {
			var bank keyedBank
			code := func(isNew bool) []workflows.Defined {
				return []workflows.Defined{shop(func(ctx workflows.Context) error {
					_ = workflows.Sleep(ctx, c.sleeps)
					switch {
					case !isNew:
						return bank.chargeAll(ctx, "old")
					case workflows.Version(ctx, "fee", 0, 1) == 1:
						return bank.chargeAll(ctx, "fee", "new")
					}
					return bank.chargeAll(ctx, "new", "new") // the second is other work
				})}
			}
			inThisWorld(t, &world{flows: code(false), rules: replayrules.HashedIDs, cfg: workflows.Config{Grace: 100 * time.Millisecond}}, func(w *world) {
				w.start("shop", "r", nil)
				time.Sleep(c.after)
				w.flows = code(true)
				c.deploy(w)
				completed[int](w, "r")
				bank.has(t, "new old")
				w.runShop("next", "", "1")
				bank.has(t, "fee new new old")
			})
		})
	}
}

func TestAnotherStepInThePlaceOfARecordedOneGetsAnotherEffectID(t *testing.T) {
	var bank keyedBank
	inWorldOfRules5(t, func(w *world) {
		w.start("shop", "r", nil)
		time.Sleep(90 * time.Second)
		w.flows = []workflows.Defined{shop(func(ctx workflows.Context) error {
			first := bank.chargeAll(ctx, "a")
			_, err := bank.step("check").Do(ctx, "check")
			return errors.Join(first, err, bank.chargeAll(ctx, "b"))
		})}
		w.crash()
		completed[int](w, "r")
		bank.has(t, "a b check")
	}, bank.shop("a", "b"))
}

func TestTheEffectIDsOfManyStepsSurviveADeploy(t *testing.T) {
	slow.Test(t)
	const steps = 1200 // more than one event records
	var bank keyedBank
	code := func(what string) []workflows.Defined {
		return []workflows.Defined{shop(func(ctx workflows.Context) error {
			for range steps / 2 {
				bank.step("charge").Start(ctx, what)
				workflows.NewRequest[int, int]("quote", workflows.RequestOptions{Timeout: 2 * time.Hour}).Start(ctx, 1)
			}
			return workflows.Sleep(ctx, time.Hour)
		})}
	}
	inWorldOfRules5(t, func(w *world) {
		w.start("shop", "r", nil)
		synctest.Wait()
		w.flows = code("new")
		w.crash()
		completed[int](w, "r")
		if len(bank.books) != steps/2 {
			t.Errorf("%d effect ids, want %d", len(bank.books), steps/2)
		}
	}, code("old")...)
}

func TestARetryKeepsEffectIDsAndAResetMakesOthers(t *testing.T) {
	for name, rules := range map[string]uint32{"hashed": replayrules.HashedIDs, "counted": replayrules.AllInputs} {
		t.Run(name, func(t *testing.T) {
			var bank keyedBank
			inThisWorld(t, &world{flows: []workflows.Defined{bank.shop("old")}, rules: rules}, func(w *world) {
				bank.refuses.Store(true)
				w.start("shop", "r", nil)
				w.wait("r")
				w.flows = []workflows.Defined{bank.shop("new")}
				w.beginRunsWith(0)
				w.crash()
				retry := func() {
					if err := w.Retry("r"); err != nil {
						t.Fatal(err)
					}
					w.wait("r")
				}
				retry()
				retry()
				bank.has(t, "old")
				if _, err := w.Reset("r", 1); err != nil {
					t.Fatal(err)
				}
				w.wait("r")
				retry()
				bank.has(t, "new old")
			})
		})
	}
}

func TestAResetGivesARecordedStepAnotherEffectID(t *testing.T) {
	var bank keyedBank
	inWorld(t, func(w *world) {
		w.runShop("r", "sale", "1")
		if _, err := w.Reset("r", event.Revision(slices.Index(w.kinds("r"), workflows.KindStepCompleted)+1)); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		w.crash()
		completed[int](w, "r")
		bank.has(t, "a b b")
	}, bank.shop("a", "b"))
}

func TestAFirstStepKeepsItsEffectIDAfterACrash(t *testing.T) {
	for name, rules := range map[string]uint32{"hashed": 0, "counted": replayrules.AllInputs} {
		t.Run(name, func(t *testing.T) {
			var bank keyedBank
			inThisWorld(t, &world{flows: []workflows.Defined{bank.shop("x")}, rules: rules}, func(w *world) {
				w.start("shop", "r", nil)
				synctest.Wait()
				if counted := bank.idOf("x") == "r/1/1"; counted != (rules != 0) {
					t.Errorf("the effect id is %q", bank.idOf("x"))
				}
				w.beginRunsWith(0)
				w.crash()
				completed[int](w, "r")
				bank.has(t, "x")
			})
		})
	}
}

// Each program charges a few buyers, often the same, through steps and children. Then its cause comes again.
func TestCrashesNeverChangeAnEffectID(t *testing.T) {
	slow.Test(t)
	for seed := range uint64(20) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			var bank keyedBank
			var buyers []string
			var ways []int
			for range 8 {
				buyers = append(buyers, []string{"ann", "bob"}[random.IntN(2)])
				ways = append(ways, random.IntN(3))
			}
			pay := workflows.Define("pay", 1, bank.step("charge").Do)
			flow := shop(func(ctx workflows.Context) error {
				for i, buyer := range buyers {
					switch ways[i] {
					case 0:
						bank.step("charge").Start(ctx, buyer)
					case 1:
						pay.StartChild(ctx, buyer)
					default:
						_ = bank.chargeAll(ctx, buyer)
					}
				}
				return workflows.Sleep(ctx, time.Hour)
			})
			inWorld(t, func(w *world) {
				if _, err := w.Start(workflows.Start{ID: "r", Type: "shop", Cause: "sale"}); err != nil {
					t.Fatal(err)
				}
				for range 6 {
					time.Sleep(time.Millisecond << random.IntN(18))
					w.crash()
				}
				completed[int](w, "r")
				w.runShop("r", "sale", "")
				bank.has(t, strings.Join(slices.Sorted(slices.Values(buyers)), " "))
			}, flow, pay)
		})
	}
}
