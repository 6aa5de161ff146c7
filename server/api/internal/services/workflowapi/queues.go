package workflowapi

import (
	"context"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/internal/format/run/runwire"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/rpc"
	"github.com/edri-io/edri/workflows/engine"
)

func registerQueues(t *rpc.Table) {
	rpc.Unary(t, rpcnames.QueuesSetProcedure, changeQueue[edriv1.SetQueue](ops.SetQueue), auth.ByCommit.Audited("edri.control.set"))
	rpc.Unary(t, rpcnames.QueuesPauseProcedure, changeQueue[edriv1.PauseQueue](ops.PauseQueue), auth.ByCommit.Audited("edri.control.paused"))
	rpc.Unary(t, rpcnames.QueuesDeleteProcedure, changeQueue[edriv1.DeleteQueue](ops.DeleteQueue), auth.ByCommit.Audited("edri.control.deleted"))
	rpc.Unary(t, rpcnames.QueuesGetProcedure, rpc.Decoded(getQueue), auth.On(core.Read, core.Queues, (*edriv1.GetQueueRequest).GetName).Unaudited(auth.OnlyReads))
	rpc.Unary(t, rpcnames.QueuesListProcedure, listQueues, auth.Filtered.Unaudited(auth.OnlyReads))
}

// changeQueue returns the handler of an operation on a queue.
func changeQueue[M any](op int32) func(context.Context, *backend.Service, *wire.Frame[M]) (*edriv1.QueueChanged, error) {
	return func(ctx context.Context, s *backend.Service, f *wire.Frame[M]) (*edriv1.QueueChanged, error) {
		_, err := backend.ExecuteFrame(ctx, s, op, f)
		return new(edriv1.QueueChanged), err
	}
}

func getQueue(ctx context.Context, s *backend.Service, m *edriv1.GetQueueRequest) (*edriv1.Queue, error) {
	if err := s.Await(ctx, backend.Freshness{Linearizable: true}); err != nil {
		return nil, err
	}
	v := s.Config.Node.View()
	defer v.Close()
	q, err := engine.QueueOf(v, m.Name, m.Key)
	return runwire.QueueMessage(q), err
}

func listQueues(ctx context.Context, s *backend.Service, _ *wire.Frame[edriv1.ListQueuesRequest]) (*edriv1.ListQueuesResponse, error) {
	if err := s.Await(ctx, backend.Freshness{Linearizable: true}); err != nil {
		return nil, err
	}
	v := s.Config.Node.View()
	defer v.Close()
	list, err := engine.Queues(v)
	response, hides := new(edriv1.ListQueuesResponse), auth.CallerOf(ctx).Hides(core.Read, core.Queues)
	for _, q := range list {
		if hides == nil || !hides(q.Name) {
			response.Queues = append(response.Queues, runwire.QueueMessage(q))
		}
	}
	return response, err
}
