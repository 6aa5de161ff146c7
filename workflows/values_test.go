package workflows_test

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

// hiddenSum loses its field in JSON.
type hiddenSum struct{ cents int }

const lostCents = "/cents: JSON leaves this field of workflows_test.hiddenSum out: export it"

// inEachMode runs a test in the strict mode, with the defaults of 0.7, and with neither.
func inEachMode(t *testing.T, test func(t *testing.T, cfg workflowstest.Config, refuses bool)) {
	for name, mode := range map[string]struct{ strict, defaults string }{"strict": {strict: "1"}, "0.7": {defaults: "0.7"}, "neither": {}} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("EDRI_STRICT_VALUES", mode.strict)
			test(t, workflowstest.Config{Defaults: mode.defaults}, name != "neither")
		})
	}
}

func TestCodeCannotSendAValueThatWouldNotArrive(t *testing.T) { inEachMode(t, codeSendsLossyValues) }

func codeSendsLossyValues(t *testing.T, cfg workflowstest.Config, refuses bool) {
	type flow = workflows.Context
	quote := workflows.NewStep("quote", func(context.Context, hiddenSum) (hiddenSum, error) { return hiddenSum{70}, nil })
	beat := workflows.NewStep("beat", func(ctx context.Context, _ int) (int, error) {
		return 0, workflows.Heartbeat(ctx, hiddenSum{70})
	})
	for what, code := range map[string]func(flow, hiddenSum) (any, error){
		"result of step quote":   func(ctx flow, _ hiddenSum) (any, error) { return quote.Do(ctx, hiddenSum{}) },
		"details of a heartbeat": func(ctx flow, _ hiddenSum) (any, error) { return beat.Do(ctx, 0) },
		"input of step quote":    func(ctx flow, p hiddenSum) (any, error) { return quote.Do(ctx, p) },
		"result of workflow it":  func(_ flow, p hiddenSum) (any, error) { return p, nil },
		"input to continue with": func(_ flow, p hiddenSum) (any, error) { return nil, workflows.ContinueAsNew(p) },
		"input of signal s":      func(ctx flow, p hiddenSum) (any, error) { return nil, workflows.SignalRun(ctx, "r", "s", p) },
		"data of request tax": func(ctx flow, p hiddenSum) (any, error) {
			return workflows.NewRequest[hiddenSum, int]("tax").Do(ctx, p)
		},
		"data of event due": func(ctx flow, p hiddenSum) (any, error) {
			return nil, workflows.EmitAt(ctx, time.Unix(7, 0), "s", "due", p)
		},
		"input of workflow child": func(ctx flow, p hiddenSum) (any, error) {
			return workflows.StartChildNamed[int](ctx, "child", p, workflows.ChildOptions{}).Get(ctx)
		},
		"input of workflow spawned": func(ctx flow, p hiddenSum) (any, error) {
			return workflows.SpawnNamed(ctx, "spawned", p, workflows.StartOptions{})
		},
	} {
		if !refuses && (what == "input to continue with" || what == "data of request tax") {
			continue // these runs would not end
		}
		it := workflows.Define("it", 1, func(ctx flow, _ hiddenSum) (any, error) { return code(ctx, hiddenSum{70}) })
		_, err := workflowstest.ExecuteWith(t, cfg, it, hiddenSum{})
		if strings.Contains(fmt.Sprint(err), what+": "+lostCents) != refuses {
			t.Errorf("%s: got %v, want a refusal: %v", what, err, refuses)
		}
	}
}

func TestACallerCannotSendAValueThatWouldNotArrive(t *testing.T) {
	t.Setenv("EDRI_STRICT_VALUES", "1")
	p := hiddenSum{70}
	var emits, puts, signals managers.Effects
	emits.Emit("s", "priced", p)
	puts.Put("b", "k", p)
	signals.Signal("r", "s", p)
	it := workflows.Define("it", 1, func(workflows.Context, hiddenSum) (int, error) { return 0, nil })
	_, started := it.Start(t.Context(), nil, p)
	sent := workflows.NewSignal[hiddenSum]("s").Send(t.Context(), nil, "r", p)
	_, message := workflows.NewSignal[hiddenSum]("s").Message(p)
	details := workflows.NewError("declined", "no", p)
	for i, err := range []error{emits.Err(), puts.Err(), signals.Err(), started, sent, message, details} {
		if !strings.Contains(fmt.Sprint(err), lostCents) {
			t.Errorf("call %d: got %v, want a refusal", i, err)
		}
	}
}

func TestARefusalInAStepIsNotRetried(t *testing.T) {
	t.Setenv("EDRI_STRICT_VALUES", "1")
	emit := func(stream, typ string, data any) func(context.Context) error {
		return func(ctx context.Context) error {
			workflows.Effects(ctx).Emit(stream, typ, data)
			return nil
		}
	}
	for want, send := range map[string]func(context.Context) error{
		lostCents:   emit("s", "priced", hiddenSum{70}),
		"stream":    emit("a\nb", "priced", nil),
		"edri.mine": emit("s", "edri.mine", nil),
		"input of signal s": func(ctx context.Context) error {
			return workflows.NewSignal[hiddenSum]("s").Send(ctx, nil, "r", hiddenSum{70})
		},
	} {
		for _, attempts := range []int{0, 3} {
			mail := workflows.NewStep("mail", func(ctx context.Context, _ int) (int, error) {
				if workflows.Attempt(ctx) > 1 {
					return 0, nil
				}
				return 0, send(ctx)
			}, workflows.StepOptions{Retry: workflows.Retry{Attempts: attempts}})
			_, err := workflowstest.Execute(t, workflows.Define("it", 1, mail.Do), 0)
			if !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("%d attempts: got %v, want a refusal with %q", attempts, err, want)
			}
		}
	}
}

func TestALossThatWorkflowCodeCannotBeToldOfIsLogged(t *testing.T) {
	t.Setenv("EDRI_STRICT_VALUES", "1")
	var logged strings.Builder
	defer slog.SetDefault(slog.Default())
	slog.SetDefault(slog.New(slog.NewTextHandler(&logged, nil)))
	it := workflows.Define("it", 1, func(workflows.Context, int) (string, error) {
		_, err := workflows.NewSignal[hiddenSum]("s").Message(hiddenSum{70})
		return workflows.NewError("declined", "no", hiddenSum{70}).Message, err
	})
	if message, err := workflowstest.Execute(t, it, 0); message != "no" || err != nil {
		t.Errorf("the workflow got %q and %v", message, err)
	}
	for _, want := range []string{"signal s: " + lostCents, `loss="` + lostCents} {
		if !strings.Contains(logged.String(), want) {
			t.Errorf("the log lacks %q: %s", want, &logged)
		}
	}
}
