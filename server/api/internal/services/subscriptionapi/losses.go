package subscriptionapi

import (
	"context"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/reading"
	"github.com/edri-io/edri/server/api/internal/rpc"
)

func registerLosses(t *rpc.Table) {
	dismisses := auth.ByCommit.Audited("edri.control.losses_dismissed")
	rpc.Unary(t, rpcnames.LossesListProcedure, rpc.Decoded(listLosses), auth.Filtered.Unaudited(auth.OnlyReads))
	rpc.Unary(t, rpcnames.LossesDismissOfSubscriptionProcedure, rpc.OneOp[edriv1.DismissLosses](ops.DismissSubscriptionLosses, (*edriv1.OpResult).GetDismissed), dismisses)
	rpc.Unary(t, rpcnames.LossesDismissOfLinkProcedure, rpc.OneOp[edriv1.DismissLosses](ops.DismissLinkLosses, (*edriv1.OpResult).GetDismissed), dismisses)
}

// lossObjects maps the kinds in a ListLossesRequest to the objects of rights.
var lossObjects = map[string]core.Object{"": "", "subscription": core.Subscriptions, "link": core.Links}

func listLosses(ctx context.Context, s *backend.Service, request *edriv1.ListLossesRequest) (*edriv1.ListLossesResponse, error) {
	object, known := lossObjects[request.Kind]
	if !known {
		return nil, event.Errorf(event.CodeInvalid, "kind %.80q: is neither subscription nor link", request.Kind)
	}
	if err := s.AwaitFresh(ctx, request.Consistency, 0); err != nil {
		return nil, err
	}
	v := s.Config.Node.View()
	defer v.Close()
	response := &edriv1.ListLossesResponse{}
	var last []byte
	size := 0
	for list, err := range v.RecordedLosses(core.LossQuery{Object: object, Name: request.Name, After: request.After}) {
		if err != nil {
			return nil, err
		}
		if !auth.CallerOf(ctx).May(core.Read, list.Object, list.Name) {
			continue
		}
		if size >= reading.BatchBytes {
			response.Next = last
			break
		}
		for _, l := range list.Losses {
			m := recordedLossMessage(list, l)
			response.Losses = append(response.Losses, m)
			size += proto.Size(m)
		}
		last = list.Place
	}
	return response, nil
}

func recordedLossMessage(list core.LossList, l core.RecordedLoss) *edriv1.RecordedLoss {
	m := &edriv1.RecordedLoss{
		Kind: strings.TrimSuffix(string(list.Object), "s"), Name: list.Name, Number: l.Number,
		By: string(l.By), Dead: l.Dead, Events: l.Events, More: l.More, Stamp: l.Stamp, Alarm: l.Alarm,
	}
	for _, r := range l.Positions {
		m.Positions = append(m.Positions, &edriv1.PositionRange{From: uint64(r.From), To: uint64(r.To)})
	}
	return m
}
