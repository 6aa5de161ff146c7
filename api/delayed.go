package api

import (
	"bytes"
	"cmp"
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/cron"
)

func addDelayed(t *table) {
	unary(t, edriv1connect.DelayedListProcedure, decoded((*service).listLater), filtered.unaudited(onlyReads))
}

func (s *service) listLater(ctx context.Context, request *edriv1.ListLaterRequest) (*edriv1.ListLaterResponse, error) {
	limit, err := listed("delayed events", request.Limit, defaultStreams, maxListed)
	if err := cmp.Or(err, checkPrefix("stream", request.Stream), checkPrefix("stream_prefix", request.StreamPrefix)); err != nil {
		return nil, err
	}
	if err := s.awaitFresh(ctx, request.Consistency, 0); err != nil {
		return nil, err
	}
	v := s.cfg.Node.View()
	defer v.Close()
	response := &edriv1.ListLaterResponse{}
	hides := callerOf(ctx).hides(core.Read, core.Streams)
	var last []byte
	size := 0
	for d, err := range cron.DelayedEvents(v, request.Stream, request.StreamPrefix, request.After) {
		if err != nil {
			return nil, err
		}
		if hides != nil && hides(d.Stream) {
			continue
		}
		if len(response.Events) == limit || size >= batchBytes {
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
