package workflowapi

import (
	"context"
	"fmt"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/runwire"
	intwire "github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/server/api/internal/apierror"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/rpc"
	"github.com/edri-io/edri/workflows/engine"
)

type (
	workFrame   = wire.Frame[edriv1.WorkRequest]
	workedFrame = wire.Frame[edriv1.WorkResponse]
)

// maxAdvances bounds the requests in flight on a Work stream.
const maxAdvances = 4096

// workStream moves runs to a worker, its advances to the node, and their results back.
type workStream struct {
	service  *backend.Service
	caller   consensus.Caller
	refused  func(*event.Error) // see caller.refused
	session  *engine.Session
	inFlight *rpc.InFlight
	// Buffers that flush uses again.
	frame []byte
	spare []run.Message
}

func registerWork(t *rpc.Table) {
	rpc.TwoWayStreamAtLeader(t, rpcnames.WorkflowsWorkProcedure, work, auth.Need{Rights: rightsToWork}.Unaudited(auth.DailyWork), rpc.AnyCommitSize)
}

// rightsToWork returns the right to work for each workflow that the first message names.
func rightsToWork(request proto.Message) (rights []core.Right) {
	for _, w := range request.(*edriv1.WorkRequest).Workflows {
		rights = append(rights, core.Right{Verb: core.Work, Object: core.Workflows, Name: w.Type})
	}
	return rights
}

func work(ctx context.Context, s *backend.Service, stream *connect.BidiStream[workFrame, workedFrame]) (err error) {
	first, err := stream.Receive()
	if err != nil {
		return rpc.NoFirstFrame(err)
	}
	hello, err := first.Message()
	if err != nil {
		return apierror.Invalid(err)
	}
	if err := s.Config.Node.Paused(); err != nil {
		return err
	}
	w := &workStream{service: s, caller: auth.CallerOf(ctx).Submits(), refused: auth.CallerOf(ctx).Refused, inFlight: rpc.NewInFlight(maxAdvances)}
	if err := addHeader(hello, stream.RequestHeader().Get(wire.WorkerHeader)); err != nil {
		return apierror.Invalid(err)
	}
	if w.session, err = s.Config.Workflows.Join(runwire.WorkerOf(hello)); err != nil {
		return err
	}
	defer func() { w.session.Leave(err == nil) }()
	return rpc.ServeDuplex(ctx, s, stream, rpc.ServedStream{InFlight: w.inFlight, Handle: w.handle, Flush: w.flush, Pushed: w.session.Ready(), Leave: w.session.Leave})
}

// addHeader adds to a worker's first frame the fields that come in the header.
func addHeader(hello *edriv1.WorkRequest, header string) error {
	b, err := connect.DecodeBinaryHeader(header)
	if err != nil {
		return fmt.Errorf("header %s: %w", wire.WorkerHeader, err)
	}
	newer := new(edriv1.WorkRequest)
	if err := proto.Unmarshal(b, newer); err != nil {
		return fmt.Errorf("header %s: %w", wire.WorkerHeader, err)
	}
	if len(newer.Workflows) > 0 {
		return fmt.Errorf("header %s: workflows come in the first frame, by which the worker's rights are checked", wire.WorkerHeader)
	}
	proto.Merge(hello, newer)
	return nil
}

// handle carries out the requests of a frame after the first.
func (w *workStream) handle(ctx context.Context, frame []byte) error {
	var credits uint64
	var advances [][]byte
	f := intwire.Walk(frame)
	for f.Next() {
		switch f.Number {
		case 4:
			if f.WantVarint() {
				credits += min(f.Value, 1<<20) // a frame may carry several credits
			}
		case 5:
			if f.WantBytes() {
				advances = append(advances, f.Bytes)
			}
		case 6:
			f.Fail(eachNumber(&f, w.session.Release))
		case 7:
			if f.WantBytes() {
				f.Fail(w.answer(f.Bytes))
			}
		case 11:
			f.Fail(eachNumber(&f, w.session.Ask))
		case 9:
			if f.WantBytes() {
				f.Fail(w.loaded(f.Bytes))
			}
		default:
			return event.Errorf(event.CodeInvalid, "only a stream's first frame has field %d", f.Number)
		}
	}
	if err := f.Err(); err != nil {
		return apierror.Invalid(err)
	}
	if len(frame) == 0 {
		w.session.AnswerKeepAlive()
	}
	w.session.Heard(int(min(credits, 1<<20)))
	return w.submit(ctx, advances)
}

// eachNumber calls do for each number of a repeated field, packed or not.
func eachNumber(f *intwire.Fields, do func(uint64)) error {
	if f.Varint {
		do(f.Value)
		return nil
	}
	return intwire.EachVarint(f.Bytes, func(number uint64) error {
		do(number)
		return nil
	})
}

// loaded takes an edri.v1.WorkLoad.
func (w *workStream) loaded(b []byte) error {
	var steps, slots uint64
	var l run.Load
	f := intwire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetUint64(&steps)
		case 2:
			f.SetUint64(&l.Assigned)
		case 3:
			f.SetUint64(&slots)
		}
	}
	l.Steps, l.Slots = int(min(steps, 1<<20)), int(min(slots, 1<<20))
	w.session.Loaded(l)
	return f.Err()
}

func (w *workStream) answer(b []byte) error {
	m := new(edriv1.QueryAnswer)
	if err := proto.Unmarshal(b, m); err != nil {
		return err
	}
	failure, err := runwire.ParseError(m.Error)
	if err != nil {
		return err
	}
	w.session.Answer(run.Answer{ID: m.Id, Result: []byte(m.Result), Err: failure})
	return nil
}

// submit proposes advances, each as a commit of its own: the advance first, then the
// effects.
func (w *workStream) submit(ctx context.Context, list [][]byte) error {
	if len(list) == 0 {
		return nil
	}
	commits := make([][]byte, len(list))
	names := make([]run.Advanced, len(list))
	for i, b := range list {
		var err error
		if commits[i], names[i], err = runwire.AdvanceCommit(b); err != nil {
			return apierror.Invalid(err)
		}
	}
	if err := w.inFlight.Admit(ctx, len(list)); err != nil {
		return err
	}
	w.service.Metrics.Commits.Add(float64(len(commits)))
	w.service.SubmitChecked(w.caller, commits, GateRepairs(ctx, w.service), func(i int, result []byte, err *event.Error) {
		w.refused(err)
		w.done(names[i], result, err)
	})
	return nil
}

// done queues a result. It may be called by the goroutine that applies.
func (w *workStream) done(of run.Advanced, result []byte, err *event.Error) {
	runwire.SetOutcome(&of, result, err)
	w.session.Advanced(of)
	w.inFlight.Finish()
}

// flush sends the session's messages in frames of up to 1 MiB. If the leader has ended the session,
// flush returns the reason once nothing is left to send.
func (w *workStream) flush(send func([]byte) error) error {
	messages, ended := w.session.Take(w.spare)
	w.spare = messages // the session has the old slice now
	if len(messages) == 0 {
		return ended
	}
	frame, err := runwire.Frames(w.frame, messages, w.service.Config.Node.Now(), send)
	w.frame = rpc.Reuse(frame)
	clear(messages)
	return err
}
