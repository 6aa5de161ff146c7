package api

import (
	"context"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/workflows/engine"
)

func addCommit(t *table) {
	unary(t, edriv1connect.EventsCommitProcedure, (*service).commit, byCommit.unaudited(perOperation))
}

// commit executes one commit and answers with its result, or with the error
// that it ended with.
func (s *service) commit(ctx context.Context, f *wire.Frame[edriv1.Commit]) (*commitResultFrame, error) {
	if f.Err != nil {
		return nil, invalid(f.Err)
	}
	s.warnOfRepeatedSteps(ctx, f.Bytes)
	result, err := s.execute(ctx, f.Bytes)
	if err != nil {
		return nil, err
	}
	return &commitResultFrame{Bytes: result}, nil
}

// lookPatience is how long a commit is sent again whose signal has to wait for its run.
const lookPatience = 5 * time.Second

// execute submits one commit and waits for its result, encoded. An error of the
// commit itself is returned as such.
func (s *service) execute(ctx context.Context, commit []byte) ([]byte, error) {
	commit = s.carryTrace(ctx, commit)
	result, err := s.submit(ctx, commit)
	if event.CodeOf(err) == event.CodeNotFound && callerOf(ctx).grants() != nil {
		// The right to a run is that to its workflow, as this node knows it: it may be behind.
		if err := s.await(ctx, freshness{linearizable: true}); err != nil {
			return nil, err
		}
		result, err = s.submit(ctx, commit)
	}
	if !engine.IsLooking(err) {
		return result, err
	}
	until := time.Now().Add(lookPatience)
	pauses := timing.Backoff{First: time.Millisecond, Max: 20 * time.Millisecond}
	for engine.IsLooking(err) && time.Now().Before(until) {
		if timing.Sleep(ctx, pauses.Next()) != nil {
			return nil, err
		}
		result, err = s.submit(ctx, commit)
	}
	return result, err
}

func (s *service) submit(ctx context.Context, commit []byte) ([]byte, error) {
	answers, err := s.submitAll(ctx, [][]byte{commit})
	if err != nil {
		return nil, err
	}
	if answers[0].err != nil {
		return nil, answers[0].err
	}
	return answers[0].result, resultError(answers[0].result)
}

// commitAnswer is a commit's encoded result, or the reason why the node has none.
type commitAnswer struct {
	result []byte
	err    *event.Error
}

// submitAll submits commits in order, and waits for the answer to each.
func (s *service) submitAll(ctx context.Context, commits [][]byte) ([]commitAnswer, error) {
	answers := make([]commitAnswer, len(commits))
	answered := make(chan struct{}, len(commits))
	s.cfg.Node.SubmitAs(callerOf(ctx).submits(), commits, func(i int, result []byte, err *event.Error) {
		answers[i] = commitAnswer{result, err}
		answered <- struct{}{}
	})
	s.metrics.commits.Add(float64(len(commits)))
	for range commits {
		select {
		case <-answered:
		case <-ctx.Done():
			return nil, event.Errorf(event.CodeOutcomeUnknown,
				"the request ended before the result came; the commit may take effect")
		}
	}
	return answers, nil
}

// committed returns the error of a wait for the outcome of a commit that took effect.
// unavailable would say that the commit had no effect.
func committed(err error) error {
	if event.CodeOf(err) != event.CodeUnavailable {
		return err
	}
	return event.Errorf(event.CodeOutcomeUnknown, "the commit took effect, but the wait for its outcome failed: %v", err)
}

func resultError(result []byte) error {
	failure, err := wire.ResultError(result)
	if err != nil {
		return err
	}
	if failure == nil {
		return nil
	}
	e, err := event.DecodeError(failure)
	if err != nil {
		return err
	}
	return e
}
