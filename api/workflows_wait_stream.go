package api

import (
	"context"
	"encoding/json"
	"sync"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
)

type (
	waitsFrame    = wire.Frame[edriv1.WaitRunsRequest]
	outcomesFrame = wire.Frame[edriv1.RunOutcomes]
)

const (
	// maxWaits bounds the requests in flight on a WaitMany stream.
	maxWaits = 10_000
	// maxOutcomesBytes bounds a frame. The last outcome in a frame may exceed it.
	maxOutcomesBytes = 1 << 20
)

// waitStream waits for many runs for one caller. Each wait has a goroutine of its own.
type waitStream struct {
	service  *service
	inFlight *inFlight
	waits    sync.WaitGroup

	mu       sync.Mutex
	outcomes []*edriv1.RunOutcome // to send next
}

func addWorkflowsWaitStream(t *table) {
	twoWayStream(t, edriv1connect.WorkflowsWaitManyProcedure, (*service).waitMany, inHandler.unaudited(onlyReads), anyCommitSize) // the request does not name the run's workflow
}

// waitMany answers for each run once it has ended.
func (s *service) waitMany(ctx context.Context, stream *connect.BidiStream[waitsFrame, outcomesFrame]) error {
	w := &waitStream{service: s, inFlight: newInFlight(maxWaits)}
	defer w.waits.Wait()
	return serveDuplex(ctx, s, stream, servedStream{inFlight: w.inFlight, handle: w.handle, flush: w.flush})
}

// handle begins the waits of a frame.
func (w *waitStream) handle(ctx context.Context, frame []byte) error {
	m, err := (&waitsFrame{Bytes: frame}).Message()
	if err != nil {
		return invalid(err)
	}
	for _, run := range m.Runs {
		if err := w.inFlight.admit(ctx, 1); err != nil {
			return err
		}
		w.waits.Go(func() { w.answer(ctx, run) })
	}
	return nil
}

// answer waits for a run and queues its outcome.
func (w *waitStream) answer(ctx context.Context, run *edriv1.WaitRunRequest) {
	o, err := w.service.knownOutcomeOf(ctx, run)
	if ctx.Err() != nil {
		return
	}
	if err != nil { // as the outcome of this run alone
		o = &edriv1.RunOutcome{Tag: run.Tag, Error: waitFailure(w.service.failures.public(ctx, err))}
	}
	w.mu.Lock()
	w.outcomes = append(w.outcomes, o)
	w.mu.Unlock()
	w.inFlight.finish()
}

func (w *waitStream) flush(send func([]byte) error) error {
	w.mu.Lock()
	outcomes := w.outcomes
	w.outcomes = nil
	w.mu.Unlock()
	var frame []byte
	for i, o := range outcomes {
		b, err := proto.Marshal(o)
		if err != nil {
			return err
		}
		if frame = wire.AppendMessage(frame, 1, b); len(frame) < maxOutcomesBytes && i < len(outcomes)-1 {
			continue
		}
		if err := send(frame); err != nil {
			return err
		}
		frame = frame[:0]
	}
	return nil
}

// waitFailure encodes the error of a wait in the form of a run's error.
func waitFailure(err *event.Error) string {
	b, _ := json.Marshal(workflows.Error{Type: "edri." + string(err.Code), Message: err.Error()}) // two texts
	return string(b)
}
