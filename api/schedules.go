package api

import (
	"context"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/cron"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
)

// Bounds of one Preview.
const (
	defaultPreview = 10
	maxPreview     = 1000
)

func addSchedules(t *table) {
	unary(t, edriv1connect.SchedulesCreateProcedure, namedOp(ops.CreateSchedule, (*edriv1.CreateSchedule).GetName, (*service).changeSchedule), byCommit.audited("edri.control.created"))
	unary(t, edriv1connect.SchedulesUpdateProcedure, namedOp(ops.UpdateSchedule, (*edriv1.UpdateSchedule).GetName, (*service).changeSchedule), byCommit.audited("edri.control.changed"))
	unary(t, edriv1connect.SchedulesDeleteProcedure, opWithoutResult[edriv1.DeleteSchedule, edriv1.DeleteScheduleResponse](ops.DeleteSchedule), byCommit.audited("edri.control.deleted"))
	unary(t, edriv1connect.SchedulesPauseProcedure, namedOp(ops.PauseSchedule, (*edriv1.PauseSchedule).GetName, (*service).changeSchedule), byCommit.audited("edri.control.paused"))
	unary(t, edriv1connect.SchedulesTriggerProcedure, oneOp[edriv1.TriggerSchedule](ops.TriggerSchedule, (*edriv1.OpResult).GetScheduleFired), byCommit.audited("edri.control.triggered"))
	unary(t, edriv1connect.SchedulesBackfillProcedure, oneOp[edriv1.BackfillSchedule](ops.BackfillSchedule, (*edriv1.OpResult).GetBackfillBegun), byCommit.audited("edri.control.backfilled"))
	unary(t, edriv1connect.SchedulesStopBackfillProcedure, namedOp(ops.StopBackfill, (*edriv1.StopBackfill).GetName, (*service).changeSchedule), byCommit.audited("edri.control.stopped"))
	unary(t, edriv1connect.SchedulesGetProcedure, decoded((*service).getSchedule),
		on(core.Read, core.Schedules, (*edriv1.GetScheduleRequest).GetName).unaudited(onlyReads))
	unary(t, edriv1connect.SchedulesListProcedure, decoded((*service).listSchedules), filtered.unaudited(onlyReads))
	unary(t, edriv1connect.SchedulesPreviewProcedure, decoded((*service).previewSchedule),
		need{rights: func(request proto.Message) []core.Right {
			if name := request.(*edriv1.PreviewScheduleRequest).Name; name != "" {
				return []core.Right{{Verb: core.Read, Object: core.Schedules, Name: name}}
			}
			return nil // a preview of a spec reads no state
		}}.unaudited(onlyReads))
	unary(t, edriv1connect.SchedulesAppendLaterProcedure, oneOp[edriv1.AppendLater](ops.AppendLater, (*edriv1.OpResult).GetAppendsLater), byCommit.unaudited(dailyWork))
	unary(t, edriv1connect.SchedulesCancelLaterProcedure, opWithoutResult[edriv1.CancelLater, edriv1.CancelLaterResponse](ops.CancelLater), byCommit.unaudited(dailyWork))
}

// changeSchedule executes an operation and returns how the schedule is then.
func (s *service) changeSchedule(ctx context.Context, op int32, body []byte, name string) (*edriv1.Schedule, error) {
	if _, err := s.execute(ctx, wire.AppendOp(nil, op, body, nil)); err != nil {
		return nil, err
	}
	m, err := s.schedule(name)
	if c := callerOf(ctx); err == nil && !c.may(core.Read, core.Schedules, name) && !c.may(core.Define, core.Schedules, name) {
		m.Spec.Action = nil // it has data, which the right to pause does not show
	}
	return m, err
}

func (s *service) getSchedule(ctx context.Context, request *edriv1.GetScheduleRequest) (*edriv1.Schedule, error) {
	if err := s.awaitFresh(ctx, request.Consistency, 0); err != nil {
		return nil, err
	}
	return s.schedule(request.Name)
}

func (s *service) schedule(name string) (*edriv1.Schedule, error) {
	v := s.cfg.Node.View()
	defer v.Close()
	schedule, err := cron.ScheduleOf(v, name)
	if err != nil {
		return nil, err
	}
	return scheduleMessage(&schedule)
}

func (s *service) listSchedules(ctx context.Context, request *edriv1.ListSchedulesRequest) (*edriv1.ListSchedulesResponse, error) {
	limit, err := listedNames("schedules", request)
	if err != nil {
		return nil, err
	}
	if err := s.awaitFresh(ctx, request.Consistency, 0); err != nil {
		return nil, err
	}
	v := s.cfg.Node.View()
	defer v.Close()
	response := &edriv1.ListSchedulesResponse{}
	hides := callerOf(ctx).hides(core.Read, core.Schedules)
	size := 0
	for schedule, err := range cron.Schedules(v, request.Prefix, request.After) {
		if err != nil {
			return nil, err
		}
		if hides != nil && hides(schedule.Name) {
			continue
		}
		if response.More = len(response.Schedules) == limit || size >= fullPageBytes; response.More {
			break
		}
		m, err := scheduleMessage(&schedule)
		if err != nil {
			return nil, err
		}
		response.Schedules = append(response.Schedules, m)
		size += proto.Size(m)
	}
	return response, nil
}

func (s *service) previewSchedule(ctx context.Context, request *edriv1.PreviewScheduleRequest) (*edriv1.PreviewScheduleResponse, error) {
	count, err := listed("times", request.Count, defaultPreview, maxPreview)
	if err != nil {
		return nil, err
	}
	if (request.Name == "") == (request.Spec == nil) {
		return nil, event.Errorf(event.CodeInvalid, "a preview needs either a name or a spec")
	}
	after := request.After
	if after == 0 {
		after = time.Now().UnixNano()
	}
	var times []int64
	if request.Spec != nil {
		times, err = s.previewSpec(request.Spec, after, count)
	} else {
		times, err = s.previewName(ctx, request.Name, after, count)
	}
	return &edriv1.PreviewScheduleResponse{Times: times}, err
}

func (s *service) previewSpec(m *edriv1.ScheduleSpec, after int64, count int) ([]int64, error) {
	b, err := proto.Marshal(m)
	if err != nil {
		return nil, invalid(err)
	}
	spec, err := s.cfg.Schedules.ParseSpec(b)
	if err != nil {
		return nil, err
	}
	return spec.Preview(after, count)
}

func (s *service) previewName(ctx context.Context, name string, after int64, count int) ([]int64, error) {
	if err := s.await(ctx, freshness{linearizable: true}); err != nil {
		return nil, err
	}
	v := s.cfg.Node.View()
	defer v.Close()
	schedule, err := cron.ScheduleOf(v, name)
	if err != nil {
		return nil, err
	}
	return schedule.Preview(after, count)
}

func scheduleMessage(s *cron.Schedule) (*edriv1.Schedule, error) {
	m := &edriv1.Schedule{
		Name: s.Name, Spec: new(edriv1.ScheduleSpec), Incarnation: s.Incarnation, Revision: s.Revision,
		Paused: s.Paused, Note: s.Note, Ended: s.Ended, Next: s.Next, NextDue: s.Due, Through: s.Through, Left: s.Left,
		Fired: s.Fired, Skipped: s.Skipped, Missed: s.Missed, Late: s.Late, Failed: s.Failed,
		Running: uint32(s.Running), Buffered: uint32(s.Buffered), Created: s.Created, Actor: s.Actor, PausedBy: s.PausedBy,
	}
	for _, b := range s.Backfills {
		m.Backfills = append(m.Backfills, &edriv1.Backfill{Batch: b.Batch, Through: b.Through, To: b.To})
	}
	return m, proto.Unmarshal(s.Wire, m.Spec)
}
