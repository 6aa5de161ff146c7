package openruns

import (
	"errors"
	"fmt"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
)

// act is something that a person or another program does to the latest run with an id.
type act func(s *site, run client.RunID) error

func acts(list ...act) []act { return list }

func retry(s *site, run client.RunID) error { return s.client.RetryRun(s.ctx, run, "") }

// retryStep ends the backoff of the run's first call.
func retryStep(s *site, run client.RunID) error { return s.client.RetryStep(s.ctx, run, 1) }

func retryFailed(s *site, run client.RunID) error {
	_, err := s.client.RetryFailedRun(s.ctx, run, "", "")
	return err
}

func cancel(s *site, run client.RunID) error { return s.client.CancelRun(s.ctx, run, "enough") }

func resume(s *site, run client.RunID) error { return s.client.ResumeRun(s.ctx, run, "") }

// pause also waits until the worker has given the run back.
func pause(s *site, run client.RunID) error {
	if err := s.client.PauseRun(s.ctx, run, ""); err != nil {
		return err
	}
	s.await("the worker to give the paused run back", func() bool { return s.run(run.ID).Worker == "" })
	return nil
}

func reset(to client.Reset) act {
	return func(s *site, run client.RunID) error {
		_, err := s.client.ResetRun(s.ctx, run, to)
		return err
	}
}

func signal(name, input string) act {
	return func(s *site, run client.RunID) error {
		return s.client.SignalRun(s.ctx, run, workflows.Signal{Name: name, Input: []byte(input)})
	}
}

func signalIfOpen(name, input string) act {
	return func(s *site, run client.RunID) error {
		if s.run(run.ID).Status != workflows.Running {
			return nil
		}
		return signal(name, input)(s, run)
	}
}

func update(name, input string) act {
	return func(s *site, run client.RunID) error {
		_, err := s.client.UpdateRun(s.ctx, run, "", name, []byte(input))
		return err
	}
}

func complete(step, result string) act {
	return func(s *site, run client.RunID) error {
		_, err := s.client.CompleteStep(s.ctx, run, client.Completion{Step: step, Result: []byte(result)})
		return err
	}
}

// pay appends the event that the line "event" of the workflow edited waits for.
func pay(n int) act {
	return func(s *site, run client.RunID) error {
		data := fmt.Appendf(nil, `{"order": "%s/%d"}`, run.ID, n)
		e := event.Event{Source: "/conform", Type: "conform.paid", DataContentType: "application/json", Data: data}
		_, err := s.client.Append(s.ctx, "events", event.ExpectAny, e)
		return err
	}
}

// deploy replays a run of the workflow edited with its new code.
func deploy(s *site, run client.RunID) error {
	if err := pause(s, run); err != nil {
		return err
	}
	if _, err := s.client.QueryRun(s.ctx, run, "deploy", nil); err != nil {
		return err
	}
	return errors.Join(signal("wake", `null`)(s, run), resume(s, run))
}

// answerAhead leaves an answer in the cluster. It covers all runs of the workflow edited.
func answerAhead(name string, work workflows.Work) act {
	return func(s *site, _ client.RunID) error {
		return s.client.AnswerChanges(s.ctx, "edited", 0, workflows.ChangeAnswer{Name: name, Work: work})
	}
}

// answer lets a run continue by an answer. It then withdraws the answer, which would cover other runs.
func answer(name string, work workflows.Work) act {
	return func(s *site, run client.RunID) error {
		s.perform(run.ID, acts(answerAhead(name, work)))
		if s.run(run.ID).Paused { // never with rules 5
			s.perform(run.ID, acts(retry))
		}
		return answerAhead(name, workflows.UnknownWork)(s, run)
	}
}
