package api

import (
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/router"
)

// Bounds of one ListDead.
const (
	defaultDead = 100
	maxDead     = 1000
)

func addDeadletters(t *table) {
	unary(t, edriv1connect.SubscriptionsListDeadProcedure, decoded((*service).listDead),
		on(core.Read, core.Subscriptions, (*edriv1.ListDeadRequest).GetSubscription).unaudited(onlyReads))
	unary(t, edriv1connect.SubscriptionsRedriveProcedure, oneOp[edriv1.Redrive](ops.Redrive, (*edriv1.OpResult).GetRedriven), byCommit.audited("edri.control.redriven"))
	unary(t, edriv1connect.SubscriptionsDismissProcedure, oneOp[edriv1.Dismiss](ops.Dismiss, (*edriv1.OpResult).GetDismissed), byCommit.audited("edri.control.dismissed"))
}

func (s *service) listDead(ctx context.Context, request *edriv1.ListDeadRequest) (*edriv1.ListDeadResponse, error) {
	limit, err := listed("dead letters", request.Limit, defaultDead, maxDead)
	if err != nil {
		return nil, err
	}
	if err := s.awaitFresh(ctx, request.Consistency, 0); err != nil {
		return nil, err
	}
	v := s.cfg.Node.View()
	defer v.Close()
	subscription, found, err := router.SubscriptionOf(v, request.Subscription)
	if err != nil {
		return nil, err
	}
	if !found {
		return nil, event.Errorf(event.CodeNotFound, "subscription %q does not exist", request.Subscription)
	}
	letters, more, err := router.DeadOf(v, subscription.ID, event.Position(request.After), limit)
	if err != nil {
		return nil, err
	}
	response := &edriv1.ListDeadResponse{More: more}
	hides := callerOf(ctx).hides(core.Read, core.Streams)
	size := 0
	for _, l := range letters {
		if size >= fullPageBytes {
			response.More = true
			break
		}
		m := &edriv1.DeadLetter{Position: uint64(l.Position), Stamp: l.Stamp}
		for _, a := range l.Attempts {
			m.Attempts = append(m.Attempts, &edriv1.Attempt{Stamp: a.Stamp, Reason: a.Reason})
		}
		if m.Event, err = recordedMessage(v, l.Position); err != nil {
			return nil, err
		}
		if m.Event != nil && hides != nil && hides(m.Event.Stream) {
			m.Event, m.Hidden = nil, true
		}
		response.Dead = append(response.Dead, m)
		size += proto.Size(m)
	}
	return response, nil
}

// recordedMessage returns the event at a position, nil where it is compacted.
func recordedMessage(v *core.View, p event.Position) (*edriv1.RecordedEvent, error) {
	r, err := v.Journal().Get(p)
	switch event.CodeOf(err) {
	case "":
	case event.CodeCompacted:
		return nil, nil
	default:
		return nil, err
	}
	m := new(edriv1.RecordedEvent)
	return m, proto.Unmarshal(encodeRecord(&r), m)
}

// encodeRecord returns a record as an encoded RecordedEvent.
func encodeRecord(r *log.Record) []byte {
	traces := traces(r)
	b := make([]byte, 0, len(r.Stream)+len(r.Event)+len(traces)+48)
	return wire.AppendRecorded(b, uint64(r.Position), uint64(r.Revision), r.Stream, r.Stamp, r.Event, traces)
}
