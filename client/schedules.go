package client

import (
	"context"
	"iter"
	"reflect"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/client/internal/rpcerr"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/rpcnames"
)

const (
	schedulesCreate       nodes.Unary[edriv1.CreateSchedule, edriv1.Schedule]                        = rpcnames.SchedulesCreateProcedure
	schedulesUpdate       nodes.Unary[edriv1.UpdateSchedule, edriv1.Schedule]                        = rpcnames.SchedulesUpdateProcedure
	schedulesDelete       nodes.Unary[edriv1.DeleteSchedule, edriv1.DeleteScheduleResponse]          = rpcnames.SchedulesDeleteProcedure
	schedulesPause        nodes.Unary[edriv1.PauseSchedule, edriv1.Schedule]                         = rpcnames.SchedulesPauseProcedure
	schedulesTrigger      nodes.Unary[edriv1.TriggerSchedule, edriv1.ScheduleFired]                  = rpcnames.SchedulesTriggerProcedure
	schedulesBackfill     nodes.Unary[edriv1.BackfillSchedule, edriv1.BackfillBegun]                 = rpcnames.SchedulesBackfillProcedure
	schedulesStopBackfill nodes.Unary[edriv1.StopBackfill, edriv1.Schedule]                          = rpcnames.SchedulesStopBackfillProcedure
	schedulesGet          nodes.Unary[edriv1.GetScheduleRequest, edriv1.Schedule]                    = rpcnames.SchedulesGetProcedure
	schedulesList         nodes.Unary[edriv1.ListSchedulesRequest, edriv1.ListSchedulesResponse]     = rpcnames.SchedulesListProcedure
	schedulesPreview      nodes.Unary[edriv1.PreviewScheduleRequest, edriv1.PreviewScheduleResponse] = rpcnames.SchedulesPreviewProcedure
)

// CreateSchedule makes a schedule, or fails with the error code exists. If the client had to retry after a lost
// answer, an existing schedule with the same spec counts as success.
func (c *Client) CreateSchedule(ctx context.Context, name string, spec ScheduleSpec) (Schedule, error) {
	m, err := specMessage(spec)
	if err != nil {
		return Schedule{}, err
	}
	if err := c.checkSchedule(name, spec, nil); err != nil {
		return Schedule{}, err
	}
	completeSchedule(m)
	request := &edriv1.CreateSchedule{Name: name, Spec: m}
	s, unsure, err := changeSchedule(ctx, c, schedulesCreate, request)
	if unsure && event.CodeOf(err) == event.CodeExists {
		if there, failed := c.schedule(ctx, name, Linearizable); failed == nil && proto.Equal(there.Spec, m) {
			return newSchedule(there)
		}
	}
	return s, err
}

// UpdateSchedule replaces a schedule's spec, from now on. Unless the given revision is 0, it must be the schedule's
// current revision, or the error is revision_conflict. The schedule keeps its Incarnation and its counters, and stays
// paused if it was paused.
func (c *Client) UpdateSchedule(ctx context.Context, name string, revision uint64, spec ScheduleSpec) (Schedule, error) {
	m, err := specMessage(spec)
	if err != nil {
		return Schedule{}, err
	}
	get := &edriv1.GetScheduleRequest{Name: name, Consistency: Linearizable.wire()}
	was, err := nodes.Invoke(ctx, c.askBeforeReplacing, schedulesGet, get)
	if err != nil {
		return Schedule{}, err
	}
	if err := c.checkSchedule(name, spec, was); err != nil {
		return Schedule{}, err
	}
	keepUnknown(m, was.GetSpec())
	completeSchedule(m)
	request := &edriv1.UpdateSchedule{Name: name, Spec: m, Revision: revision, LimitCounts: edriv1.UpdateSchedule_LimitCounts(spec.LimitCounts)}
	s, unsure, err := changeSchedule(ctx, c, schedulesUpdate, request)
	if unsure && event.CodeOf(err) == event.CodeRevisionConflict {
		there, failed := c.schedule(ctx, name, Linearizable)
		if failed == nil && there.Revision == revision+1 && proto.Equal(there.Spec, m) {
			return newSchedule(there)
		}
	}
	return s, err
}

// EnsureSchedule makes a schedule, or gives the existing one this spec. A program can call it at each start, in
// several processes at once. An equal spec changes nothing, and a paused schedule stays paused.
func (c *Client) EnsureSchedule(ctx context.Context, name string, spec ScheduleSpec) (Schedule, error) {
	s, err := c.UpdateSchedule(ctx, name, 0, spec)
	if event.CodeOf(err) == event.CodeNotFound {
		s, err = c.CreateSchedule(ctx, name, spec)
	}
	if event.CodeOf(err) == event.CodeExists { // another process has made it meanwhile
		s, err = c.UpdateSchedule(ctx, name, 0, spec)
	}
	return s, err
}

// PauseSchedule pauses a schedule. The note tells operators why.
func (c *Client) PauseSchedule(ctx context.Context, name, note string) (Schedule, error) {
	return c.pauseSchedule(ctx, &edriv1.PauseSchedule{Name: name, Paused: true, Note: note})
}

// ResumeSchedule resumes a schedule. It does not fire for the times that passed during the pause.
func (c *Client) ResumeSchedule(ctx context.Context, name string) (Schedule, error) {
	return c.pauseSchedule(ctx, &edriv1.PauseSchedule{Name: name})
}

func (c *Client) pauseSchedule(ctx context.Context, request *edriv1.PauseSchedule) (Schedule, error) {
	s, _, err := changeSchedule(ctx, c, schedulesPause, request)
	return s, err
}

// changeSchedule calls an idempotent procedure that returns the schedule. The boolean result is true if a failed
// attempt may have taken effect.
func changeSchedule[Req any](ctx context.Context, c *Client,
	procedure nodes.Unary[Req, edriv1.Schedule], request *Req,
) (s Schedule, unsure bool, err error) {
	var m *edriv1.Schedule
	err = c.cluster.Repeat(ctx, func(ctx context.Context, n *nodes.Server) (err error) {
		m, err = procedure.Call(ctx, n, request)
		unsure = unsure || rpcerr.MayHaveHappened(err)
		return err
	})
	if err != nil {
		return s, unsure, err
	}
	s, err = newSchedule(m)
	return s, unsure, rpcerr.TookEffect(err)
}

// DeleteSchedule deletes a schedule. After outcome_unknown it may still exist. Check before you
// retry: a schedule with that name may also be a new one.
func (c *Client) DeleteSchedule(ctx context.Context, name string) error {
	request := &edriv1.DeleteSchedule{Name: name}
	return c.cluster.DeleteOnce(ctx, func(ctx context.Context, n *nodes.Server) error {
		_, err := schedulesDelete.Call(ctx, n, request)
		return err
	}, func(ctx context.Context) error {
		_, err := c.schedule(ctx, name, Linearizable)
		return err
	})
}

// Trigger fires a schedule now, even if it is paused. After an outcome_unknown it may have fired; a
// repeat fires it again.
func (c *Client) Trigger(ctx context.Context, name string) (f Fired, err error) {
	request := &edriv1.TriggerSchedule{Name: name}
	response, err := nodes.Invoke(ctx, c.cluster.Once, schedulesTrigger, request)
	if err != nil {
		return Fired{}, err
	}
	return newFired(response), nil
}

func newFired(m *edriv1.ScheduleFired) Fired {
	return Fired{ID: m.Id, Position: event.Position(m.Position), Reason: m.Reason}
}

// TriggerOp returns Trigger as an operation of a commit. After a OnceOp, it is safe to repeat.
func TriggerOp(name string) Op {
	return keyOp(ops.TriggerSchedule, &edriv1.TriggerSchedule{Name: name})
}

// BackfillOp returns Backfill as an operation of a commit. After a OnceOp, it is safe to repeat.
func BackfillOp(name string, from, to time.Time) Op {
	return keyOp(ops.BackfillSchedule, &edriv1.BackfillSchedule{Name: name, From: nanoseconds(from), To: nanoseconds(to)})
}

// Backfill begins to fire a schedule for its past times in the inclusive range [from, to]. It returns the backfill's
// batch number, which is part of the id of each execution.
//
// No time is skipped: each request or run waits for the previous one to end, while the schedule also keeps firing at
// its regular times.
//
// After outcome_unknown the backfill may have begun, and a second call would fire for the same times again.
func (c *Client) Backfill(ctx context.Context, name string, from, to time.Time) (batch uint64, err error) {
	return c.BackfillWith(ctx, name, from, to, BackfillOptions{})
}

// BackfillOptions are the options of a backfill.
type BackfillOptions struct {
	// Overlap says whether the backfill's requests or runs wait for each other (OverlapBufferAll) or run concurrently
	// (OverlapAllow). By default they wait, unless the schedule has OverlapAllow.
	Overlap Overlap
}

// BackfillWith is Backfill with options.
func (c *Client) BackfillWith(ctx context.Context, name string, from, to time.Time, o BackfillOptions) (batch uint64, err error) {
	request := &edriv1.BackfillSchedule{
		Name: name, From: nanoseconds(from), To: nanoseconds(to), Overlap: edriv1.ScheduleSpec_Overlap(o.Overlap),
	}
	response, err := nodes.Invoke(ctx, c.cluster.Once, schedulesBackfill, request)
	return response.GetBatch(), err
}

// StopBackfill stops a backfill in progress (see [Schedule.Backfills]), or fails with not_found.
// Requests and runs that it has started continue.
func (c *Client) StopBackfill(ctx context.Context, name string, batch uint64) (Schedule, error) {
	request := &edriv1.StopBackfill{Name: name, Batch: batch}
	s, unsure, err := changeSchedule(ctx, c, schedulesStopBackfill, request)
	if unsure && event.CodeOf(err) == event.CodeNotFound {
		return c.Schedule(ctx, name, Linearizable) // an earlier attempt stopped the backfill
	}
	return s, err
}

// Schedule returns one schedule, or not_found.
func (c *Client) Schedule(ctx context.Context, name string, consistency Consistency) (Schedule, error) {
	m, err := c.schedule(ctx, name, consistency)
	if err != nil {
		return Schedule{}, err
	}
	return newSchedule(m)
}

func (c *Client) schedule(ctx context.Context, name string, consistency Consistency) (m *edriv1.Schedule, err error) {
	if err := event.CheckName("schedule", name); err != nil {
		return nil, err
	}
	request := &edriv1.GetScheduleRequest{Name: name}
	return nodes.Invoke(ctx, c.askState(nodes.FromNode, consistency, &request.Consistency), schedulesGet, request)
}

// Schedules returns the schedules whose names begin with prefix, sorted by name in byte order. The sequence ends after
// the first error.
func (c *Client) Schedules(ctx context.Context, prefix string, consistency Consistency) iter.Seq2[Schedule, error] {
	return c.SchedulesAfter(ctx, prefix, "", consistency)
}

// SchedulesAfter is like Schedules, but starts after the given schedule name. Use it to resume a listing.
func (c *Client) SchedulesAfter(ctx context.Context, prefix, after string, consistency Consistency) iter.Seq2[Schedule, error] {
	return func(yield func(Schedule, error) bool) {
		request := &edriv1.ListSchedulesRequest{Prefix: prefix, After: after}
		for more := true; more; {
			page, err := nodes.Invoke(ctx, c.askState(nodes.FromNode, consistency, &request.Consistency), schedulesList, request)
			if err != nil {
				yield(Schedule{}, err)
				return
			}
			for _, m := range page.Schedules {
				s, err := newSchedule(m)
				if !yield(s, err) || err != nil {
					return
				}
				request.After = m.Name
			}
			more = page.More && len(page.Schedules) > 0
		}
	}
}

// PreviewSchedule returns up to n times at which a schedule fires after the given time. The zero time means now. The
// count must be from 1 to 1,000.
func (c *Client) PreviewSchedule(ctx context.Context, name string, after time.Time, n int) ([]time.Time, error) {
	return c.preview(ctx, &edriv1.PreviewScheduleRequest{Name: name, After: nanoseconds(after), Count: uint32(max(n, 0))})
}

// PreviewSpec is like PreviewSchedule, but for a schedule that does not exist yet. It assumes that the schedule is
// created at the given time. The spec needs no Action.
func (c *Client) PreviewSpec(ctx context.Context, spec ScheduleSpec, after time.Time, n int) ([]time.Time, error) {
	if reflect.ValueOf(spec.Action).IsZero() {
		spec.Action.Event = event.Event{Type: "preview", Source: "/edri/schedules"} // the cluster validates the whole spec
	}
	m, err := specMessage(spec)
	if err != nil {
		return nil, err
	}
	return c.preview(ctx, &edriv1.PreviewScheduleRequest{Spec: m, After: nanoseconds(after), Count: uint32(max(n, 0))})
}

func (c *Client) preview(ctx context.Context, request *edriv1.PreviewScheduleRequest) (times []time.Time, err error) {
	response, err := nodes.Invoke(ctx, c.cluster.Ask, schedulesPreview, request)
	for _, t := range response.GetTimes() {
		times = append(times, time.Unix(0, t).UTC())
	}
	return times, err
}
