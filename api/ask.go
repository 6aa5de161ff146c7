package api

import (
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
)

// ask has a member of a subscription answer a request that is not recorded. This node leads.
// The caller's rights were checked. ctx must end when the node stops.
func (s *service) ask(ctx context.Context, f *sendFrame) (*outcomeFrame, error) {
	request, err := f.Message()
	if err != nil {
		return nil, invalid(err)
	}
	encoded, err := proto.Marshal(request.GetEvent())
	if err != nil {
		return nil, invalid(err)
	}
	if err := s.cfg.Types.CheckUnrecorded(encoded); err != nil {
		return nil, err
	}
	response, err := s.cfg.Router.Ask(ctx, callerOf(ctx).submits().Principal, f.Bytes)
	if err != nil {
		return nil, err
	}
	outcome := wire.RequestOutcome{State: uint64(edriv1.RequestOutcome_EXPIRED), Deadline: response.Deadline}
	if response.Event == nil {
		return &outcomeFrame{Bytes: outcome.Encode()}, ctx.Err()
	}
	outcome.State = uint64(edriv1.RequestOutcome_ANSWERED)
	outcome.Responses = [][]byte{wire.AppendRecorded(nil, 0, 0, "", s.cfg.Node.Now(), response.Event, nil)}
	return &outcomeFrame{Bytes: outcome.Encode()}, nil
}

// answer ends a request that is not recorded. If its response is refused, the member has failed.
func (d *deliverStream) answer(s wire.Settling) {
	response, only := wire.OnlyResponse(s.Effects)
	err := d.service.checkResponse(response)
	if !only {
		err = event.Errorf(event.CodeInvalid, "an unrecorded request may have a response and no other effects")
	}
	if err == nil {
		err = d.member.Answer(s.Settle, response)
	}
	d.done(s.ID, []byte{}, err)
}

// checkResponse checks an encoded response, if there is one, by the type of its request.
func (s *service) checkResponse(encoded []byte) *event.Error {
	if encoded == nil {
		return nil
	}
	h, err := event.CheckEncoded(encoded, s.cfg.Limits.EventData)
	if err != nil {
		return event.AsError(err)
	}
	if string(h.Kind) != event.KindResponse {
		return event.Errorf(event.CodeInvalid, "%s %q of a response: must be %s", event.AttrKind, h.Kind, event.KindResponse)
	}
	return s.cfg.Types.CheckUnrecorded(encoded)
}
