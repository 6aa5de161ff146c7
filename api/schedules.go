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

func init() {
	unary(edriv1connect.SchedulesCreateProcedure, (*service).createSchedule, byCommit)
	unary(edriv1connect.SchedulesUpdateProcedure, (*service).updateSchedule, byCommit)
	unary(edriv1connect.SchedulesDeleteProcedure, (*service).deleteSchedule, byCommit)
	unary(edriv1connect.SchedulesPauseProcedure, (*service).pauseSchedule, byCommit)
	unary(edriv1connect.SchedulesTriggerProcedure, (*service).triggerSchedule, byCommit)
	unary(edriv1connect.SchedulesBackfillProcedure, (*service).backfillSchedule, byCommit)
	unary(edriv1connect.SchedulesStopBackfillProcedure, (*service).stopBackfill, byCommit)
	unary(edriv1connect.SchedulesGetProcedure, (*service).getSchedule,
		on(core.Read, core.Schedules, (*edriv1.GetScheduleRequest).GetName))
	unary(edriv1connect.SchedulesListProcedure, (*service).listSchedules, filtered)
	unary(edriv1connect.SchedulesPreviewProcedure, (*service).previewSchedule,
		need{rights: func(request proto.Message) []core.Right {
			if name := request.(*edriv1.PreviewScheduleRequest).Name; name != "" {
				return []core.Right{{Verb: core.Read, Object: core.Schedules, Name: name}}
			}
			return nil // a preview of a spec reads no state
		}})
	unary(edriv1connect.SchedulesAppendLaterProcedure, (*service).appendLater, byCommit)
	unary(edriv1connect.SchedulesCancelLaterProcedure, (*service).cancelLater, byCommit)
}

func (s *service) createSchedule(ctx context.Context, f *wire.Frame[edriv1.CreateSchedule]) (*edriv1.Schedule, error) {
	request, err := f.Message()
	if err != nil {
		return nil, invalid(err)
	}
	return s.changeSchedule(ctx, ops.CreateSchedule, f.Bytes, request.Name)
}

func (s *service) updateSchedule(ctx context.Context, f *wire.Frame[edriv1.UpdateSchedule]) (*edriv1.Schedule, error) {
	request, err := f.Message()
	if err != nil {
		return nil, invalid(err)
	}
	return s.changeSchedule(ctx, ops.UpdateSchedule, f.Bytes, request.Name)
}

func (s *service) pauseSchedule(ctx context.Context, f *wire.Frame[edriv1.PauseSchedule]) (*edriv1.Schedule, error) {
	request, err := f.Message()
	if err != nil {
		return nil, invalid(err)
	}
	return s.changeSchedule(ctx, ops.PauseSchedule, f.Bytes, request.Name)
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

func (s *service) deleteSchedule(ctx context.Context, f *wire.Frame[edriv1.DeleteSchedule]) (*edriv1.DeleteScheduleResponse, error) {
	if _, err := f.Message(); err != nil {
		return nil, invalid(err)
	}
	if _, err := s.execute(ctx, wire.AppendOp(nil, ops.DeleteSchedule, f.Bytes, nil)); err != nil {
		return nil, err
	}
	return &edriv1.DeleteScheduleResponse{}, nil
}

func (s *service) triggerSchedule(ctx context.Context, f *wire.Frame[edriv1.TriggerSchedule]) (*edriv1.ScheduleFired, error) {
	if _, err := f.Message(); err != nil {
		return nil, invalid(err)
	}
	r, err := s.executeOp(ctx, ops.TriggerSchedule, f.Bytes)
	if err != nil {
		return nil, err
	}
	return r.GetScheduleFired(), nil
}

func (s *service) backfillSchedule(ctx context.Context, f *wire.Frame[edriv1.BackfillSchedule]) (*edriv1.BackfillBegun, error) {
	if _, err := f.Message(); err != nil {
		return nil, invalid(err)
	}
	r, err := s.executeOp(ctx, ops.BackfillSchedule, f.Bytes)
	if err != nil {
		return nil, err
	}
	return r.GetBackfillBegun(), nil
}

func (s *service) stopBackfill(ctx context.Context, f *wire.Frame[edriv1.StopBackfill]) (*edriv1.Schedule, error) {
	request, err := f.Message()
	if err != nil {
		return nil, invalid(err)
	}
	return s.changeSchedule(ctx, ops.StopBackfill, f.Bytes, request.Name)
}

func (s *service) appendLater(ctx context.Context, f *wire.Frame[edriv1.AppendLater]) (*edriv1.AppendsLater, error) {
	if _, err := f.Message(); err != nil {
		return nil, invalid(err)
	}
	r, err := s.executeOp(ctx, ops.AppendLater, f.Bytes)
	if err != nil {
		return nil, err
	}
	return r.GetAppendsLater(), nil
}

func (s *service) cancelLater(ctx context.Context, f *wire.Frame[edriv1.CancelLater]) (*edriv1.CancelLaterResponse, error) {
	if _, err := f.Message(); err != nil {
		return nil, invalid(err)
	}
	if _, err := s.execute(ctx, wire.AppendOp(nil, ops.CancelLater, f.Bytes, nil)); err != nil {
		return nil, err
	}
	return &edriv1.CancelLaterResponse{}, nil
}

func (s *service) getSchedule(ctx context.Context, f *wire.Frame[edriv1.GetScheduleRequest]) (*edriv1.Schedule, error) {
	request, err := f.Message()
	if err != nil {
		return nil, invalid(err)
	}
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

func (s *service) listSchedules(ctx context.Context, f *wire.Frame[edriv1.ListSchedulesRequest]) (*edriv1.ListSchedulesResponse, error) {
	request, err := f.Message()
	if err != nil {
		return nil, invalid(err)
	}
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
	for schedule, err := range cron.Schedules(v, request.Prefix, request.After) {
		if err != nil {
			return nil, err
		}
		if hides != nil && hides(schedule.Name) {
			continue
		}
		if response.More = len(response.Schedules) == limit; response.More {
			break
		}
		m, err := scheduleMessage(&schedule)
		if err != nil {
			return nil, err
		}
		response.Schedules = append(response.Schedules, m)
	}
	return response, nil
}

func (s *service) previewSchedule(ctx context.Context, f *wire.Frame[edriv1.PreviewScheduleRequest]) (*edriv1.PreviewScheduleResponse, error) {
	request, err := f.Message()
	if err != nil {
		return nil, invalid(err)
	}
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
