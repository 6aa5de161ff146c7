package workflowapi

import (
	"context"
	"encoding/json"
	"sync"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/server/api/internal/apierror"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/rpc"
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
	service  *backend.Service
	inFlight *rpc.InFlight
	waits    sync.WaitGroup

	mu       sync.Mutex
	outcomes []*edriv1.RunOutcome // to send next
}

func registerWaitStream(t *rpc.Table) {
	rpc.TwoWayStream(t, rpcnames.WorkflowsWaitManyProcedure, waitMany, auth.InHandler.Unaudited(auth.OnlyReads), rpc.AnyCommitSize) // the request does not name the run's workflow
}

// waitMany answers for each run once it has ended.
func waitMany(ctx context.Context, s *backend.Service, stream *connect.BidiStream[waitsFrame, outcomesFrame]) error {
	w := &waitStream{service: s, inFlight: rpc.NewInFlight(maxWaits)}
	defer w.waits.Wait()
	return rpc.ServeDuplex(ctx, s, stream, rpc.ServedStream{InFlight: w.inFlight, Handle: w.handle, Flush: w.flush})
}

// handle begins the waits of a frame.
func (w *waitStream) handle(ctx context.Context, frame []byte) error {
	m, err := (&waitsFrame{Bytes: frame}).Message()
	if err != nil {
		return apierror.Invalid(err)
	}
	for _, run := range m.Runs {
		if err := w.inFlight.Admit(ctx, 1); err != nil {
			return err
		}
		w.waits.Go(func() { w.answer(ctx, run) })
	}
	return nil
}

// answer waits for a run and queues its outcome.
func (w *waitStream) answer(ctx context.Context, run *edriv1.WaitRunRequest) {
	o, err := knownOutcomeOf(ctx, w.service, run)
	if ctx.Err() != nil {
		return
	}
	if err != nil { // as the outcome of this run alone
		o = &edriv1.RunOutcome{Tag: run.Tag, Error: waitFailure(w.service.Failures.Public(ctx, err))}
	}
	w.mu.Lock()
	w.outcomes = append(w.outcomes, o)
	w.mu.Unlock()
	w.inFlight.Finish()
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
	b, _ := json.Marshal(run.Error{Type: "edri." + string(err.Code), Message: err.Error()}) // two texts
	return string(b)
}
