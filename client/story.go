package client

import (
	"context"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/runwire"
)

const inspectStory nodes.Unary[edriv1.StoryRequest, edriv1.StoryResponse] = rpcnames.InspectStoryProcedure

// Story is the causal history of an event: the events that caused it, the event itself, and the events that it
// caused.
type Story struct {
	// Events are in the order of positions, so each event comes after its cause. The list is limited to the 1,000
	// events that are most closely related to the chosen event.
	Events []StoryEvent
	// Missing counts the related events that are not listed in Events. If More is true, the node stopped its search,
	// and even more may be missing.
	Missing int
	More    bool
	// DeletedCause is the position of the first event's cause, if retention has deleted it.
	DeletedCause event.Position
}

// StoryEvent is the summary of an event in a Story, which is a tree of causes and consequences. Client.Get returns
// the full event.
type StoryEvent struct {
	Position event.Position
	Parent   event.Position // position of the event's cause; 0 for the first event
	Stamp    time.Time

	Stream, Type, ID, Source, Subject string
	Kind                              string // the event's edrikind attribute
	Actor                             string
	Origin                            string // CLUSTER:POSITION, if a link copied the event from another cluster
	Data                              []byte // the first 512 bytes of the event's data

	// These fields name the subscription or the schedule that created the event, if it is known.
	Subscription, Schedule string

	// These fields are set for an event in a run's history. Run has the form ID/NUMBER. Name is the step, signal,
	// update, request or child workflow that the event is about.
	Run, Workflow, Name string
	// These fields are set for a run's first event. RunStatus is the run's current status, unless the cluster has
	// deleted the run. ScheduledFor is the scheduled time, if a schedule started the run.
	RunStatus    run.Status
	RunPaused    bool
	ScheduledFor time.Time
	// RunError is the error with which the run ended, or the fault in the workflow's code that has paused the run.
	// Failing lists up to 20 steps that are being retried or that block the run.
	RunError string
	Failing  []FailingStep

	// Open lists up to 20 subscriptions that have not handled the event yet, or made it a dead letter. MoreOpen counts
	// any further such subscriptions.
	Open     []OpenDelivery
	MoreOpen int
}

// OpenDelivery is an event that a subscription has not handled.
type OpenDelivery struct {
	Subscription string
	Dead         bool // the event is a dead letter; otherwise it is still to be handled
	Paused       bool // the subscription is paused
	// Behind is how many positions the subscription must still advance to reach the event; 0 means that it has
	// reached the event.
	Behind uint64
	// Attempts counts the failed attempts. Last is the latest of them, with the beginning of its reason.
	Attempts int
	Last     Attempt
}

// Story returns the causes and consequences of the event at a position. The search stops at events that the client
// may not read. The error code is compacted if retention has deleted the event.
func (c *Client) Story(ctx context.Context, p event.Position, consistency Consistency) (Story, error) {
	request := &edriv1.StoryRequest{Position: uint64(p)}
	m, err := nodes.Invoke(ctx, c.askState(nodes.FromNode, consistency, &request.Consistency), inspectStory, request)
	story := Story{Missing: int(m.GetMissing()), More: m.GetMore(), DeletedCause: event.Position(m.GetDeletedCause())}
	for _, e := range m.GetEvents() {
		story.Events = append(story.Events, newStoryEvent(e))
	}
	return story, err
}

func newStoryEvent(m *edriv1.StoryEvent) StoryEvent {
	e := StoryEvent{
		Position: event.Position(m.Position), Parent: event.Position(m.Parent), Stamp: timeOf(m.Stamp),
		Stream: m.Stream, Type: m.Type, ID: m.Id, Source: m.Source, Subject: m.Subject, Kind: m.Kind, Actor: m.Actor, Origin: m.Origin, Data: m.Data,
		Subscription: m.Subscription, Schedule: m.Schedule, Run: m.Run, Workflow: m.Workflow, Name: m.Name,
		RunStatus: runwire.StatusOf(m.RunStatus), RunPaused: m.RunPaused, ScheduledFor: timeOf(m.ScheduledFor), MoreOpen: int(m.MoreOpen),
	}
	e.RunError = m.RunError
	for _, f := range m.Failing {
		e.Failing = append(e.Failing, FailingStep{Seq: f.Seq, Name: f.Name, Attempts: int(f.Attempts), Error: f.Error})
	}
	for _, o := range m.Open {
		e.Open = append(e.Open, OpenDelivery{
			Subscription: o.Subscription, Dead: o.Dead, Paused: o.Paused, Behind: o.Behind,
			Attempts: int(o.Attempts), Last: Attempt{Stamp: timeOf(o.Last.GetStamp()), Reason: o.Last.GetReason()},
		})
	}
	return e
}
