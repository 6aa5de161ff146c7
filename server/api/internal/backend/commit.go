package backend

import (
	"context"
	"errors"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/format/errorwire"
	"github.com/edri-io/edri/internal/format/reasons"
	"github.com/edri-io/edri/server/api/internal/apierror"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/workflows/engine"
)

// refusalPatience is how long Patiently repeats a call.
const refusalPatience = 5 * time.Second

// Execute submits one commit and waits for its result, encoded. An error of the
// commit itself is returned as such.
func (s *Service) Execute(ctx context.Context, commit []byte) ([]byte, error) {
	commit = s.CarryTrace(ctx, commit)
	result, err := s.submit(ctx, commit)
	if event.CodeOf(err) == event.CodeNotFound && auth.CallerOf(ctx).Grants() != nil {
		// The right to a run is that to its workflow, as this node knows it: it may be behind.
		if err := s.Await(ctx, Freshness{Linearizable: true}); err != nil {
			return nil, err
		}
		result, err = s.submit(ctx, commit)
	}
	if !isRefusedBriefly(err) {
		return result, err
	}
	return Patiently(ctx, func() ([]byte, error) { return s.submit(ctx, commit) })
}

// Patiently makes a call, and repeats it while it is refused for a reason that passes by itself.
func Patiently[T any](ctx context.Context, call func() (T, error)) (T, error) {
	until := time.Now().Add(refusalPatience)
	pauses := timing.Backoff{First: time.Millisecond, Max: 20 * time.Millisecond}
	for {
		answer, err := call()
		if !isRefusedBriefly(err) || time.Now().After(until) || timing.Sleep(ctx, pauses.Next()) != nil {
			return answer, err
		}
	}
}

// isRefusedBriefly reports whether a call has had no effect, because a run reads its last signals, or because the leader
// loads a subscription.
func isRefusedBriefly(err error) bool {
	refused, ok := errors.AsType[*event.Error](err)
	if !ok {
		return false
	}
	if len(refused.Violations) == 1 {
		refused = refused.Violations[0].Err
	}
	return engine.IsLooking(err) || refused.Code == event.CodeUnavailable && refused.Message == reasons.SubscriptionsBehind
}

func (s *Service) submit(ctx context.Context, commit []byte) ([]byte, error) {
	answers, err := s.SubmitAll(ctx, [][]byte{commit}, nil)
	if err != nil {
		return nil, err
	}
	if answers[0].Err != nil {
		return nil, answers[0].Err
	}
	return answers[0].Result, ResultError(answers[0].Result)
}

// CommitAnswer is a commit's encoded result, or the reason why the node has none.
type CommitAnswer struct {
	Result []byte
	Err    *event.Error
}

// SubmitAll submits commits in order, and waits for the answer to each.
func (s *Service) SubmitAll(ctx context.Context, commits [][]byte, check CommitCheck) ([]CommitAnswer, error) {
	answers := make([]CommitAnswer, len(commits))
	answered := make(chan struct{}, len(commits))
	s.Submit(auth.CallerOf(ctx).Submits(), commits, check, func(i int, result []byte, err *event.Error) {
		answers[i] = CommitAnswer{result, err}
		answered <- struct{}{}
	})
	s.Metrics.Commits.Add(float64(len(commits)))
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

// Committed returns the error of a wait for the outcome of a commit that took effect.
// unavailable would say that the commit had no effect.
func Committed(err error) error {
	if event.CodeOf(err) != event.CodeUnavailable {
		return err
	}
	return event.Errorf(event.CodeOutcomeUnknown, "the commit took effect, but the wait for its outcome failed: %v", err)
}

// ResultError returns the error in a commit's encoded result, or nil.
func ResultError(result []byte) error {
	failure, err := wire.ResultError(result)
	if err != nil {
		return err
	}
	if failure == nil {
		return nil
	}
	e, err := errorwire.Decode(failure)
	if err != nil {
		return err
	}
	return e
}

// ExecuteOp executes a commit of one operation and returns the operation's result.
func (s *Service) ExecuteOp(ctx context.Context, op int32, body []byte) (*edriv1.OpResult, error) {
	encoded, err := s.Execute(ctx, wire.AppendOp(nil, op, body, nil))
	if err != nil {
		return nil, err
	}
	result := new(edriv1.CommitResult)
	if err := proto.Unmarshal(encoded, result); err != nil {
		return nil, err
	}
	if len(result.Results) != 1 {
		return nil, event.Errorf(event.CodeInternal, "%d results of one operation", len(result.Results))
	}
	return result.Results[0], nil
}

// ExecuteFrame executes a message as the one operation of a commit.
func ExecuteFrame[M any](ctx context.Context, s *Service, op int32, f *wire.Frame[M]) (*edriv1.OpResult, error) {
	if _, err := f.Message(); err != nil {
		return nil, apierror.Invalid(err)
	}
	return s.ExecuteOp(ctx, op, f.Bytes)
}
