package eventapi

import (
	"context"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/server/api/internal/apierror"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/rpc"
	"github.com/edri-io/edri/server/api/internal/services/workflowapi"
)

type commitResultFrame = wire.Frame[edriv1.CommitResult]

func registerCommit(t *rpc.Table) {
	rpc.Unary(t, rpcnames.EventsCommitProcedure, commit, auth.ByCommit.Unaudited(auth.PerOperation))
}

// commit executes one commit and answers with its result, or with the error
// that it ended with.
func commit(ctx context.Context, s *backend.Service, f *wire.Frame[edriv1.Commit]) (*commitResultFrame, error) {
	if f.Err != nil {
		return nil, apierror.Invalid(f.Err)
	}
	if err := workflowapi.GateRepairs(ctx, s)(f.Bytes); err != nil {
		return nil, err
	}
	result, err := s.Execute(ctx, f.Bytes)
	if err != nil {
		return nil, err
	}
	return &commitResultFrame{Bytes: result}, nil
}
