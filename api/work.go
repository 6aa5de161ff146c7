package api

import (
	"context"
	"errors"
	"fmt"
	"io"
	"runtime"
	"sync"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	intwire "github.com/edri-io/edri/internal/wire"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine"
	runwire "github.com/edri-io/edri/workflows/wire"
)

type (
	workFrame   = wire.Frame[edriv1.WorkRequest]
	workedFrame = wire.Frame[edriv1.WorkResponse]
)

// maxAdvances is how many advances of a stream may be without a result; then nothing more
// is read from it.
const maxAdvances = 4096

// workStream moves runs to a worker, its advances to the node, and their results back, as
// they come; items that are ready together share frames of up to 1 MiB.
type workStream struct {
	service *service
	caller  consensus.Caller
	refused func(*event.Error) // see caller.refused
	session *engine.Session
	room    chan struct{} // has a token when an advance has its result

	mu   sync.Mutex
	open int // advances without a result
}

func init() {
	// A worker does not know this node's limit for commits. The higher limit for messages lets the
	// node refuse one large commit without ending the session.
	twoWayStreamAtLeader(edriv1connect.WorkflowsWorkProcedure, (*service).work, need{rights: rightsToWork},
		connect.WithReadMaxBytes(2*event.DefaultLimits().Commit+64<<10))
}

// rightsToWork returns the right to work for each workflow that the first message names.
func rightsToWork(request proto.Message) (rights []core.Right) {
	for _, w := range request.(*edriv1.WorkRequest).Workflows {
		rights = append(rights, core.Right{Verb: core.Work, Object: core.Workflows, Name: w.Type})
	}
	return rights
}

func (s *service) work(ctx context.Context, stream *connect.BidiStream[workFrame, workedFrame]) error {
	first, err := stream.Receive()
	if err != nil {
		return noFirstFrame(err)
	}
	hello, err := first.Message()
	if err != nil {
		return invalid(err)
	}
	if err := s.cfg.Node.Paused(); err != nil {
		return err
	}
	w := &workStream{service: s, caller: callerOf(ctx).submits(), refused: callerOf(ctx).refused, room: make(chan struct{}, 1)}
	if err := addHeader(hello, stream.RequestHeader().Get(wire.WorkerHeader)); err != nil {
		return invalid(err)
	}
	if w.session, err = s.cfg.Workflows.Join(runwire.WorkerOf(hello)); err != nil {
		return err
	}
	graceful := false
	defer func() { w.session.Leave(graceful) }()
	received := make(chan error, 1)
	stop := make(chan struct{})
	go func() { received <- w.receive(ctx, stop, stream) }()
	graceful, ended, err := w.send(ctx, stream, received)
	if !ended {
		close(stop)
		stopReading(ctx)
		<-received
	}
	return err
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

// receive takes frames in until the worker ends its side.
func (w *workStream) receive(ctx context.Context, stop <-chan struct{}, stream *connect.BidiStream[workFrame, workedFrame]) error {
	for {
		frame, err := stream.Receive()
		switch {
		case errors.Is(err, io.EOF):
			return awaitReset(ctx)
		case err != nil:
			return err
		case frame.Err != nil:
			return invalid(frame.Err)
		}
		if err := w.take(frame.Bytes); err != nil {
			return err
		}
		for !w.hasRoom() {
			select {
			case <-w.room:
			case <-stop:
				return nil
			}
		}
	}
}

func (w *workStream) hasRoom() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.open < maxAdvances
}

// take carries out a frame's requests.
func (w *workStream) take(frame []byte) error {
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
		return invalid(err)
	}
	w.session.Heard(int(min(credits, 1<<20)))
	return w.submit(advances)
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
	var l workflows.Load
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
	w.session.Answer(workflows.Answer{ID: m.Id, Result: []byte(m.Result), Err: failure})
	return nil
}

// submit proposes advances, each as a commit of its own: the advance first, then the
// effects.
func (w *workStream) submit(list [][]byte) error {
	if len(list) == 0 {
		return nil
	}
	commits := make([][]byte, len(list))
	names := make([]workflows.Advanced, len(list))
	for i, b := range list {
		var err error
		if commits[i], names[i], err = runwire.AdvanceCommit(b); err != nil {
			return invalid(err)
		}
	}
	w.mu.Lock()
	w.open += len(list)
	w.mu.Unlock()
	w.service.metrics.commits.Add(float64(len(commits)))
	w.service.cfg.Node.SubmitAs(w.caller, commits, func(i int, result []byte, err *event.Error) {
		w.refused(err)
		w.done(names[i], result, err)
	})
	return nil
}

// done takes one result in. It may be called by the goroutine that applies.
func (w *workStream) done(of workflows.Advanced, result []byte, err *event.Error) {
	runwire.SetOutcome(&of, result, err)
	w.session.Advanced(of)
	w.mu.Lock()
	w.open--
	w.mu.Unlock()
	signal(w.room)
}

func (w *workStream) idle() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.open == 0
}

// send writes messages as they get ready, until the stream ends. graceful says that the
// worker ended its side and has all its results, ended that receive has returned.
func (w *workStream) send(ctx context.Context, stream *connect.BidiStream[workFrame, workedFrame], received chan error) (graceful, ended bool, err error) {
	var frame []byte
	var spare []workflows.Message
	for {
		runtime.Gosched() // so that more gets ready for the same frame
		// Asked before Take, which then returns the last result.
		over := ended && w.idle()
		messages, err := w.session.Take(spare)
		spare = messages // the session has the old slice now
		if len(messages) > 0 {
			send := func(frame []byte) error { return stream.Send(&workedFrame{Bytes: frame}) }
			if frame, err = runwire.Frames(frame, messages, w.service.cfg.Node.Now(), send); err != nil {
				return false, ended, err
			}
			frame = bounded(frame)
			clear(messages)
			continue
		}
		if err != nil {
			return false, ended, err
		}
		if over {
			return true, ended, nil
		}
		select {
		case <-w.session.Ready():
		case err := <-received:
			ended, received = true, nil
			if err != nil {
				return false, ended, err
			}
			w.session.Leave(true)
		case <-w.room:
		case <-w.service.cfg.Lifetime.Done():
			return false, ended, event.Errorf(event.CodeUnavailable, "the node is stopping")
		case <-ctx.Done():
			return false, ended, ctx.Err()
		}
	}
}
