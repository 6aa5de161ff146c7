package workflowstest

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
)

// effect tells a step of the suite which event to append or which bucket to write to.
type effect struct {
	Stream, Type, Bucket string
	Expected             event.Expected
}

var (
	suiteStep = workflows.NewStep("effect", func(ctx context.Context, e effect) (string, error) {
		effects := workflows.Effects(ctx)
		if e.Bucket != "" {
			effects.Keys = append(effects.Keys, managers.KeyChange{Bucket: e.Bucket, Key: "k", Value: []byte("v")})
			return "put", nil
		}
		effects.Emit(e.Stream, e.Type, "data")
		effects.Appends[0].Expected = e.Expected
		return "emitted", nil
	}, workflows.StepOptions{Retry: workflows.Retry{Initial: time.Millisecond, Attempts: 2}})

	// unlucky holds the inputs that unluckyStep has seen. The step fails the first time that it gets an input.
	unlucky     sync.Map
	unluckyStep = workflows.NewStep("unlucky", func(_ context.Context, text string) (string, error) {
		if _, again := unlucky.LoadOrStore(text, true); !again {
			return "", workflows.NewError("bad luck", "the first time", nil)
		}
		return "luck", nil
	}, workflows.StepOptions{Retry: workflows.Retry{NonRetryable: []string{"bad luck"}}})

	hangingStep = workflows.NewStep("hangs", func(ctx context.Context, _ string) (string, error) {
		<-ctx.Done()
		return "", ctx.Err()
	})

	suiteOptions = workflows.Options{Attributes: map[string]workflows.AttributeType{"total": workflows.TypeNumber}}

	suiteFlows = []workflows.Defined{
		workflows.Define("echo", 2, func(_ workflows.Context, in any) (any, error) { return in, nil }, suiteOptions),
		workflows.Define("does", 1, func(ctx workflows.Context, e effect) (string, error) { return suiteStep.Do(ctx, e) }),
		workflows.Define("upserts", 1, func(ctx workflows.Context, attributes map[string]any) (string, error) {
			workflows.Upsert(ctx, attributes)
			return "set", nil
		}, suiteOptions),
		workflows.Define("parent", 1, func(ctx workflows.Context, child string) (any, error) {
			return workflows.StartChildNamed[any](ctx, child, "x", workflows.ChildOptions{}).Get(ctx)
		}),
		workflows.Define("waits", 1, func(ctx workflows.Context, _ any) (string, error) {
			workflows.HandleQuery(ctx, "state", func(any) (string, error) { return "waiting", nil })
			n := 0
			workflows.HandleUpdate(ctx, "count", func(workflows.Context, any) (int, error) { n++; return n, nil }, nil)
			return workflows.Signals[string](ctx, "go").Receive(ctx)
		}),
		workflows.Define("tries", 1, func(ctx workflows.Context, text string) (string, error) { return unluckyStep.Do(ctx, text) }),
		workflows.Define("undoes", 1, func(ctx workflows.Context, text string) (string, error) {
			workflows.Compensate(ctx, func(ctx workflows.Context) error {
				_, err := suiteStep.Do(ctx, effect{Stream: "undone", Type: "undone"})
				return err
			})
			return unluckyStep.Do(ctx, text)
		}),
		workflows.Define("hangs", 1, func(ctx workflows.Context, text string) (string, error) { return hangingStep.Do(ctx, text) }),
		workflows.Define("last", 1, func(workflows.Context, any) (any, error) { return nil, nil }),
	}
)

func started(start workflows.Start) func(*scene) (string, error) {
	return func(s *scene) (string, error) { return s.begin(start) }
}

// retried returns a test case that runs a workflow until it fails, and then retries the run.
func retried(flow string) func(*scene) (string, error) {
	return func(s *scene) (string, error) {
		_, err := s.run(flow, fmt.Sprintf("%q", time.Now().Format(time.RFC3339Nano)))
		if err == nil {
			err = s.Retry(s.ctx, s.id)
		}
		if err != nil {
			return "", err
		}
		return s.end()
	}
}

// hanging returns a test case that calls the callback while a run's step hangs, and then waits for the run's end.
func hanging(do func(s *scene) error) func(*scene) (string, error) {
	return func(s *scene) (string, error) {
		err := s.start("hangs", `"x"`)
		if err != nil {
			return "", err
		}
		if err := do(s); err != nil {
			return "", errors.Join(err, s.Terminate(s.ctx, s.id, "it would hang for ever"))
		}
		return s.end()
	}
}

func ran(flow, input string) func(*scene) (string, error) {
	return func(s *scene) (string, error) { return s.run(flow, input) }
}

func (s *scene) signal(name, input string) error {
	return s.Cluster.SignalRun(s.ctx, workflows.RunID{ID: s.id}, workflows.Signal{Name: name, Input: []byte(input)})
}

// waiting returns a test case that calls the callback while a run of the workflow "waits" is in progress.
func waiting(do func(s *scene) (string, error)) func(*scene) (string, error) {
	return func(s *scene) (string, error) {
		if err := s.start("waits", "null"); err != nil {
			return "", err
		}
		return do(s)
	}
}

func (s *scene) query(name, input string) (string, error) {
	b, err := s.Cluster.QueryRun(s.ctx, workflows.RunID{ID: s.id}, name, []byte(input))
	return string(b), err
}

func (s *scene) update(id, name, input string) (string, error) {
	b, err := s.Cluster.UpdateRun(s.ctx, workflows.RunID{ID: s.id}, id, name, []byte(input))
	return string(b), err
}

func appended(stream, typ string) func(*scene) (string, error) {
	return func(s *scene) (string, error) {
		return "appended", s.Append(s.ctx, stream, event.Event{ID: s.id, Source: "/suite", Type: typ})
	}
}

// questions are the test cases on which the test cluster and a real node must agree.
var questions = []question{
	{"a workflow that is not known", started(workflows.Start{Type: "nobodys"}),
		"not_found: there is no workflow nobodys: no worker has ever defined it"},
	{"a version that is not known", started(workflows.Start{Version: 7}),
		"not_found: workflow echo has no version 7: the highest is 2"},
	{"a reuse policy that is not known", started(workflows.Start{Reuse: "sometimes"}),
		`invalid: reuse: there is no policy "sometimes"`},
	{"a conflict policy that is not known", started(workflows.Start{Conflict: "argue"}),
		`invalid: conflict: there is no policy "argue"`},
	{"an input that is not JSON", started(workflows.Start{Input: []byte("{")}),
		"invalid: input: is no JSON"},
	{"a memo that is not JSON", started(workflows.Start{Memo: []byte("{")}),
		"invalid: memo: is no JSON"},
	{"an id that is too long", started(workflows.Start{ID: strings.Repeat("x", 2000)}),
		`invalid: id "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx"… (2000 bytes): is longer than 255 bytes`},
	{"a delay below zero", started(workflows.Start{Delay: -time.Second}),
		"invalid: delay: -1000000000 ns is not within 0 and 100 years"},
	{"an attribute that is not declared", started(workflows.Start{Attributes: map[string]any{"colour": "red"}}),
		`invalid: attributes: workflow echo declares no attribute "colour"`},
	{"an attribute of another type", started(workflows.Start{Attributes: map[string]any{"total": "red"}}),
		"invalid: attribute total: is no number"},
	{"an attribute that is declared", started(workflows.Start{Attributes: map[string]any{"total": 7}}),
		"started: true"},
	{"code sets an attribute that is not declared", ran("upserts", `{"colour":"red"}`),
		`paused: invalid {"reason":"attributes: workflow upserts declares no attribute \"colour\""}`},
	{"code sets an attribute of another type", ran("upserts", `{"total":"red"}`),
		`paused: invalid {"reason":"attribute total: is no number"}`},
	{"code sets an attribute", ran("upserts", `{"total":7}`),
		`completed "set"`},

	{"an event of a reserved type", appended("s", "edri.mine"),
		`invalid: type "edri.mine": types that begin with "edri." are of events that edri makes itself`},
	{"an event in a reserved stream", appended("run/mine", "mine"),
		`invalid: stream "run/mine": streams that begin with "run/" have only what edri itself appends`},
	{"an event without a type", appended("s", ""),
		"invalid: type: is missing"},
	{"a step emits an event", ran("does", `{"Stream":"s","Type":"made","Expected":-1}`),
		`completed "emitted"`},
	{"a step emits a reserved type", ran("does", `{"Stream":"s","Type":"edri.made","Expected":-1}`),
		`failed: edri.refused: the effects of the step cannot be committed: invalid: type "edri.made": types that begin with "edri." are of events that edri makes itself`},
	{"a step emits into a reserved stream", ran("does", `{"Stream":"kv/b","Type":"made","Expected":-1}`),
		`failed: edri.refused: the effects of the step cannot be committed: invalid: stream "kv/b": streams that begin with "kv/" have only what edri itself appends`},
	{"a step expects another revision", ran("does", `{"Stream":"s","Type":"made","Expected":700}`),
		`failed: edri.refused: the effects of the step cannot be committed: revision_conflict: stream "s" is at revision 1, expected 700`},
	{"a step changes a key", ran("does", `{"Bucket":"there"}`),
		`completed "put"`},
	{"a step changes a key of no bucket", ran("does", `{"Bucket":"missing"}`),
		`failed: edri.refused: the effects of the step cannot be committed: not_found: bucket "missing" does not exist`},
	{"a child of a workflow that is not known", ran("parent", `"nobodys"`),
		"failed: edri.not_found: there is no workflow nobodys: no worker has ever defined it"},
	{"a child", ran("parent", `"echo"`),
		`completed "x"`},

	{"a signal to no run", func(s *scene) (string, error) { return "", s.signal("go", `"x"`) },
		"not_found: there is no run ID"},
	{"a signal to a run that has ended", then(func(s *scene) error { return s.signal("go", `"x"`) }),
		"run_ended: run ID/N has ended: completed"},
	{"a signal that is not JSON", waiting(func(s *scene) (string, error) { return "", s.signal("go", "{") }),
		"invalid: input: is no JSON"},
	{"a signal without a name", waiting(func(s *scene) (string, error) { return "", s.signal("", `"x"`) }),
		"invalid: signal: is missing"},
	{"a cancel of a run that has ended", then(func(s *scene) error { return s.Cancel(s.ctx, s.id, "why") }),
		"run_ended: run ID/N has ended: completed"},
	{"an end of a run that has ended", then(func(s *scene) error { return s.Terminate(s.ctx, s.id, "why") }),
		"run_ended: run ID/N has ended: completed"},
	{"a retry of a run that is not paused", waiting(func(s *scene) (string, error) { return "", s.Retry(s.ctx, s.id) }),
		"check_failed: run ID/N is not paused"},
	{"a retry of a failed run", retried("tries"), `completed "luck"`},
	{"a retry of a run that compensated", retried("undoes"),
		"check_failed: run ID/N did more than end after its step had failed: step.completed 2 effect; reset it to an earlier point. In a retry, run ID can only start over, so the step unlucky would run again with a new idempotency key. If that is right, run: edri workflow retry ID --accept repeat"},
	{"a retry of a run that completed", then(func(s *scene) error { return s.Retry(s.ctx, s.id) }),
		"run_ended: run ID/N has ended: completed"},
	{"a completion of a step that runs", hanging(func(s *scene) error { return s.Complete(s.ctx, s.id, "hangs", `"by hand"`) }),
		`completed "by hand"`},
	{"a completion by another type", hanging(func(s *scene) error { return s.Complete(s.ctx, s.id, "hangs", "7") }),
		"invalid: result of step hangs: is a number, and not a text"},
	{"a completion of a step that is not open", hanging(func(s *scene) error { return s.Complete(s.ctx, s.id, "echo", "7") }),
		"check_failed: run ID/N has no such open step; open are: 1 hangs"},
	{"a completion in a run that has ended", then(func(s *scene) error { return s.Complete(s.ctx, s.id, "hangs", "7") }),
		"run_ended: run ID/N has ended: completed"},
	{"a reset to nowhere", then(func(s *scene) error { return s.Reset(s.ctx, s.id, 700) }),
		"invalid: revision 700: the history of run ID/N ends at 2"},
	{"a reset to behind the end", then(func(s *scene) error { return s.Reset(s.ctx, s.id, 2) }),
		"invalid: revision 2: run ID/N had ended by then, at 2"},

	{"a query", waiting(func(s *scene) (string, error) { return s.query("state", "null") }),
		`"waiting"`},
	{"a query that the code does not know", waiting(func(s *scene) (string, error) { return s.query("mood", "null") }),
		`edri.not_found! the run has no query "mood"; it has: state`},
	{"a query that is not JSON", waiting(func(s *scene) (string, error) { return s.query("state", "{") }),
		"invalid: input of query state: is no JSON"},
	{"a query of no run", func(s *scene) (string, error) { return s.query("state", "null") },
		"not_found: there is no run ID"},
	{"an update that is sent twice", waiting(func(s *scene) (string, error) {
		first, err := s.update("u", "count", "null")
		if err != nil {
			return "", err
		}
		again, err := s.update("u", "count", "null")
		if err != nil {
			return "", err
		}
		next, err := s.update("", "count", "null")
		return first + again + next, err
	}),
		"112"},
	{"an update that the code does not know", waiting(func(s *scene) (string, error) { return s.update("", "mood", "null") }),
		`edri.not_found! the run has no update "mood"; it has: count`},
	{"an update of a run that has ended", then(func(s *scene) error { _, err := s.update("", "count", "null"); return err }),
		"run_ended: run ID/N has ended: completed"},

	{"a start of a run that is under way", waiting(started(workflows.Start{Type: "waits"})),
		"exists: run ID/N is under way"},
	{"a start that uses the run under way", waiting(started(workflows.Start{Type: "waits", Conflict: workflows.ConflictUse})),
		"started: false"},
	{"a start that ends the run under way", waiting(started(workflows.Start{Type: "waits", Conflict: workflows.ConflictTerminate})),
		"started: true"},
	{"a start that may not come again", then(func(s *scene) error {
		_, err := s.begin(workflows.Start{Reuse: workflows.ReuseNever})
		return err
	}),
		"exists: run ID/N has ended, completed, and its id is not to be used again"},
	{"a canceled run", waiting(func(s *scene) (string, error) {
		if err := s.Cancel(s.ctx, s.id, "why"); err != nil {
			return "", err
		}
		return s.end()
	}),
		"canceled: edri.canceled: why"},
	{"a terminated run", waiting(func(s *scene) (string, error) {
		if err := s.Terminate(s.ctx, s.id, "why"); err != nil {
			return "", err
		}
		return s.end()
	}),
		"terminated: edri.terminated: why"},
	{"a run that times out", func(s *scene) (string, error) {
		if _, err := s.begin(workflows.Start{Type: "waits", Timeout: 20 * time.Millisecond}); err != nil {
			return "", err
		}
		return s.end()
	},
		"timed_out: edri.timeout: the run took longer than it may"},

	{"an older version of a workflow", func(s *scene) (string, error) {
		if err := s.start("echo", "null"); err != nil { // a successful start shows that the workflow is defined
			return "", err
		}
		return "", s.Cluster.Define(s.ctx, workflows.Definition{Name: "echo", Version: 1})
	},
		"exists: workflow echo has version 2; 1 is older"},
	{"a definition without a name", func(s *scene) (string, error) {
		return "", s.Cluster.Define(s.ctx, workflows.Definition{Version: 1})
	},
		"invalid: type: is missing"},
	{"a definition with a type that is not known", func(s *scene) (string, error) {
		return "", s.Cluster.Define(s.ctx, workflows.Definition{Name: "odd", Version: 1, Attributes: map[string]workflows.AttributeType{"a": "colour"}})
	},
		`invalid: attribute a: there is no type "colour"`},
}
