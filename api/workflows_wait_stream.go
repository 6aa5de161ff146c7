package api

import (
	"context"
	"encoding/json"
	"errors"
	"io"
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
	// maxWaits is how many runs one stream may wait for at a time; then nothing more is read from it.
	maxWaits = 10_000
	// maxOutcomesBytes bounds a frame; the outcome with which it is reached still comes.
	maxOutcomesBytes = 1 << 20
)

// waitStream waits for many runs for one caller. Each wait has a goroutine of its own.
type waitStream struct {
	service *service
	// slots has a token for each wait whose outcome was not taken yet.
	slots    chan struct{}
	outcomes chan *edriv1.RunOutcome
	waits    sync.WaitGroup
}

func init() {
	twoWayStream(edriv1connect.WorkflowsWaitManyProcedure, (*service).waitMany, inHandler) // the request does not name the run's workflow
}

// waitMany answers for each run once it has ended. If the caller ends its side, the stream ends after
// the last answer.
func (s *service) waitMany(ctx context.Context, stream *connect.BidiStream[waitsFrame, outcomesFrame]) error {
	ctx, cancel := s.untilStop(ctx)
	defer cancel()
	w := &waitStream{service: s, slots: make(chan struct{}, maxWaits), outcomes: make(chan *edriv1.RunOutcome)}
	received := make(chan error, 1)
	go func() { received <- w.receive(ctx, stream) }()
	ended, err := w.send(ctx, stream, received)
	cancel()
	if !ended {
		stopReading(ctx)
		<-received
	}
	w.waits.Wait()
	return s.whyEnded(err)
}

// receive begins waits until the stream ends. nil: the caller has ended its side, and send has taken
// all outcomes.
func (w *waitStream) receive(ctx context.Context, stream *connect.BidiStream[waitsFrame, outcomesFrame]) error {
	for {
		f, err := stream.Receive()
		if errors.Is(err, io.EOF) {
			w.waits.Wait()
			return ctx.Err()
		}
		if err != nil {
			return err
		}
		m, err := f.Message()
		if err != nil {
			return invalid(err)
		}
		for _, run := range m.Runs {
			select {
			case w.slots <- struct{}{}:
			case <-ctx.Done():
				return ctx.Err()
			}
			w.waits.Go(func() { w.answer(ctx, run) })
		}
	}
}

// answer waits for a run and hands its outcome to send.
func (w *waitStream) answer(ctx context.Context, run *edriv1.WaitRunRequest) {
	defer func() { <-w.slots }()
	o, err := w.service.knownOutcomeOf(ctx, run)
	if ctx.Err() != nil {
		return
	}
	if err != nil { // as the outcome of this run alone
		o = &edriv1.RunOutcome{Tag: run.Tag, Error: waitFailure(w.service.failures.public(ctx, err))}
	}
	select {
	case w.outcomes <- o:
	case <-ctx.Done():
	}
}

// send writes outcomes until the stream ends. ended says that receive has returned.
func (w *waitStream) send(ctx context.Context, stream *connect.BidiStream[waitsFrame, outcomesFrame], received <-chan error) (ended bool, err error) {
	for {
		select {
		case first := <-w.outcomes:
			frame, err := w.frameWith(first)
			if err == nil {
				err = stream.Send(frame)
			}
			if err != nil {
				return false, err
			}
		case err := <-received:
			return true, err
		case <-ctx.Done():
			return false, ctx.Err()
		}
	}
}

// frameWith returns the frame of an outcome and of the others that are ready.
func (w *waitStream) frameWith(o *edriv1.RunOutcome) (*outcomesFrame, error) {
	frame := new(outcomesFrame)
	for {
		b, err := proto.Marshal(o)
		if err != nil {
			return nil, err
		}
		if frame.Bytes = wire.AppendMessage(frame.Bytes, 1, b); len(frame.Bytes) >= maxOutcomesBytes {
			return frame, nil
		}
		select {
		case o = <-w.outcomes:
		default:
			return frame, nil
		}
	}
}

// waitFailure is the error of a wait as that of a run.
func waitFailure(err *event.Error) string {
	b, _ := json.Marshal(workflows.Error{Type: "edri." + string(err.Code), Message: err.Error()}) // two texts
	return string(b)
}
