package eventapi

import (
	"context"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/server/api/internal/apierror"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/lists"
	"github.com/edri-io/edri/server/api/internal/rpc"
)

type listProducersFrame = wire.Frame[edriv1.ListProducersRequest]

// ops.DeleteProducer is the operation's number in edri.v1.Op.

func registerProducers(t *rpc.Table) {
	rpc.Unary(t, rpcnames.EventsListProducersProcedure, listProducers, auth.Filtered.Unaudited(auth.OnlyReads))
	rpc.Unary(t, rpcnames.EventsDeleteProducerProcedure, rpc.OpWithoutResult[edriv1.DeleteProducer, edriv1.DeleteProducerResponse](ops.DeleteProducer), auth.ByCommit.Audited("edri.control.deleted"))
}

func listProducers(ctx context.Context, s *backend.Service, f *listProducersFrame) (*edriv1.ListProducersResponse, error) {
	request, err := f.Message()
	if err != nil {
		return nil, apierror.Invalid(err)
	}
	limit, err := lists.LimitOfNames("producers", request)
	if err != nil {
		return nil, err
	}
	if err := s.AwaitFresh(ctx, request.Consistency, 0); err != nil {
		return nil, err
	}
	v := s.Config.Node.View()
	defer v.Close()
	c := auth.CallerOf(ctx)
	hides := func(name string) bool {
		return !c.May(core.Read, core.Producers, name) && !c.May(core.Produce, core.Producers, name)
	}
	producers, more, err := lists.Visible(hides, request.After, limit,
		func(p *core.Producer) string { return p.Name },
		func(after string, limit int) ([]core.Producer, bool, error) {
			return v.Producers(request.Prefix, after, limit)
		})
	if err != nil {
		return nil, err
	}
	response := &edriv1.ListProducersResponse{More: more, Producers: make([]*edriv1.Producer, len(producers))}
	for i, p := range producers {
		response.Producers[i] = &edriv1.Producer{Name: p.Name, LastSequence: p.Last, LastUsed: p.Used}
	}
	return response, nil
}
