package scheduleapi

import (
	"bytes"
	"cmp"
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/cron"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/lists"
	"github.com/edri-io/edri/server/api/internal/reading"
	"github.com/edri-io/edri/server/api/internal/rpc"
)

func registerDelayed(t *rpc.Table) {
	rpc.Unary(t, rpcnames.DelayedListProcedure, rpc.Decoded(listLater), auth.Filtered.Unaudited(auth.OnlyReads))
}

func listLater(ctx context.Context, s *backend.Service, request *edriv1.ListLaterRequest) (*edriv1.ListLaterResponse, error) {
	limit, err := lists.Limit("delayed events", request.Limit, lists.DefaultLimit, lists.MaxListed)
	if err := cmp.Or(err, lists.CheckPrefix("stream", request.Stream), lists.CheckPrefix("stream_prefix", request.StreamPrefix)); err != nil {
		return nil, err
	}
	if err := s.AwaitFresh(ctx, request.Consistency, 0); err != nil {
		return nil, err
	}
	v := s.Config.Node.View()
	defer v.Close()
	response := &edriv1.ListLaterResponse{}
	hides := auth.CallerOf(ctx).Hides(core.Read, core.Streams)
	var last []byte
	size := 0
	for d, err := range cron.DelayedEvents(v, request.Stream, request.StreamPrefix, request.After) {
		if err != nil {
			return nil, err
		}
		if hides != nil && hides(d.Stream) {
			continue
		}
		if len(response.Events) == limit || size >= reading.BatchBytes {
			response.Next = last
			break
		}
		m := &edriv1.AppendLater{Stream: d.Stream, At: d.At, Event: new(edriv1.CloudEvent)}
		if err := proto.Unmarshal(d.Event, m.Event); err != nil {
			return nil, err
		}
		response.Events = append(response.Events, m)
		last = bytes.Clone(d.Key)
		size += len(d.Event)
	}
	return response, nil
}
