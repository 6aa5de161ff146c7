package eventapi

import (
	"context"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/server/api/internal/apierror"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/lists"
	"github.com/edri-io/edri/server/api/internal/reading"
	"github.com/edri-io/edri/server/api/internal/rpc"
)

type (
	recordedFrame = wire.Frame[edriv1.RecordedEvent]
	listFrame     = wire.Frame[edriv1.ListStreamsRequest]
)

func registerGet(t *rpc.Table) {
	rpc.Unary(t, rpcnames.EventsGetProcedure, rpc.Decoded(get), auth.Filtered.Unaudited(auth.OnlyReads))
	rpc.Unary(t, rpcnames.EventsListStreamsProcedure, listStreams, auth.Filtered.Unaudited(auth.OnlyReads))
}

func get(ctx context.Context, s *backend.Service, request *edriv1.GetRequest) (*recordedFrame, error) {
	fresh, err := backend.NewFreshness(request.Consistency, request.MinPosition)
	if err != nil {
		return nil, err
	}
	r, err := reading.RecordAt(ctx, s, event.Position(request.Position), fresh)
	if err != nil {
		return nil, err
	}
	return &recordedFrame{
		Bytes: wire.AppendRecorded(nil, uint64(r.Position), uint64(r.Revision), r.Stream, r.Stamp, r.Event, reading.Traces(&r)),
	}, nil
}

func listStreams(ctx context.Context, s *backend.Service, f *listFrame) (*edriv1.ListStreamsResponse, error) {
	request, err := f.Message()
	if err != nil {
		return nil, apierror.Invalid(err)
	}
	limit, err := lists.LimitOfNames("streams", request)
	if err != nil {
		return nil, err
	}
	if err := s.AwaitFresh(ctx, request.Consistency, request.MinPosition); err != nil {
		return nil, err
	}
	v := s.Config.Node.View()
	defer v.Close()
	heads, more, err := lists.Visible(auth.CallerOf(ctx).Hides(core.Read, core.Streams), request.After, limit,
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
