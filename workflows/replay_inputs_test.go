package workflows_test

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

// replaceCode stops the worker, and starts one with other code.
func (w *world) replaceCode(flows ...workflows.Defined) {
	w.stop()
	w.flows = flows
	w.work()
}

// pauseReason returns why a run is paused; empty: it is not.
func (w *world) pauseReason(id string) string {
	synctest.Wait()
	if r, _ := w.Look(id); r.Blocked != nil {
		return r.Blocked.Reason
	}
	return ""
}

func (w *world) eventsOfRun(id string) []event.Recorded {
	r, err := w.Look(id)
	w.succeeds(err)
	return w.Recorded(r.Number)
}

func (w *world) succeeds(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

// payroll pays the words of a list in their order. At each | it sleeps for an hour.
func payroll(list string, pay func(workflows.Context, string)) workflows.Defined {
	return shop(func(ctx workflows.Context) error {
		for who := range strings.FieldsSeq(list) {
			if who == "|" {
				_ = workflows.Sleep(ctx, time.Hour)
			} else {
				pay(ctx, who)
			}
		}
		return nil
	})
}

func (b *keyedBank) pay(ctx workflows.Context, who string) { _ = b.chargeAll(ctx, who) }

func inputDifference(err error) string {
	if d, ok := errors.AsType[*workflows.Divergence](err); ok {
		return d.Input
	}
	return ""
}

func TestARunIsPausedIfARecordedInputMovesToAnotherCall(t *testing.T) {
	for name, c := range map[string]struct{ list, checked, booked string }{
		"a recorded call":       {"b c | a d", workflows.InputMoved, "a b"},
		"a later recorded call": {"c a | b d", workflows.InputMoved, "a b"},
		"the next call":         {"c d | a b", workflows.InputChanged, "a b"},
		"a call after a result": {"a d | c b", workflows.InputChanged, "a b c"},
	} {
		t.Run(name, func(t *testing.T) {
			var bank keyedBank
			old, shuffled := payroll("a b | c d", bank.pay), payroll(c.list, bank.pay)
			inWorld(t, func(w *world) {
				w.start("shop", "r", nil)
				time.Sleep(10 * time.Minute)
				if err := workflows.Check(shuffled, w.eventsOfRun("r")); inputDifference(err) != c.checked {
					t.Errorf("Check: %v, want a %s input", err, c.checked)
				}
				w.replaceCode(shuffled)
				for range 2 { // a resume does not get it past the call
					time.Sleep(2 * time.Hour)
					if got := w.pauseReason("r"); got != "divergence" {
						w.Fatalf("the pause is %q", got)
					}
					bank.has(t, c.booked)
					w.succeeds(w.Resume("r"))
				}
				synctest.Wait()
				if got := strings.Count(strings.Join(w.kinds("r"), " "), workflows.KindStepCompleted); got != len(strings.Fields(c.booked)) {
					t.Errorf("the history has %d results of %s", got, c.booked)
				}
				w.replaceCode(old)
				w.succeeds(w.Resume("r"))
				completed[int](w, "r")
				bank.has(t, "a b c d")
			}, old)
		})
	}
}

func TestTheInputsOfAllKindsOfCallsAreCompared(t *testing.T) {
	other := workflows.Define("other", 1, func(workflows.Context, string) (int, error) { return 0, nil })
	for name, call := range map[string]func(workflows.Context, string){
		"request": func(ctx workflows.Context, in string) { workflows.NewRequest[string, int]("pay").Start(ctx, in) },
		"child":   func(ctx workflows.Context, in string) { other.StartChild(ctx, in) },
		"spawn":   func(ctx workflows.Context, in string) { _, _ = other.Spawn(ctx, in) },
		"signal":  func(ctx workflows.Context, in string) { _ = workflows.SignalRun(ctx, "ledger", "pay", in) },
		"event":   func(ctx workflows.Context, in string) { _ = workflows.EmitAt(ctx, workflows.Now(ctx), "s", "pay", in) },
	} {
		t.Run(name, func(t *testing.T) {
			inWorldOfRules5(t, func(w *world) {
				w.start("shop", "r", nil)
				time.Sleep(time.Second)
				w.succeeds(workflows.Check(payroll("a b |", call), w.eventsOfRun("r")))
				if err := workflows.Check(payroll("b a |", call), w.eventsOfRun("r")); inputDifference(err) != workflows.InputMoved {
					t.Errorf("Check: %v", err)
				}
			}, payroll("a b |", call), other)
		})
	}
}

func TestAChangedInputGoesOnAndIsNotedOnce(t *testing.T) {
	var bank keyedBank
	old, extended := payroll("x x | x | x | x", bank.pay), payroll("y y | y | y | y", bank.pay)
	inWorld(t, func(w *world) {
		w.start("shop", "r", nil)
		time.Sleep(30 * time.Minute)
		for _, code := range []workflows.Defined{extended, extended, old} {
			w.replaceCode(code)
			time.Sleep(time.Hour)
		}
		completed[int](w, "r")
		bank.has(t, "x x x y y")
		notes := slices.DeleteFunc(w.eventsOfRun("r"), func(e event.Recorded) bool { return e.Type != workflows.HistoryPrefix+workflows.KindInputChanged })
		if len(notes) != 1 || string(notes[0].Data) != `{"kind":"step","name":"charge","first":1}` {
			t.Errorf("the notes are %v", notes)
		}
	}, old)
}

func TestAResetComparesOnlyTheInputsOfFinishedCalls(t *testing.T) {
	for list, want := range map[string]string{"a c b": "", "c b a": "divergence"} {
		t.Run(list, func(t *testing.T) {
			var bank keyedBank
			inWorld(t, func(w *world) {
				w.runShop("r", "", "1")
				w.replaceCode(payroll(list, bank.pay))
				_, err := w.Reset("r", event.Revision(slices.Index(w.kinds("r"), workflows.KindStepCompleted)+1))
				w.succeeds(err)
				time.Sleep(30 * time.Second)
				w.crash()
				time.Sleep(time.Hour)
				if got := w.pauseReason("r"); got != want {
					t.Errorf("the pause is %q, want %q", got, want)
				}
			}, payroll("a b c", bank.pay))
		})
	}
}

func TestExecuteFailsIfAReplayPassesAnotherInput(t *testing.T) {
	t.Parallel()
	var calls atomic.Int32
	echo := workflows.NewStep("echo", func(_ context.Context, n int32) (int32, error) { return n, nil })
	fickle := workflows.Define("fickle", 1, func(ctx workflows.Context, _ any) (int32, error) { return echo.Do(ctx, calls.Add(1)) })
	if _, err := workflowstest.Execute(t, fickle, nil); inputDifference(err) != workflows.InputChanged {
		t.Errorf("Execute: %v", err)
	}
}

func TestAStepRecordsItsInputOnceIfAskedTo(t *testing.T) {
	large := strings.Repeat("x", 600<<10)
	for name, c := range map[string]struct {
		step        workflows.StepOptions
		flow        workflows.Options
		fails       bool
		input, want string
		bytes       int
	}{
		"by default":      {input: "a"},
		"by the step":     {step: workflows.StepOptions{RecordInput: true}, input: "a", want: `"a"`},
		"at most once":    {step: workflows.StepOptions{RecordInput: true, Retry: workflows.Retry{Attempts: 1}}, input: "a", want: `"a"`},
		"by the workflow": {flow: workflows.Options{RecordInputs: true}, fails: true, input: "a", want: `"a"`},
		"without room":    {flow: workflows.Options{RecordInputs: true}, input: large, bytes: len(large) + 2},
	} {
		t.Run(name, func(t *testing.T) {
			var attempts atomic.Int32
			echo := workflows.NewStep("echo", func(_ context.Context, in string) (string, error) {
				if attempts.Add(1) < 3 && c.fails {
					return "", errors.New("not yet")
				}
				return in, nil
			}, c.step)
			inWorld(t, func(w *world) {
				w.start("shop", "r", c.input)
				synctest.Wait()
				w.crash()
				completed[string](w, "r")
				got, bytes := "", 0
				for _, e := range w.eventsOfRun("r")[1:] {
					var step run.StepRecord
					w.succeeds(json.Unmarshal(e.Data, &step))
					got += string(step.Input)
					bytes += step.InputBytes
				}
				if got != c.want || bytes != c.bytes {
					t.Errorf("recorded %.50s and a size of %d, want %s and %d", got, bytes, c.want, c.bytes)
				}
			}, workflows.Define("shop", 1, echo.Do, c.flow))
		})
	}
}
