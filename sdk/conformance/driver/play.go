package driver

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
)

// play is one run of a scenario.
type play struct {
	*rig
	scenario
	id    string
	first client.RunID
}

// play plays a scenario once, with a fault at a message; 0: without. It returns the number of messages.
func (r *rig) play(ctx context.Context, t template, at int) (messages int, err error) {
	r.runs++
	p := &play{rig: r, id: fmt.Sprintf("%s-%d", t.name, r.runs)}
	if p.scenario, err = t.fill(p.id); err != nil {
		return 0, err
	}
	r.output.reset()
	limited, cancel := context.WithTimeout(ctx, r.cfg.Patience)
	defer cancel()
	limited, fail := context.WithCancelCause(limited)
	defer fail(nil)
	f := r.inject(limited, at, fail)
	err = p.perform(limited)
	messages, lost := f.end(limited)
	if cause := context.Cause(limited); cause != nil && !errors.Is(cause, context.DeadlineExceeded) {
		err = cause
	} else if ended := r.program.check(); ended != nil {
		err = ended
	}
	if err == nil {
		err = p.judge(ctx, lost != "")
	}
	if err == nil && r.cfg.Record != "" && r.mode == plain && t.playsIn(replay) && !t.isLarge() && p.Status != statusPaused {
		err = p.record(ctx)
	}
	if err != nil && lost != "" {
		err = fmt.Errorf("%w\nthe fault was at message %d: %s", err, at, lost)
	}
	return messages, err
}

// perform starts the run, does the actions, and lets the run end.
func (p *play) perform(ctx context.Context) error {
	ops := []client.Op{client.StartRunOp(workflows.Start{ID: p.id, Type: p.Workflow, Input: p.Input})}
	for _, input := range p.Signals {
		ops = append(ops, client.SignalRunOp(client.RunID{ID: p.id}, workflows.Signal{Name: "item", Input: input}))
	}
	started, err := p.client.Commit(ctx, ops...)
	if err != nil {
		return fmt.Errorf("start the run: %w", err)
	}
	p.first = client.RunID{ID: p.id, Number: started.Results[0].Run}
	for i, a := range p.Do {
		if err = p.await(ctx, a); err == nil {
			err = p.act(ctx, a)
		}
		if err != nil {
			return fmt.Errorf("action %d: %w", i+1, err)
		}
	}
	if err := p.node.Finish(ctx, p.id); err != nil && (p.Status != statusPaused || event.CodeOf(err) != event.CodeCheckFailed) {
		return err
	}
	return p.node.Pass(ctx, 0)
}

// await waits for the moment of an action.
func (p *play) await(ctx context.Context, a action) error {
	if a.Tell != "" {
		return nil
	}
	if a.During == "" {
		return p.node.Pass(ctx, 0)
	}
	return until(ctx, "step "+a.During+" to write to the trace", func() (bool, error) {
		attempts, err := p.traced()
		return slices.ContainsFunc(attempts, func(t attempt) bool { return t.step == a.During }), err
	})
}

func (p *play) act(ctx context.Context, a action) (err error) {
	run := client.RunID{ID: p.id}
	switch {
	case a.Pass != "":
		var d time.Duration
		if d, err = time.ParseDuration(a.Pass); err == nil {
			err = p.node.Pass(ctx, d)
		}
	case a.Signal != "":
		err = p.client.SignalRun(ctx, run, workflows.Signal{Name: a.Signal, Input: a.Input})
	case a.Pause:
		err = p.pause(ctx)
	case a.Resume:
		err = p.client.ResumeRun(ctx, run, "")
	case a.Tell != "":
		err = p.tell(ctx, a)
	case a.Query != "":
		err = a.ask(ctx, func() ([]byte, error) { return p.client.QueryRun(ctx, run, a.Query, a.Input) })
	case a.Update != "":
		err = a.ask(ctx, func() ([]byte, error) { return p.client.UpdateRun(ctx, run, "", a.Update, a.Input) })
	case a.Cancel != "":
		err = p.client.CancelRun(ctx, run, a.Cancel)
	case a.Reset != "":
		_, err = p.client.ResetRun(ctx, run, client.Reset{Step: a.Reset, Accept: workflows.RiskReplaced})
	case a.SameWork != "":
		err = p.answer(ctx, workflows.ChangeAnswer{Name: a.SameWork, Work: workflows.SameWork})
	case a.OtherWork != "":
		err = p.answer(ctx, workflows.ChangeAnswer{Name: a.OtherWork, Work: workflows.OtherWork})
	case a.RetryScheduled != "":
		err = p.retryScheduled(ctx, a)
	case a.Output != nil:
		err = p.checkOutput(ctx, a.Output)
	case a.ReadOutput != "":
		err = p.checkReader(ctx, a.ReadOutput)
	case a.Complete != "":
		err = available(ctx, func() error {
			_, err := p.client.CompleteStep(ctx, run, client.Completion{Step: a.Complete, Result: a.Input})
			return err
		})
	case a.Append != "":
		_, err = p.client.Append(ctx, "events", event.ExpectAny, eventOf(a.Append, a.Input))
	case a.Respond != "":
		err = p.respond(ctx, a)
	default:
		var r client.Run
		if r, err = p.client.Run(ctx, run, client.Linearizable); err == nil {
			err = compare("attributes", r.Attributes, a.Attributes)
		}
	}
	return err
}

// answer lets a paused run continue by an answer. It then withdraws the answer, which would cover later scenarios.
func (p *play) answer(ctx context.Context, answer workflows.ChangeAnswer) error {
	err := p.client.AnswerChanges(ctx, p.Workflow, 0, answer)
	if err == nil {
		err = p.client.RetryRun(ctx, client.RunID{ID: p.id}, "")
	}
	if err == nil {
		err = p.node.Pass(ctx, 0)
	}
	answer.Work = workflows.UnknownWork
	return errors.Join(err, p.client.AnswerChanges(ctx, p.Workflow, 0, answer))
}

func eventOf(typ string, data []byte) event.Event {
	return event.Event{Source: "/conform", Type: typ, DataContentType: "application/json", Data: data}
}

// available repeats a call while it finds no worker.
func available(ctx context.Context, call func() error) error {
	return until(ctx, "a worker to answer", func() (bool, error) {
		if err := call(); event.CodeOf(err) != event.CodeUnavailable {
			return true, err
		}
		return false, nil
	})
}

// ask makes a query or an update, and compares its answer.
func (a action) ask(ctx context.Context, call func() ([]byte, error)) error {
	var answer []byte
	err := available(ctx, func() (err error) {
		answer, err = call()
		return err
	})
	if failed := (*workflows.Error)(nil); a.Error != "" && errors.As(err, &failed) {
		return compare("the error's type", failed.Type, a.Error)
	}
	if err == nil && a.Error != "" {
		return fmt.Errorf("got the answer %s, want an error of type %s", answer, a.Error)
	}
	if err != nil {
		return err
	}
	return compare("the answer", valueOf(answer), a.Answer)
}

// respond answers the run's request, by a subscription that lasts just as long.
func (p *play) respond(ctx context.Context, a action) error {
	s := event.Subscription{Name: p.id, Stream: p.id}
	if _, err := p.client.CreateSubscription(ctx, s, managers.Start{First: true}); err != nil {
		return err
	}
	consuming, stop := context.WithCancel(ctx)
	defer stop()
	requests := make(chan event.Event, 1)
	err := p.client.Consume(consuming, s.Name, managers.Consumer{Member: "conform", Handle: func(_ context.Context, d managers.Delivery) managers.Settlement {
		defer stop()
		select {
		case requests <- d.Event:
		default:
		}
		response := eventOf(a.Respond+".response", a.Input)
		return managers.Settlement{Effects: managers.Effects{Response: &response}}
	}})
	if err != nil {
		return err
	}
	if len(requests) == 0 {
		return errors.New("no request came with the run's id as its subject")
	}
	request := <-requests
	return errors.Join(compare("the request", []any{request.Type, valueOf(request.Data)}, []any{a.Respond, a.Answer}),
		p.client.DeleteSubscription(ctx, s.Name))
}
