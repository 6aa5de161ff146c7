package eventapi

import (
	"context"

	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/errorwire"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/server/api/internal/apierror"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/rpc"
	"github.com/edri-io/edri/server/api/internal/services/workflowapi"
)

// MaxManyCommits bounds a call of CommitMany. A session keeps no more results than this for a retry.
const MaxManyCommits = 256

func registerCommitMany(t *rpc.Table) {
	rpc.Unary(t, rpcnames.CommitsCommitManyProcedure, commitMany, auth.ByCommit.Unaudited(auth.PerOperation))
}

// commitMany executes consecutive commits of one session, and answers with their results in the same order.
// It leaves out the commits that exceed the caller's rate limit.
func commitMany(ctx context.Context, s *backend.Service, f *commitsFrame) (*resultsFrame, error) {
	if f.Err != nil {
		return nil, apierror.Invalid(f.Err)
	}
	commits, err := wire.SplitCommits(nil, f.Bytes)
	if err != nil {
		return nil, apierror.Invalid(err)
	}
	first, err := checkConsecutive(commits)
	if err != nil {
		return nil, err
	}
	commits = commits[:1+auth.FlowOf(ctx).Take(len(commits)-1)] // the request has counted as one
	for i, commit := range commits {
		commits[i] = s.CarryTrace(ctx, commit)
	}
	answers, err := s.SubmitAll(ctx, commits, workflowapi.GateRepairs(ctx, s))
	if err != nil {
		return nil, err
	}
	var frame []byte
	for i, a := range answers {
		if a.Err != nil {
			refusal := errorwire.Append(nil, s.Failures.Public(ctx, a.Err))
			a.Result = wire.AppendOpenResult(nil, first.Session, first.Sequence+uint64(i), refusal)
		} else if err := backend.ResultError(a.Result); err != nil {
			auth.CallerOf(ctx).Refused(event.AsError(err))
		}
		frame = wire.AppendFrameResult(frame, a.Result)
	}
	return &resultsFrame{Bytes: frame}, nil
}

// checkConsecutive checks the number, sessions and sequences of the commits, and returns the identity of the first.
func checkConsecutive(commits [][]byte) (first rpc.CommitID, _ error) {
	if len(commits) == 0 {
		return first, event.Errorf(event.CodeInvalid, "the request has no commits")
	}
	if len(commits) > MaxManyCommits {
		return first, event.TooLarge("number of commits", int64(len(commits)), MaxManyCommits)
	}
	for i, commit := range commits {
		session, sequence, err := wire.CommitIdentity(commit)
		if err != nil {
			return first, apierror.Invalid(err)
		}
		if i == 0 {
			first = rpc.CommitID{Session: session, Sequence: sequence}
		}
		if session == 0 || sequence == 0 || session != first.Session || sequence != first.Sequence+uint64(i) {
			return first, event.Errorf(event.CodeInvalid,
				"commit %d has session %d and sequence %d: the commits need one session and consecutive sequences", i, session, sequence)
		}
	}
	return first, nil
}
