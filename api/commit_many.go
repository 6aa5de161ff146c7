package api

import (
	"context"

	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
)

// maxManyCommits bounds a call of CommitMany. A session keeps no more results than this for a retry.
const maxManyCommits = 256

func addCommitMany(t *table) {
	unary(t, edriv1connect.CommitsCommitManyProcedure, (*service).commitMany, byCommit.unaudited(perOperation))
}

// commitMany executes consecutive commits of one session, and answers with their results in the same order.
// It leaves out the commits that exceed the caller's rate limit.
func (s *service) commitMany(ctx context.Context, f *commitsFrame) (*resultsFrame, error) {
	if f.Err != nil {
		return nil, invalid(f.Err)
	}
	commits, err := wire.SplitCommits(nil, f.Bytes)
	if err != nil {
		return nil, invalid(err)
	}
	first, err := checkConsecutive(commits)
	if err != nil {
		return nil, err
	}
	commits = commits[:1+flowOf(ctx).take(len(commits)-1)] // the request has counted as one
	for i, commit := range commits {
		s.warnOfRepeatedSteps(ctx, commit)
		commits[i] = s.carryTrace(ctx, commit)
	}
	answers, err := s.submitAll(ctx, commits)
	if err != nil {
		return nil, err
	}
	var frame []byte
	for i, a := range answers {
		if a.err != nil {
			refusal := event.AppendError(nil, s.failures.public(ctx, a.err))
			a.result = wire.AppendOpenResult(nil, first.session, first.sequence+uint64(i), refusal)
		} else if err := resultError(a.result); err != nil {
			callerOf(ctx).refused(event.AsError(err))
		}
		frame = wire.AppendFrameResult(frame, a.result)
	}
	return &resultsFrame{Bytes: frame}, nil
}

// checkConsecutive checks the number, sessions and sequences of the commits, and returns the identity of the first.
func checkConsecutive(commits [][]byte) (first identity, _ error) {
	if len(commits) == 0 {
		return first, event.Errorf(event.CodeInvalid, "the request has no commits")
	}
	if len(commits) > maxManyCommits {
		return first, event.TooLarge("number of commits", int64(len(commits)), maxManyCommits)
	}
	for i, commit := range commits {
		session, sequence, err := wire.CommitIdentity(commit)
		if err != nil {
			return first, invalid(err)
		}
		if i == 0 {
			first = identity{session: session, sequence: sequence}
		}
		if session == 0 || sequence == 0 || session != first.session || sequence != first.sequence+uint64(i) {
			return first, event.Errorf(event.CodeInvalid,
				"commit %d has session %d and sequence %d: the commits need one session and consecutive sequences", i, session, sequence)
		}
	}
	return first, nil
}
