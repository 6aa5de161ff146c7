package api

import (
	"context"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
)

// withStart returns a request's bytes with a position in the place of a time: apply
// must not look for it in the journal.
func (s *service) withStart(ctx context.Context, b []byte, request proto.Message, start *edriv1.Start) ([]byte, error) {
	at, ok := start.GetStart().(*edriv1.Start_Time)
	if !ok {
		return b, nil
	}
	if at.Time <= 0 {
		return nil, event.Errorf(event.CodeInvalid, "start: time %d is not after 1970", at.Time)
	}
	if err := s.awaitTime(ctx, at.Time); err != nil {
		return nil, err
	}
	if err := s.await(ctx, freshness{linearizable: true}); err != nil {
		return nil, err
	}
	v := s.cfg.Node.View()
	defer v.Close()
	p, err := v.Journal().Since(at.Time)
	if err != nil {
		return nil, err
	}
	start.Start = &edriv1.Start_Position{Position: uint64(p)}
	return proto.Marshal(request)
}

// maxAhead is for how long a start that lies ahead is waited for: it is the present, by a
// clock that goes before the cluster's.
const maxAhead = consensus.MaxClockSkew

// awaitTime waits for a time that lies ahead by no more than clocks differ, and refuses a
// later one: events committed before it would be delivered too.
func (s *service) awaitTime(ctx context.Context, at int64) error {
	v := s.cfg.Node.View()
	now := max(s.cfg.Node.Now(), v.Journal().Stamp()) // no event will have an earlier stamp
	v.Close()
	ahead := time.Duration(at - now)
	switch {
	case ahead <= 0:
		return nil
	case ahead > maxAhead:
		return event.Errorf(event.CodeInvalid, "start: time %s is in the future, it is %s now; to get only new events, start now",
			shownStamp(at), shownStamp(now))
	}
	if timing.Sleep(ctx, ahead) != nil {
		return ctx.Err()
	}
	return nil
}
