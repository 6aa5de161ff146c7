package scheduleapi

import (
	"context"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/cron"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/server/api/internal/apierror"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/lists"
	"github.com/edri-io/edri/server/api/internal/rpc"
	"github.com/edri-io/edri/server/api/internal/saferules"
)

// Bounds of one Preview.
const (
	defaultPreview = 10
	maxPreview     = 1000
)

func registerSchedules(t *rpc.Table) {
	rpc.Unary(t, rpcnames.SchedulesCreateProcedure, rpc.NamedOp(ops.CreateSchedule, (*edriv1.CreateSchedule).GetName, changeSchedule), auth.ByCommit.Audited("edri.control.created"))
	rpc.Unary(t, rpcnames.SchedulesUpdateProcedure, rpc.NamedOp(ops.UpdateSchedule, (*edriv1.UpdateSchedule).GetName, changeSchedule), auth.ByCommit.Audited("edri.control.changed"))
	rpc.Unary(t, rpcnames.SchedulesDeleteProcedure, rpc.OpWithoutResult[edriv1.DeleteSchedule, edriv1.DeleteScheduleResponse](ops.DeleteSchedule), auth.ByCommit.Audited("edri.control.deleted"))
	rpc.Unary(t, rpcnames.SchedulesPauseProcedure, rpc.NamedOp(ops.PauseSchedule, (*edriv1.PauseSchedule).GetName, changeSchedule), auth.ByCommit.Audited("edri.control.paused"))
	rpc.Unary(t, rpcnames.SchedulesTriggerProcedure, rpc.OneOp[edriv1.TriggerSchedule](ops.TriggerSchedule, (*edriv1.OpResult).GetScheduleFired), auth.ByCommit.Audited("edri.control.triggered"))
	rpc.Unary(t, rpcnames.SchedulesBackfillProcedure, rpc.OneOp[edriv1.BackfillSchedule](ops.BackfillSchedule, (*edriv1.OpResult).GetBackfillBegun), auth.ByCommit.Audited("edri.control.backfilled"))
	rpc.Unary(t, rpcnames.SchedulesStopBackfillProcedure, rpc.NamedOp(ops.StopBackfill, (*edriv1.StopBackfill).GetName, changeSchedule), auth.ByCommit.Audited("edri.control.stopped"))
	rpc.Unary(t, rpcnames.SchedulesGetProcedure, rpc.Decoded(getSchedule),
		auth.On(core.Read, core.Schedules, (*edriv1.GetScheduleRequest).GetName).Unaudited(auth.OnlyReads))
	rpc.Unary(t, rpcnames.SchedulesListProcedure, rpc.Decoded(listSchedules), auth.Filtered.Unaudited(auth.OnlyReads))
	rpc.Unary(t, rpcnames.SchedulesPreviewProcedure, rpc.Decoded(previewSchedule),
		auth.Need{Rights: func(request proto.Message) []core.Right {
			if name := request.(*edriv1.PreviewScheduleRequest).Name; name != "" {
				return []core.Right{{Verb: core.Read, Object: core.Schedules, Name: name}}
			}
			return nil // a preview of a spec reads no state
		}}.Unaudited(auth.OnlyReads))
	rpc.Unary(t, rpcnames.SchedulesAppendLaterProcedure, rpc.OneOp[edriv1.AppendLater](ops.AppendLater, (*edriv1.OpResult).GetAppendsLater), auth.ByCommit.Unaudited(auth.DailyWork))
	rpc.Unary(t, rpcnames.SchedulesCancelLaterProcedure, rpc.OpWithoutResult[edriv1.CancelLater, edriv1.CancelLaterResponse](ops.CancelLater), auth.ByCommit.Unaudited(auth.DailyWork))
}

// changeSchedule executes an operation and returns how the schedule is then.
func changeSchedule(ctx context.Context, s *backend.Service, op int32, body []byte, name string) (*edriv1.Schedule, error) {
	if _, err := s.Execute(ctx, wire.AppendOp(nil, op, body, nil)); err != nil {
		return nil, err
	}
	m, err := describeSchedule(s, name)
	if c := auth.CallerOf(ctx); err == nil && !c.May(core.Read, core.Schedules, name) && !c.May(core.Define, core.Schedules, name) {
		m.Spec.Action = nil // it has data, which the right to pause does not show
	}
	return m, err
}

func getSchedule(ctx context.Context, s *backend.Service, request *edriv1.GetScheduleRequest) (*edriv1.Schedule, error) {
	if err := s.AwaitFresh(ctx, request.Consistency, 0); err != nil {
		return nil, err
	}
	return describeSchedule(s, request.Name)
}

func describeSchedule(s *backend.Service, name string) (*edriv1.Schedule, error) {
	v := s.Config.Node.View()
	defer v.Close()
	schedule, err := cron.ScheduleOf(v, name)
	if err != nil {
		return nil, err
	}
	return scheduleMessage(&schedule)
}

func listSchedules(ctx context.Context, s *backend.Service, request *edriv1.ListSchedulesRequest) (*edriv1.ListSchedulesResponse, error) {
	limit, err := lists.LimitOfNames("schedules", request)
	if err != nil {
		return nil, err
	}
	if err := s.AwaitFresh(ctx, request.Consistency, 0); err != nil {
		return nil, err
	}
	v := s.Config.Node.View()
	defer v.Close()
	response := &edriv1.ListSchedulesResponse{}
	hides := auth.CallerOf(ctx).Hides(core.Read, core.Schedules)
	size := 0
	for schedule, err := range cron.Schedules(v, request.Prefix, request.After) {
		if err != nil {
			return nil, err
		}
		if hides != nil && hides(schedule.Name) {
			continue
		}
		if response.More = len(response.Schedules) == limit || size >= rpc.FullPageBytes; response.More {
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

func previewSchedule(ctx context.Context, s *backend.Service, request *edriv1.PreviewScheduleRequest) (*edriv1.PreviewScheduleResponse, error) {
	count, err := lists.Limit("times", request.Count, defaultPreview, maxPreview)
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
		times, err = previewSpec(s, request.Spec, after, count)
	} else {
		times, err = previewName(ctx, s, request.Name, after, count)
	}
	return &edriv1.PreviewScheduleResponse{Times: times}, err
}

func previewSpec(s *backend.Service, m *edriv1.ScheduleSpec, after int64, count int) ([]int64, error) {
	if err := saferules.CheckCronSteps(m, nil); err != nil {
		return nil, err
	}
	b, err := proto.Marshal(m)
	if err != nil {
		return nil, apierror.Invalid(err)
	}
	spec, err := s.Config.Schedules.ParseSpec(b)
	if err != nil {
		return nil, err
	}
	return spec.Preview(after, count)
}

func previewName(ctx context.Context, s *backend.Service, name string, after int64, count int) ([]int64, error) {
	if err := s.Await(ctx, backend.Freshness{Linearizable: true}); err != nil {
		return nil, err
	}
	v := s.Config.Node.View()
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
