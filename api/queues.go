package api

import (
	"context"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/workflows/engine"
	runwire "github.com/edri-io/edri/workflows/wire"
)

func addQueues(t *table) {
	unary(t, edriv1connect.QueuesSetProcedure, changeQueue[edriv1.SetQueue](ops.SetQueue), byCommit.audited("edri.control.set"))
	unary(t, edriv1connect.QueuesPauseProcedure, changeQueue[edriv1.PauseQueue](ops.PauseQueue), byCommit.audited("edri.control.paused"))
	unary(t, edriv1connect.QueuesDeleteProcedure, changeQueue[edriv1.DeleteQueue](ops.DeleteQueue), byCommit.audited("edri.control.deleted"))
	unary(t, edriv1connect.QueuesGetProcedure, decoded((*service).getQueue), on(core.Read, core.Queues, (*edriv1.GetQueueRequest).GetName).unaudited(onlyReads))
	unary(t, edriv1connect.QueuesListProcedure, (*service).listQueues, filtered.unaudited(onlyReads))
}

// changeQueue returns the handler of an operation on a queue.
func changeQueue[M any](op int32) func(*service, context.Context, *wire.Frame[M]) (*edriv1.QueueChanged, error) {
	return func(s *service, ctx context.Context, f *wire.Frame[M]) (*edriv1.QueueChanged, error) {
		_, err := executeFrame(ctx, s, op, f)
		return new(edriv1.QueueChanged), err
	}
}

func (s *service) getQueue(ctx context.Context, m *edriv1.GetQueueRequest) (*edriv1.Queue, error) {
	if err := s.await(ctx, freshness{linearizable: true}); err != nil {
		return nil, err
	}
	v := s.cfg.Node.View()
	defer v.Close()
	q, err := engine.QueueOf(v, m.Name, m.Key)
	return runwire.QueueMessage(q), err
}

func (s *service) listQueues(ctx context.Context, _ *wire.Frame[edriv1.ListQueuesRequest]) (*edriv1.ListQueuesResponse, error) {
	if err := s.await(ctx, freshness{linearizable: true}); err != nil {
		return nil, err
	}
	v := s.cfg.Node.View()
	defer v.Close()
	list, err := engine.Queues(v)
	response, hides := new(edriv1.ListQueuesResponse), callerOf(ctx).hides(core.Read, core.Queues)
	for _, q := range list {
		if hides == nil || !hides(q.Name) {
			response.Queues = append(response.Queues, runwire.QueueMessage(q))
		}
	}
	return response, err
}
