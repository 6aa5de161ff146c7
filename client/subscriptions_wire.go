package client

import (
	"context"
	"encoding/json"
	"reflect"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/nostart"
	"github.com/edri-io/edri/managers"
)

// configMessage converts a subscription to protobuf. It leaves unset fields for the cluster to fill with defaults.
func configMessage(s event.Subscription) *edriv1.SubscriptionConfig {
	m := &edriv1.SubscriptionConfig{
		OrderingKey:      s.OrderingKey,
		AckWait:          int64(s.AckWait),
		MaxDeliver:       uint32(s.MaxDeliver),
		MaxInFlight:      uint32(s.MaxInFlight),
		MaxPending:       uint32(s.MaxPending),
		Priority:         int32(s.Priority),
		DeadLetterStream: s.DeadLetterStream,
		Description:      s.Description,
		Version:          s.Version,
		MaxHoldAge:       int64(s.MaxHoldAge),
		MaxHoldBytes:     s.MaxHoldBytes,
		Stream:           s.Stream,
		StreamPrefix:     s.StreamPrefix,
		Where:            s.Where,
		OnLoss:           s.OnLoss,
	}
	if s.OnDead != event.OnDeadContinue {
		m.OnDead = s.OnDead
	}
	if t := s.Target; t != nil {
		m.Target = &edriv1.SubscriptionTarget{
			Push: t.Push, Secret: t.Secret, Binary: t.Binary, Headers: t.Headers,
			StartWorkflow: t.StartWorkflow, Signal: t.Signal, RunId: t.RunID, SameWorkflow: t.SameWorkflow, Maker: t.Maker,
		}
	}
	if filter, err := json.Marshal(s.Filter); err == nil && string(filter) != "{}" { // encoding a Filter cannot fail
		m.Filter = string(filter)
	}
	for _, wait := range s.Backoff {
		m.Backoff = append(m.Backoff, int64(wait))
	}
	return m
}

// completeSubscription sets the options that a node would add, so that the config equals the stored one after a lost
// answer. A target with a maker was read from the cluster. It stays as it is, because a change would make the caller
// its maker.
func completeSubscription(s event.Subscription) event.Subscription {
	if s.OnLoss == "" {
		s.OnLoss = event.OnLossAlarm
	}
	if t := s.Target; t != nil && t.StartWorkflow != "" && t.Signal != "" && t.Maker == "" {
		s.Target = new(*t)
		s.Target.SameWorkflow = true
	}
	return s
}

// subscriptionStart returns where a new subscription begins. The cluster ignores it for an existing subscription.
// Targets and edri's own tools have no default: the node then refuses the subscription if it matches stored events.
func subscriptionStart(ctx context.Context, s event.Subscription, start managers.Start) *edriv1.Start {
	switch {
	case !start.IsZero():
		return startMessage(start)
	case s.Target != nil, nostart.Asked(ctx):
		return nil
	}
	return startMessage(managers.Start{First: true})
}

func startMessage(s managers.Start) *edriv1.Start {
	switch {
	case s.First:
		return &edriv1.Start{Start: &edriv1.Start_First{First: true}}
	case s.Position > 0:
		return &edriv1.Start{Start: &edriv1.Start_Position{Position: uint64(s.Position)}}
	case !s.Time.IsZero():
		return &edriv1.Start{Start: &edriv1.Start_Time{Time: nanoseconds(s.Time)}}
	default:
		return &edriv1.Start{Start: &edriv1.Start_Now{Now: true}}
	}
}

func newSubscriptionInfo(m *edriv1.Subscription) (SubscriptionInfo, error) {
	info := SubscriptionInfo{
		Subscription: event.Subscription{Name: m.Name},
		Generation:   m.Generation,
		Paused:       m.Paused, Note: m.Note, Actor: m.Actor, PausedBy: m.PausedBy,
		Cursor: event.Position(m.Cursor), Behind: m.Behind,
		Pending: int(m.Pending), Dead: int(m.Dead),
		OldestPosition: event.Position(m.OldestPosition),
		Members:        int(m.Members), InFlight: int(m.InFlight), Matched: event.Position(m.Matched),
		Blocked: m.Blocked, BlockingKey: m.BlockingKey, Warnings: m.Warnings, TargetError: m.TargetError,
	}
	if f := m.LastFailure; f != nil {
		info.LastFailure, info.LastFailed = Attempt{Stamp: timeOf(f.Stamp), Reason: f.Reason}, event.Position(m.LastFailed)
	}
	if m.Backlog != nil {
		info.Backlog = newBacklog(m.Backlog)
	}
	if m.OldestStamp != 0 {
		info.OldestStamp = time.Unix(0, m.OldestStamp).UTC()
	}
	if m.Config == nil {
		return info, nil
	}
	s := &info.Subscription
	s.OrderingKey, s.DeadLetterStream, s.Description = m.Config.OrderingKey, m.Config.DeadLetterStream, m.Config.Description
	s.AckWait, s.MaxDeliver = time.Duration(m.Config.AckWait), int(m.Config.MaxDeliver)
	s.MaxInFlight, s.MaxPending = int(m.Config.MaxInFlight), int(m.Config.MaxPending)
	s.Priority, s.Version = int(m.Config.Priority), m.Config.Version
	s.MaxHoldAge, s.MaxHoldBytes = time.Duration(m.Config.MaxHoldAge), m.Config.MaxHoldBytes
	s.Stream, s.StreamPrefix = m.Config.Stream, m.Config.StreamPrefix
	s.OnDead, s.OnLoss, s.Where = m.Config.OnDead, m.Config.OnLoss, m.Config.Where
	if t := m.Config.Target; t != nil {
		s.Target = &event.Target{
			Push: t.Push, Secret: t.Secret, Binary: t.Binary, Headers: t.Headers,
			StartWorkflow: t.StartWorkflow, Signal: t.Signal, RunID: t.RunId, SameWorkflow: t.SameWorkflow, Maker: t.Maker,
		}
	}
	for _, wait := range m.Config.Backoff {
		s.Backoff = append(s.Backoff, time.Duration(wait))
	}
	if m.Config.Filter == "" {
		return info, nil
	}
	var err error
	if s.Filter, err = event.ParseFilter([]byte(m.Config.Filter)); err != nil {
		// A server of a later version knows filters that this client does not.
		return info, event.Errorf(event.CodeInternal, "decode filter of subscription %q: %v", m.Name, err)
	}
	return info, nil
}

// sameConfig reports whether two configs are equal after defaults are applied.
func sameConfig(a, b event.Subscription) bool {
	a, errA := a.Normalised()
	b, errB := b.Normalised()
	a.Target, b.Target = withoutMaker(a.Target), withoutMaker(b.Target)
	return errA == nil && errB == nil && reflect.DeepEqual(a, b)
}

func withoutMaker(t *event.Target) *event.Target {
	if t.IsZero() {
		return nil
	}
	other := *t
	other.Maker = ""
	return &other
}
