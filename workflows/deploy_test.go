package workflows_test

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/internal/hooks"
)

// script returns a workflow that executes a list of words, and the children that it may start.
//
//	NAME:INPUT           a step that takes a minute; with & it is not awaited before the end
//	once.NAME:INPUT      an at-most-once step
//	flaky.NAME:INPUT     a step that fails for ever after it has booked the input "b"
//	final.NAME:INPUT     a step that fails the run after it has booked the input "b"
//	request.NAME:INPUT   a request
//	child.NAME:INPUT     a child that books its input, and books "undo" and its input if it is canceled
//	named.NAME:INPUT     such a child, with its input in its id
//	queued.NAME:INPUT    a step in a queue for one step at a time
//	event.NAME:BY        a wait for an event, whose approver is then booked
//	batch:N              books the next N signals "item" in one step
//	go, sleep, continue  waits for the signal "go"; sleeps for a day; continues as new once
//	version              books "new" behind a Version
func (b *keyedBank) script(list string) []workflows.Defined {
	shop := workflows.Define("shop", 1, func(ctx workflows.Context, continued bool) (int, error) {
		var started []workflows.Awaitable
		for word := range strings.FieldsSeq(list) {
			if word == "continue" && !continued {
				return 0, workflows.ContinueAsNew(true)
			}
			if continued {
				break
			}
			word, goesOn := strings.CutSuffix(word, "&")
			name, input, _ := strings.Cut(word, ":")
			if goesOn {
				started = append(started, workflows.Go(ctx, func(ctx workflows.Context) (any, error) { return nil, b.execute(ctx, name, input) }))
				_ = workflows.Await(ctx, turnOf(new(int)))
			} else if err := b.execute(ctx, name, input); err != nil {
				return 0, err
			}
		}
		return 0, workflows.All(ctx, started...)
	})
	child := func(ctx workflows.Context, what string) (string, error) {
		workflows.Compensate(ctx, func(ctx workflows.Context) error { return b.execute(ctx, "undo", "undo-"+what) })
		return b.step("pay").Do(ctx, what)
	}
	return []workflows.Defined{shop, workflows.Define("kid", 1, child), workflows.Define("renamed", 1, child)}
}

// turnOf returns a condition that holds once the other coroutines have had their turn.
func turnOf(calls *int) func() bool {
	return func() bool {
		*calls++
		return *calls > 1
	}
}

var oneAtOnce = testQueue("one at once", workflows.Limits{AtOnce: 1})

func (b *keyedBank) execute(ctx workflows.Context, word, input string) (err error) {
	kind, name, _ := strings.Cut(word, ".")
	switch kind {
	case "once", "flaky", "final":
		var options workflows.StepOptions
		if kind == "once" {
			options.Retry.Attempts = 1
		}
		_, err = workflows.NewStep(name, func(ctx context.Context, what string) (string, error) {
			b.book(ctx, what)
			if kind != "once" && what == "b" {
				return "", &workflows.Error{Type: "lost", Final: kind == "final"}
			}
			select {
			case <-time.After(time.Minute):
			case <-ctx.Done():
			}
			return what, ctx.Err()
		}, options).Do(ctx, input)
	case "request":
		var answer string
		if answer, err = workflows.NewRequest[string, string](name, workflows.RequestOptions{Timeout: 600 * time.Hour}).Do(ctx, input); err == nil {
			err = b.execute(ctx, "pay", answer)
		}
	case "queued":
		_, err = b.step(name).With(workflows.StepOptions{Queue: oneAtOnce}).Do(ctx, input)
	case "named":
		_, err = workflows.StartChildNamed[string](ctx, name, input, workflows.ChildOptions{ID: "r/" + input}).Get(ctx)
	case "child":
		_, err = workflows.StartChildNamed[string](ctx, name, input, workflows.ChildOptions{}).Get(ctx)
	case "event":
		var e event.Recorded
		if e, err = workflows.NextEvent(ctx, workflows.Match{Type: name, Values: map[string]string{"subject": input}}).Get(ctx); err == nil {
			err = b.execute(ctx, "pay", e.Subject)
		}
	case "batch":
		var items []string
		size, _ := strconv.Atoi(input)
		if items, err = workflows.Signals[string](ctx, "item").ReceiveBatch(ctx, workflows.BatchOptions{Max: size}); err == nil {
			err = b.execute(ctx, "pay", strings.Join(items, ""))
		}
	case "go":
		_, err = workflows.Signals[any](ctx, "go").Receive(ctx)
	case "sleep":
		err = workflows.Sleep(ctx, 24*time.Hour)
	case "version":
		if workflows.Version(ctx, "change", 0, 1) == 1 {
			err = b.execute(ctx, "pay", "new")
		}
	default:
		_, err = b.step(word).Do(ctx, input)
	}
	return err
}

// redeploy replaces the worker's code, and makes the worker replay the run.
func (w *world) redeploy(code []workflows.Defined) {
	w.deploy(code...)
	_ = w.Signal("r", "wake", nil) // the run may have ended
	time.Sleep(5 * time.Second)
}

func (w *world) answer(answers ...workflows.ChangeAnswer) {
	w.Helper()
	w.succeeds(w.AnswerChanges(w.Context(), "shop", 0, answers...))
}

// retryAccepting commits the end of a run's pause with the given risks. It asks no gate.
func (w *world) retryAccepting(id string, risks ...string) {
	w.Helper()
	op, err := proto.Marshal(&edriv1.RetryRun{Id: id, Accept: risks})
	w.succeeds(err)
	w.succeeds(hooks.Of(w.Cluster).Execute(w.Context(), ops.RetryRun, op))
}

func (w *world) isPaused(want bool) {
	w.Helper()
	if got := w.pauseReason("r"); (got == "divergence") != want || got != "" && !want {
		_, details := w.blockedBy("r")
		w.Fatalf("the pause is %q: %s", got, details)
	}
}

// finishAll sends everything that a script may wait for, with crashes in between.
func (w *world) finishAll() {
	for _, typ := range []string{"ship", "send"} {
		w.Handle(typ, func(e event.Event) (any, error) { return json.RawMessage(e.Data), nil })
	}
	for range 6 {
		time.Sleep(70 * time.Second)
		for _, by := range []string{"team", "finance"} {
			w.Append("approvals", event.Event{Source: "/desk", Type: "approved", Subject: by})
		}
		_ = w.Signal("r", "go", nil) // the run may have ended
		time.Sleep(70 * time.Second)
		w.crash()
	}
}

func same(name string, renamedTo ...string) workflows.ChangeAnswer {
	return workflows.ChangeAnswer{Name: name, Work: workflows.SameWork, RenamedTo: strings.Join(renamedTo, "")}
}

func other(name string) workflows.ChangeAnswer {
	return workflows.ChangeAnswer{Name: name, Work: workflows.OtherWork}
}

// changedCalls are deploys that come 90 seconds after a run's start.
var changedCalls = map[string]struct {
	old, code string
	answer    workflows.ChangeAnswer
	booked    string
}{
	"a mended input":                {"pay:a pay:b", "pay:a pay:B", same("pay"), "a b"},
	"a skipped item":                {"take:a pay:b pay:c", "take:a pay:c", other("pay"), "a b c"},
	"an inserted item":              {"pay:a pay:b", "pay:a pay:z pay:b", other("pay"), "a b z"},
	"a renamed step":                {"pay:a pay:b", "pay:a wire:B", same("pay", "wire"), "a b"},
	"a step before it":              {"pay:a pay:b", "pay:a check:x pay:b", other("pay"), "a b x"},
	"a timer before it":             {"pay:a pay:b", "pay:a sleep pay:b", other("pay"), "a b"},
	"a dropped last step":           {"pay:a pay:b", "pay:a", other("pay"), "a b"},
	"continue-as-new for a timer":   {"pay:a sleep", "pay:a continue", other("timer"), "a"},
	"a dropped parallel step":       {"pay:a mail:x& pay:b", "pay:a pay:b", other("mail"), "a b x"},
	"a dropped parallel item":       {"take:a pay:x& pay:b", "take:a pay:b", other("pay"), "a b x"},
	"a shifted fan-out":             {"take:a pay:b& pay:c& pay:d", "take:a pay:c& pay:d", other("pay"), "a b c d"},
	"a longer fan-out":              {"take:a pay:c& pay:d", "take:a pay:b& pay:c& pay:d", other("pay"), "a b c d"},
	"a step before queued steps":    {"take:a queued.pay:b& queued.pay:c", "take:a take:x queued.pay:b& queued.pay:c", other("pay"), "a b c x"},
	"a shifted fan-out of children": {"take:a named.kid:b& named.kid:c", "take:a named.kid:c", other("kid"), "a b c c undo-b undo-c"},
	"a failing step is mended":      {"pay:a flaky.wire:b", "pay:a flaky.wire:B", same("wire"), "a b"},
	"a failing step is renamed":     {"pay:a flaky.wire:b", "pay:a flaky.send:B", same("wire", "send"), "a b"},
	"a failing step is skipped":     {"pay:a flaky.wire:b flaky.wire:c", "pay:a flaky.wire:c", other("wire"), "a b c"},
	"a failing step is dropped":     {"pay:a flaky.wire:b", "pay:a", other("wire"), "a b"},
	"a failing step is replaced":    {"pay:a flaky.wire:b", "pay:a child.kid:c", other("wire"), "a b c"},
	"an at-most-once step":          {"pay:a once.wire:b", "pay:a once.wire:c", other("wire"), "a b c"},
	"a mended request":              {"request.ship:b", "request.ship:B", same("ship"), "b"},
	"a skipped request":             {"request.ship:b request.ship:c", "request.ship:c", other("ship"), "c"},
	"a renamed request":             {"request.ship:b", "request.send:c", same("ship", "send"), "b"},
	"a step before a request":       {"request.ship:b", "pay:a request.ship:b", other("ship"), "a b"},
	"a mended child":                {"pay:a child.kid:b", "pay:a child.kid:B", same("kid"), "a b"},
	"a skipped child":               {"pay:a child.kid:b child.kid:c", "pay:a child.kid:c", other("kid"), "a b c undo-b"},
	"a replaced child":              {"pay:a child.kid:b", "pay:a child.renamed:c", other("kid"), "a b c undo-b"},
	"a step before a child":         {"pay:a child.kid:b", "pay:a pay:x child.kid:b", other("kid"), "a b b undo-b x"},
	"a dropped child":               {"pay:a child.kid:b", "pay:a", other("kid"), "a b undo-b"},
	"a removed wait":                {"event.approved:team event.approved:finance", "event.approved:finance", other("approved"), "finance"},
	"a kept match":                  {"event.approved:team", "event.approved:finance", same("approved"), "team"},
	"a step before a wait":          {"event.approved:team", "pay:a event.approved:team", other("approved"), "a team"},
	"a dropped wait":                {"event.approved:team", "pay:a", other("approved"), "a"},
	"a dropped timer":               {"sleep pay:a", "pay:a", other("timer"), "a"},
}

func TestAChangedUnfinishedCallPausesItsRunUntilAPersonAnswers(t *testing.T) {
	for name, c := range changedCalls {
		for _, when := range []string{"before", "after"} {
			t.Run(name+"/"+when, func(t *testing.T) {
				var bank keyedBank
				code := bank.script(c.code)
				inWorld(t, func(w *world) {
					w.start("shop", "r", false)
					time.Sleep(90 * time.Second)
					first, _ := w.Look("r")
					d, _ := errors.AsType[*workflows.Divergence](workflows.Check(code[0], w.eventsOfRun("r")))
					flag := "--" + string(c.answer.Work) + "-work " + strings.TrimSuffix(c.answer.Name+"="+c.answer.RenamedTo, "=")
					if d == nil || d.Input != workflows.InputAstray || !strings.Contains(d.Remedy, "edri workflow answer shop "+flag) {
						t.Fatalf("Check: %v", d)
					}
					if when == "before" {
						w.answer(c.answer)
					}
					w.redeploy(code)
					if when == "after" {
						w.isPaused(true)
						w.succeeds(w.Retry("r"))
						w.isPaused(true)
						w.answer(c.answer)
						w.succeeds(w.Retry("r"))
					}
					w.isPaused(false)
					w.answer(workflows.ChangeAnswer{Name: c.answer.Name, Work: workflows.UnknownWork}) // the history has the answer now
					w.finishAll()
					completed[int](w, "r")
					bank.has(t, c.booked)
					if err := workflows.Check(code[0], w.Recorded(first.Number)); err != nil {
						t.Errorf("Check of run %d at the end: %v", first.Number, err)
					}
				}, bank.script(c.old)...)
			})
		}
	}
}

func TestAChangedCallGoesOnAfterARollback(t *testing.T) {
	var bank keyedBank
	inWorld(t, func(w *world) {
		w.start("shop", "r", false)
		time.Sleep(90 * time.Second)
		w.redeploy(bank.script("pay:a continue"))
		w.isPaused(true)
		w.redeploy(bank.script("pay:a pay:b"))
		w.succeeds(w.Resume("r"))
		completed[int](w, "r")
		bank.has(t, "a b")
	}, bank.script("pay:a pay:b")...)
}

func TestADroppedCallPausesARunBeforeItContinuesAsNew(t *testing.T) {
	for _, call := range []string{"pay:b", "flaky.pay:b", "request.ship:b", "child.kid:b"} {
		for _, code := range []string{"pay:a continue", "pay:a check:x continue"} {
			t.Run(call+", "+code, func(t *testing.T) {
				var bank keyedBank
				inWorld(t, func(w *world) {
					w.start("shop", "r", false)
					time.Sleep(90 * time.Second)
					w.answer(other("pay"), other("ship"), other("kid"))
					w.redeploy(bank.script(code))
					time.Sleep(time.Hour)
					w.retryAccepting("r") // no risk, so the run pauses again
					time.Sleep(time.Hour)
					if _, details := w.blockedBy("r"); !strings.Contains(details, `"risk":"the next run could repeat`) {
						t.Errorf("the details are %s", details)
					}
					w.retryAccepting("r", "repeat")
					completed[int](w, "r")
				}, bank.script("pay:a "+call)...)
			})
		}
	}
}

func TestADroppedCallThatIsMadeAgainLetsTheRunContinueAsNew(t *testing.T) {
	for call, booked := range map[string]string{"pay:b": "a b x", "child.kid:b": "a b b undo-b x"} {
		t.Run(call, func(t *testing.T) {
			var bank keyedBank
			inWorld(t, func(w *world) {
				w.start("shop", "r", false)
				time.Sleep(90 * time.Second)
				w.answer(other("pay"), other("kid"))
				w.redeploy(bank.script("pay:a check:x " + call + " continue"))
				completed[int](w, "r")
				bank.has(t, booked)
			}, bank.script("pay:a "+call)...)
		})
	}
}

func TestOnlyRules7PauseForAnyChangedCall(t *testing.T) {
	t.Parallel()
	for _, code := range []string{"pay:B", "continue"} {
		t.Run(code, func(t *testing.T) {
			var bank keyedBank
			withOldAndNewRuns(t, func(w *world, isNewRun bool) {
				w.start("shop", "r", false)
				time.Sleep(30 * time.Second)
				w.stop()
				w.flows = bank.script(code)
				w.work()
				time.Sleep(5 * time.Second)
				w.isPaused(isNewRun)
			}, bank.script("pay:b")...)
		})
	}
}

func TestAnAnswerCoversOnlyWhatThePersonHasSaid(t *testing.T) {
	for name, c := range map[string]struct {
		code   string
		answer workflows.ChangeAnswer
		wait   time.Duration // between the answer and the run's start
	}{
		"another name":            {"pay:a pay:B", same("wire"), 0},
		"a rename":                {"pay:a wire:b", same("pay"), 0},
		"another rename":          {"pay:a wire:b", same("pay", "send"), 0},
		"a dropped call":          {"pay:a", same("pay"), 0},
		"a call of a later day":   {"pay:a pay:B", same("pay"), 61 * time.Minute},
		"a shifted fan-out":       {"pay:a pay:z& pay:b", same("pay"), 0},
		"an input that has moved": {"pay:b pay:c", other("pay"), 0},
	} {
		t.Run(name, func(t *testing.T) {
			var bank keyedBank
			inWorld(t, func(w *world) {
				w.answer(c.answer)
				time.Sleep(c.wait)
				w.start("shop", "r", false)
				time.Sleep(90 * time.Second)
				w.redeploy(bank.script(c.code))
				w.isPaused(true)
				bank.has(t, "a b")
			}, bank.script("pay:a pay:b")...)
		})
	}
}

func TestAnAnswerInAHistoryDoesNotCoverTheNextDeploy(t *testing.T) {
	for _, call := range []string{"flaky.wire", "request.wire", "event.wire"} {
		t.Run(call, func(t *testing.T) {
			var bank keyedBank
			inWorld(t, func(w *world) {
				w.start("shop", "r", false)
				time.Sleep(5 * time.Second)
				w.answer(same("wire"))
				time.Sleep(2 * time.Hour)
				w.redeploy(bank.script(call + ":B"))
				w.isPaused(false)
				w.redeploy(bank.script(call + ":c"))
				w.isPaused(true)
			}, bank.script(call+":b")...)
		})
	}
}

func TestAnEventForADroppedWaitReachesNoOtherWait(t *testing.T) {
	var bank keyedBank
	inWorld(t, func(w *world) {
		w.start("shop", "r", false)
		synctest.Wait()
		w.stop()
		w.Append("approvals", event.Event{Source: "/desk", Type: "approved", Subject: "team"})
		w.answer(other("approved"))
		w.redeploy(bank.script("event.approved:finance"))
		time.Sleep(time.Hour)
		bank.has(t, "")
		w.finishAll()
		completed[int](w, "r")
		bank.has(t, "finance")
	}, bank.script("event.approved:team event.approved:finance")...)
}

func TestWorkThatEndsDuringThePauseIsNeitherLostNorRepeated(t *testing.T) {
	for _, call := range []string{"child.kid:team", "event.approved:team"} {
		t.Run(call, func(t *testing.T) {
			var bank keyedBank
			inWorld(t, func(w *world) {
				w.start("shop", "r", false)
				time.Sleep(5 * time.Second)
				w.redeploy(bank.script("pay:a " + call))
				w.Append("approvals", event.Event{Source: "/desk", Type: "approved", Subject: "team"})
				time.Sleep(5 * time.Minute)
				w.answer(other("kid"), other("approved"))
				w.succeeds(w.Retry("r"))
				completed[int](w, "r")
				bank.has(t, "a team")
				if started := slices.DeleteFunc(w.kinds("r"), func(kind string) bool { return kind != workflows.KindChildStarted }); len(started) > 1 {
					t.Errorf("the history is %v", w.kinds("r"))
				}
			}, bank.script(call)...)
		})
	}
}

func TestARunThatTookSignalsBeforeItsEndReplaysWithoutThatEnd(t *testing.T) {
	var bank keyedBank
	code := bank.script("go go continue")
	inWorld(t, func(w *world) {
		w.start("shop", "r", false)
		w.succeeds(w.Signal("r", "go", nil))
		synctest.Wait()
		first, _ := w.Look("r")
		w.succeeds(w.Signal("r", "go", nil))
		completed[int](w, "r")
		history := w.Recorded(first.Number) // a large backlog of signals puts the end into a later commit
		w.succeeds(workflows.Check(code[0], history[:len(history)-1]))
	}, code...)
}

func TestADroppedAtMostOnceStepDoesNotBeginAgainUnderAnotherNumber(t *testing.T) {
	var bank keyedBank
	inWorld(t, func(w *world) {
		w.start("shop", "r", false)
		time.Sleep(30 * time.Second)
		w.answer(other("wire"))
		w.redeploy(bank.script("pay:a once.wire:b"))
		if r := w.wait("r"); r.Err == nil || r.Err.Type != workflows.ErrorUnknown {
			t.Fatalf("the run is %s: %v", r.Status, r.Err)
		}
		w.succeeds(w.RetryFailed("r", []string{"wire"}, nil))
		completed[int](w, "r")
		bank.has(t, "a b")
	}, bank.script("once.wire:b")...)
}

func TestTheRetryOfAFailedRunAsksAboutItsFailedStep(t *testing.T) {
	for name, c := range map[string]struct {
		code   string
		answer workflows.ChangeAnswer
		booked string
	}{
		"mended":  {"pay:a final.wire:B", same("wire"), "a b"},
		"renamed": {"pay:a final.send:B", same("wire", "send"), "a b"},
		"skipped": {"pay:a final.wire:c", other("wire"), "a b c"},
		"dropped": {"pay:a pay:c", other("wire"), "a b c"},
	} {
		t.Run(name, func(t *testing.T) {
			var bank keyedBank
			inWorld(t, func(w *world) {
				w.start("shop", "r", false)
				w.wait("r")
				w.deploy(bank.script(c.code)...)
				wantRefusal(w, w.Retry("r"), "edri workflow answer shop")
				w.answer(c.answer)
				w.succeeds(w.Retry("r"))
				w.finishAll()
				completed[int](w, "r")
				bank.has(t, c.booked)
			}, bank.script("pay:a final.wire:b")...)
		})
	}
}

func TestARunWithADroppedCallCanBeRetriedAndReset(t *testing.T) {
	var bank keyedBank
	inWorld(t, func(w *world) {
		w.start("shop", "r", false)
		time.Sleep(30 * time.Second)
		w.answer(other("kid"), same("wire"))
		w.redeploy(bank.script("final.wire:b"))
		w.wait("r")
		w.deploy(bank.script("final.wire:B go")...)
		w.succeeds(w.Retry("r"))
		time.Sleep(5 * time.Minute)
		bank.has(t, "b undo-x x")
		history := w.eventsOfRun("r")
		i := slices.IndexFunc(history, func(e event.Recorded) bool { return e.Type == workflows.HistoryPrefix+workflows.KindChangesAnswered })
		_, err := w.Reset("r", history[i].Revision) // before call.dropped
		w.succeeds(err)
		w.finishAll()
		completed[int](w, "r")
		bank.has(t, "B b undo-x x")
	}, bank.script("child.kid:x")...)
}

func TestAReplayThatTakesOtherSignalsPausesItsRun(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		old, code string
		forAll    bool
	}{
		"a larger batch":  {"go batch:2 go batch:2", "go batch:3 go batch:3", true},
		"a smaller batch": {"go batch:2 go batch:2", "go batch:1 go batch:3", true},
		"a removed wait":  {"go pay:a go", "pay:a go sleep", false},
		"an added wait":   {"go pay:a go", "go pay:a batch:1 go", false},
	} {
		t.Run(name, func(t *testing.T) {
			withOldAndNewRuns(t, func(w *world, isNewRun bool) {
				var bank keyedBank
				w.replaceCode(bank.script("batch:1 " + c.old)...)
				w.start("shop", "r", false)
				for _, item := range []string{"0", "a", "b", "c"} {
					w.succeeds(w.Signal("r", "item", item))
				}
				time.Sleep(2 * time.Minute)
				w.succeeds(w.Signal("r", "go", nil))
				time.Sleep(2 * time.Minute)
				w.redeploy(bank.script("batch:1 " + c.code))
				w.isPaused(isNewRun || c.forAll)
				if r, _ := w.Look("r"); r.Blocked != nil && !strings.Contains(string(r.Blocked.Details), "that the code took") {
					w.Errorf("the details are %s", r.Blocked.Details)
				}
			}, new(keyedBank).script("")...)
		})
	}
}

func TestVersionIsOldBeforeAWaitThatTheRunHasReached(t *testing.T) {
	t.Parallel()
	for _, before := range []string{"", "pay:a"} {
		t.Run("after "+before, func(t *testing.T) {
			withOldAndNewRuns(t, func(w *world, isNewRun bool) {
				var bank keyedBank
				w.replaceCode(bank.script(before + " go")...)
				w.start("shop", "r", false)
				time.Sleep(2 * time.Minute)
				w.redeploy(bank.script(before + " version go"))
				w.start("shop", "later", false)
				w.finishAll()
				completed[int](w, "r")
				if isNew := slices.Contains(w.kinds("r"), workflows.KindVersionMarked); isNew == isNewRun {
					w.Errorf("the history is %v", w.kinds("r"))
				}
				if !slices.Contains(w.kinds("later"), workflows.KindVersionMarked) {
					w.Errorf("the history of a later run is %v", w.kinds("later"))
				}
			}, new(keyedBank).script("")...)
		})
	}
}

func TestVersionIsNewAfterACommitThatLeftRecordsBehind(t *testing.T) {
	flow := shop(func(ctx workflows.Context) error {
		if _, err := workflows.Signals[any](ctx, "go").Receive(ctx); err != nil {
			return err
		}
		for range 600 {
			workflows.After(ctx, time.Hour)
		}
		workflows.Version(ctx, "change", 1, 1)
		return nil
	})
	inWorld(t, func(w *world) {
		w.start("shop", "r", nil)
		synctest.Wait()
		w.succeeds(w.Signal("r", "go", nil))
		completed[int](w, "r")
		history := w.eventsOfRun("r")
		first := slices.IndexFunc(history, func(e event.Recorded) bool { return e.Extensions["callids"].String() == "+" })
		if first < 0 {
			t.Fatal("no commit says that more follows")
		}
		if err := workflows.Check(flow, history[:first+1]); err != nil {
			t.Error(err)
		}
	}, flow)
}

func TestAddingAForgottenAwaitNeedsNoAnswer(t *testing.T) {
	var bank keyedBank
	paying := func(awaits bool) workflows.Defined {
		return shop(func(ctx workflows.Context) (err error) {
			payment := bank.step("pay").Start(ctx, "a")
			if awaits {
				_, err = payment.Get(ctx)
			}
			return err
		})
	}
	inWorld(t, func(w *world) {
		w.start("shop", "r", nil)
		time.Sleep(5 * time.Second)
		w.redeploy([]workflows.Defined{paying(true)})
		w.isPaused(false)
		completed[int](w, "r")
		bank.has(w.T, "a")
		w.succeeds(workflows.Check(paying(true), w.eventsOfRun("r")))
	}, paying(false))
}
