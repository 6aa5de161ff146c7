package workflows_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

// hiddenSum loses its field in JSON.
type hiddenSum struct{ cents int }

const lostCents = "/cents: JSON leaves this field of workflows_test.hiddenSum out: export it"

// execute runs a workflow with some replay rules, and describes how the run has ended or why it is paused.
type execute func(flow workflows.Defined, input any) string

// withAndWithoutRefusals runs a test with new runs, which refuse a lossy value, and with older runs, which send it.
func withAndWithoutRefusals(t *testing.T, test func(t *testing.T, run execute, refuses bool)) {
	for name, rules := range map[string]uint32{"rules 5": replayrules.HashedIDs, "new": 0} {
		t.Run(name, func(t *testing.T) {
			test(t, func(flow workflows.Defined, input any) (outcome string) {
				synctest.Test(t, func(t *testing.T) {
					w := &world{T: t, Cluster: workflowstest.NewCluster(), flows: []workflows.Defined{flow}}
					w.cfg.Logger = slog.New(slog.NewTextHandler(t.Output(), nil))
					w.beginRunsWith(rules)
					w.work()
					defer w.stop()
					w.start("it", "r", input)
					time.Sleep(time.Minute)
					run, err := w.Look("r")
					w.succeeds(err)
					if run.Blocked != nil {
						outcome = string(run.Blocked.Details)
					} else if run.Status != workflows.Running {
						outcome = fmt.Sprint(w.wait("r").Err)
					}
				})
				return outcome
			}, rules == 0)
		})
	}
}

func TestCodeCannotSendAValueThatWouldNotArrive(t *testing.T) {
	withAndWithoutRefusals(t, codeSendsLossyValues)
}

func codeSendsLossyValues(t *testing.T, run execute, refuses bool) {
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
		if got := run(it, hiddenSum{}); strings.Contains(got, what+": "+lostCents) != refuses {
			t.Errorf("%s: got %q, want a refusal: %v", what, got, refuses)
		}
	}
}

func TestACallerCannotSendAValueThatWouldNotArrive(t *testing.T) {
	p := hiddenSum{70}
	it := workflows.Define("it", 1, func(workflows.Context, hiddenSum) (int, error) { return 0, nil })
	_, started := it.Start(t.Context(), nil, p)
	sent := workflows.NewSignal[hiddenSum]("s").Send(t.Context(), workflowstest.NewCluster(), "r", p)
	_, updated := workflows.NewUpdate[hiddenSum, int]("u").Send(t.Context(), nil, "r", p)
	for i, err := range []error{started, sent, updated} {
		if !strings.Contains(fmt.Sprint(err), lostCents) {
			t.Errorf("call %d: got %v, want a refusal", i, err)
		}
	}
}

func TestARefusalInAStepIsNotRetried(t *testing.T) {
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
			return workflows.NewSignal[hiddenSum]("s").Send(ctx, workflowstest.NewCluster(), "r", hiddenSum{70})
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
	var logged strings.Builder
	defer slog.SetDefault(slog.Default())
	slog.SetDefault(slog.New(slog.NewTextHandler(&logged, nil)))
	it := workflows.Define("it", 1, func(workflows.Context, int) (string, error) {
		_, err := workflows.NewSignal[[]error]("s").Message([]error{errors.New("no")})
		return workflows.NewError("declined", "no", hiddenSum{70}).Message, err
	})
	if message, err := workflowstest.Execute(t, it, 0); message != "no" || err != nil {
		t.Errorf("the workflow got %q and %v", message, err)
	}
	for _, want := range []string{"signal s: /0", "error declined: " + lostCents} {
		if !strings.Contains(logged.String(), want) {
			t.Errorf("the log lacks %q: %s", want, &logged)
		}
	}
}
