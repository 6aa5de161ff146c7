package inspectapi

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/cron"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/runwire"
	origins "github.com/edri-io/edri/internal/origin"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/router"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/rpc"
	"github.com/edri-io/edri/server/api/internal/services/subscriptionapi"
	"github.com/edri-io/edri/server/api/internal/services/workflowapi"
	"github.com/edri-io/edri/server/api/internal/story"
	"github.com/edri-io/edri/workflows/engine"
)

// Bounds of one event of a story.
const (
	maxStoryData = 512
	maxStoryOpen = 20
)

func registerStory(t *rpc.Table) {
	rpc.Unary(t, rpcnames.InspectStoryProcedure, rpc.Decoded(getStory), auth.Filtered.Unaudited(auth.OnlyReads))
}

// teller tells one story to one caller.
type teller struct {
	*backend.Service
	v             *core.View
	subscriptions []router.Subscription // also those that the caller may not read
	caller        auth.Caller
}

func getStory(ctx context.Context, s *backend.Service, request *edriv1.StoryRequest) (*edriv1.StoryResponse, error) {
	if err := s.AwaitFresh(ctx, request.Consistency, 0); err != nil {
		return nil, err
	}
	t := &teller{Service: s, v: s.Config.Node.View(), caller: auth.CallerOf(ctx)}
	defer t.v.Close()
	if s.Config.Router != nil {
		for subscription, err := range router.Subscriptions(t.v, "", "") {
			if err != nil {
				return nil, err
			}
			t.subscriptions = append(t.subscriptions, subscription)
		}
	}
	source := story.Source{Journal: t.v.Journal(), Hides: t.caller.EventRights().Hides, Settled: t.settled}
	found, err := story.Of(ctx, source, event.Position(request.Position))
	if err != nil {
		return nil, err
	}
	response := &edriv1.StoryResponse{Missing: uint64(found.Missing), More: found.More, DeletedCause: uint64(found.DeletedCause)}
	for _, e := range found.Events {
		m, err := t.tell(e)
		if err != nil {
			return nil, err
		}
		response.Events = append(response.Events, m)
	}
	return response, nil
}

func (t *teller) settled(r *log.Record) (positions []event.Position, err error) {
	standings, err := router.Standings(t.v, t.subscriptions, r)
	for _, s := range standings {
		if s.Settled != 0 {
			positions = append(positions, s.Settled)
		}
	}
	return positions, err
}

func (t *teller) tell(e story.Event) (*edriv1.StoryEvent, error) {
	r, err := t.v.Journal().Get(e.Position)
	if err != nil {
		return nil, err
	}
	h, err := event.ScanHeader(r.Event)
	if err != nil {
		return nil, err
	}
	m := &edriv1.StoryEvent{
		Position: uint64(e.Position), Parent: uint64(e.Parent), Stamp: r.Stamp, Stream: r.Stream,
		Type: storyText(h.Type), Id: storyText(h.ID), Source: storyText(h.Source), Subject: storyText(h.Subject), Kind: storyText(h.Kind),
		Actor: r.Actor, Origin: origins.Text(r.Origin), Data: bytes.Clone(h.Data[:min(len(h.Data), maxStoryData)]),
	}
	m.Schedule, _ = h.Attribute(cron.AttrSchedule)
	m.Schedule = storyText([]byte(m.Schedule))
	if record, ok := story.RecordOf(r.Stream, &h); ok {
		t.tellRun(m, record)
		if err := t.tellFailures(m, record.Run); err != nil {
			return nil, err
		}
	}
	if m.Subscription, err = t.maker(&r, m.Id); err != nil {
		return nil, err
	}
	return m, t.tellOpen(m, &r)
}

// storyText bounds an attribute, so that the size of a story has a bound too.
func storyText(b []byte) string {
	return strings.ToValidUTF8(string(b[:min(len(b), event.MaxStreamBytes)]), "")
}

// maker returns the subscription whose handler has made an event, if the event's id says it.
func (t *teller) maker(r *log.Record, id string) (string, error) {
	if r.Cause == 0 {
		return "", nil
	}
	s, err := router.Maker(t.v, t.subscriptions, r.Cause, id)
	if s == nil || !t.caller.May(core.Read, core.Subscriptions, s.Config.Name) {
		return "", err
	}
	return s.Config.Name, nil
}

// tellRun adds the run to an event of its history. A caller who sees that event may read the run's workflow.
func (t *teller) tellRun(m *edriv1.StoryEvent, r story.Record) {
	m.Run = fmt.Sprintf("%s/%d", strings.TrimPrefix(m.Stream, event.RunStreamPrefix), r.Run)
	m.Workflow, _ = url.PathUnescape(strings.TrimPrefix(m.Source, "/edri/workflows/")) // the engine has escaped it
	if r.Kind != run.KindStarted && r.Kind != run.KindReset {
		m.Name = storyText([]byte(cmp.Or(r.Name, r.Type)))
		return
	}
	if at, err := time.Parse(time.RFC3339Nano, r.ScheduledFor); err == nil {
		m.ScheduledFor = at.UnixNano()
	}
	if t.Config.Workflows == nil {
		return
	}
	if found, err := engine.RunByNumber(t.v, r.Run); err == nil { // else it is forgotten
		m.RunStatus, m.RunPaused = runwire.StatusMessage(found.Status), found.Paused
	}
}

// tellFailures adds to the first event of a known run why that run fails.
func (t *teller) tellFailures(m *edriv1.StoryEvent, run uint64) error {
	if m.RunStatus == 0 || m.RunStatus == edriv1.RunStatus_COMPLETED {
		return nil
	}
	d, err := engine.DetailsOf(t.v, run, false)
	if err != nil {
		return err
	}
	m.RunError = d.ErrorText()
	steps, err := engine.FailingSteps(t.v, run, maxStoryOpen)
	for _, f := range steps {
		m.Failing = append(m.Failing, workflowapi.FailingMessage(f))
	}
	return err
}

// tellOpen adds the subscriptions that have not handled an event.
func (t *teller) tellOpen(m *edriv1.StoryEvent, r *log.Record) error {
	standings, err := router.Standings(t.v, t.subscriptions, r)
	for _, s := range standings {
		name := s.Subscription.Config.Name
		switch {
		case !s.Owed && !s.Dead, !t.caller.May(core.Read, core.Subscriptions, name):
		case len(m.Open) == maxStoryOpen:
			m.MoreOpen++
		default:
			open := &edriv1.OpenDelivery{
				Subscription: name, Dead: s.Dead, Paused: s.Subscription.Paused, Attempts: uint32(s.Attempts),
				Behind: uint64(r.Position - min(r.Position, s.Subscription.Cursor)),
			}
			if s.Attempts > 0 {
				open.Last = subscriptionapi.ShortAttempt(s.Last)
			}
			m.Open = append(m.Open, open)
		}
	}
	return err
}
