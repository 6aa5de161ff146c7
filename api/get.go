package api

import (
	"context"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
)

// Bounds of one list of names.
const (
	defaultStreams = 1000
	maxListed      = 10_000
)

func addGet(t *table) {
	unary(t, edriv1connect.EventsGetProcedure, decoded((*service).get), filtered.unaudited(onlyReads))
	unary(t, edriv1connect.EventsListStreamsProcedure, (*service).listStreams, filtered.unaudited(onlyReads))
}

func (s *service) get(ctx context.Context, request *edriv1.GetRequest) (*recordedFrame, error) {
	fresh, err := newFreshness(request.Consistency, request.MinPosition)
	if err != nil {
		return nil, err
	}
	r, err := s.recordAt(ctx, event.Position(request.Position), fresh)
	if err != nil {
		return nil, err
	}
	return &recordedFrame{
		Bytes: wire.AppendRecorded(nil, uint64(r.Position), uint64(r.Revision), r.Stream, r.Stamp, r.Event, traces(&r)),
	}, nil
}

// recordAt reads one record, which shares nothing with the journal.
func (s *service) recordAt(ctx context.Context, p event.Position, fresh freshness) (log.Record, error) {
	if p == 0 {
		return log.Record{}, event.Errorf(event.CodeInvalid, "position 0: positions begin at 1")
	}
	if err := s.await(ctx, fresh); err != nil {
		return log.Record{}, err
	}
	v := s.cfg.Node.View()
	defer v.Close()
	r, err := v.Journal().Get(p)
	if err == nil && callerOf(ctx).eventRights().hides(&r) {
		return log.Record{}, event.Errorf(event.CodeNotFound, "position %d has no event that you may read", p)
	}
	return r, err
}

func (s *service) listStreams(ctx context.Context, f *listFrame) (*edriv1.ListStreamsResponse, error) {
	request, err := f.Message()
	if err != nil {
		return nil, invalid(err)
	}
	limit, err := listedNames("streams", request)
	if err != nil {
		return nil, err
	}
	if err := s.awaitFresh(ctx, request.Consistency, request.MinPosition); err != nil {
		return nil, err
	}
	v := s.cfg.Node.View()
	defer v.Close()
	heads, more, err := visible(callerOf(ctx).hides(core.Read, core.Streams), request.After, limit,
		func(h *core.StreamHead) string { return h.Name },
		func(after string, limit int) ([]core.StreamHead, bool, error) {
			return v.Streams(request.Prefix, after, limit)
		})
	if err != nil {
		return nil, err
	}
	response := &edriv1.ListStreamsResponse{More: more, Streams: make([]*edriv1.Stream, len(heads))}
	for i, h := range heads {
		response.Streams[i] = &edriv1.Stream{Name: h.Name, Revision: uint64(h.Revision), Position: uint64(h.Position)}
	}
	return response, nil
}
