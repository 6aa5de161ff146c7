package subscriptionapi

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/router"
	"github.com/edri-io/edri/server/api/internal/apierror"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/reading"
)

// WithStart returns a request's bytes with a position in the place of a time: apply
// must not look for it in the journal.
func WithStart(ctx context.Context, s *backend.Service, b []byte, request proto.Message, start *edriv1.Start) ([]byte, error) {
	at, ok := start.GetStart().(*edriv1.Start_Time)
	if !ok {
		return b, nil
	}
	if at.Time <= 0 {
		return nil, event.Errorf(event.CodeInvalid, "start: time %d is not after 1970", at.Time)
	}
	if err := awaitTime(ctx, s, at.Time); err != nil {
		return nil, err
	}
	if err := s.Await(ctx, backend.Freshness{Linearizable: true}); err != nil {
		return nil, err
	}
	v := s.Config.Node.View()
	defer v.Close()
	p, err := v.Journal().Since(at.Time)
	if err != nil {
		return nil, err
	}
	start.Start = &edriv1.Start_Position{Position: uint64(p)}
	return proto.Marshal(request)
}

// withHarmlessStart encodes a request that has no start. It adds one if the choice makes no difference: the subscription
// exists, or it matches no stored event. Otherwise it refuses, because both skipping and replaying can do harm.
func withHarmlessStart(ctx context.Context, s *backend.Service, request *edriv1.CreateSubscription) ([]byte, error) {
	config, err := proto.Marshal(request.Config)
	if err != nil {
		return nil, apierror.Invalid(err)
	}
	if err := s.Await(ctx, backend.Freshness{Linearizable: true}); err != nil {
		return nil, err
	}
	// The answer tells something about the selected events.
	if err := auth.CallerOf(ctx).Needs(router.RightsToDefine([]byte(request.Name), config)...); err != nil {
		return nil, err
	}
	v := s.Config.Node.View()
	defer v.Close()
	_, exists, err := router.SubscriptionOf(v, request.Name)
	if err != nil {
		return nil, err
	}
	if !exists {
		if may, err := router.MayMatchStored(v, request.Name, config); err != nil {
			return nil, err
		} else if may {
			return nil, event.Errorf(event.CodeInvalid,
				"start: is missing, and the subscription may match stored events; start at first to get them, or at now to skip them")
		}
	}
	request.Start = &edriv1.Start{Start: &edriv1.Start_Position{Position: uint64(v.Mark.Last + 1)}}
	return proto.Marshal(request)
}

// MaxAhead is for how long a start that lies ahead is waited for: it is the present, by a
// clock that goes before the cluster's.
const MaxAhead = consensus.MaxClockSkew

// awaitTime waits for a time that lies ahead by no more than clocks differ, and refuses a
// later one: events committed before it would be delivered too.
func awaitTime(ctx context.Context, s *backend.Service, at int64) error {
	v := s.Config.Node.View()
	now := max(s.Config.Node.Now(), v.Journal().Stamp()) // no event will have an earlier stamp
	v.Close()
	ahead := time.Duration(at - now)
	switch {
	case ahead <= 0:
		return nil
	case ahead > MaxAhead:
		return event.Errorf(event.CodeInvalid, "start: time %s is in the future, it is %s now; to get only new events, start now",
			reading.ShownStamp(at), reading.ShownStamp(now))
	}
	if timing.Sleep(ctx, ahead) != nil {
		return ctx.Err()
	}
	return nil
}

// warnOfStart adds a warning to a subscription that has just begun at a time or a position, if later events
// are deleted, or if the position does not exist yet. The change is committed, so a failed search only warns too.
func warnOfStart(ctx context.Context, s *backend.Service, answer *edriv1.Subscription, start *edriv1.Start) {
	if answer == nil || start.GetTime() == 0 && start.GetPosition() == 0 {
		return
	}
	v := s.Config.Node.View()
	defer v.Close()
	warning, err := reading.StartWarning(v, auth.CallerOf(ctx), answer.Name, start)
	if err != nil {
		warning = "the node could not check whether events are missing"
	}
	if p := event.Position(start.GetPosition()); p > v.Mark.Last+1 {
		warning = fmt.Sprintf("position %d is beyond the end of the history; the subscription skips all new events before it", p)
	}
	if warning != "" {
		answer.Warnings = append(answer.Warnings, warning)
	}
}
