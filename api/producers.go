package api

import (
	"context"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/ops"
)

type listProducersFrame = wire.Frame[edriv1.ListProducersRequest]

// ops.DeleteProducer is the operation's number in edri.v1.Op.

func addProducers(t *table) {
	unary(t, edriv1connect.EventsListProducersProcedure, (*service).listProducers, filtered.unaudited(onlyReads))
	unary(t, edriv1connect.EventsDeleteProducerProcedure, opWithoutResult[edriv1.DeleteProducer, edriv1.DeleteProducerResponse](ops.DeleteProducer), byCommit.audited("edri.control.deleted"))
}

func (s *service) listProducers(ctx context.Context, f *listProducersFrame) (*edriv1.ListProducersResponse, error) {
	request, err := f.Message()
	if err != nil {
		return nil, invalid(err)
	}
	limit, err := listedNames("producers", request)
	if err != nil {
		return nil, err
	}
	if err := s.awaitFresh(ctx, request.Consistency, 0); err != nil {
		return nil, err
	}
	v := s.cfg.Node.View()
	defer v.Close()
	c := callerOf(ctx)
	hides := func(name string) bool {
		return !c.may(core.Read, core.Producers, name) && !c.may(core.Produce, core.Producers, name)
	}
	producers, more, err := visible(hides, request.After, limit,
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
