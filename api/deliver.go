package api

import (
	"context"
	"errors"
	"io"
	"runtime"
	"sync"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/ops"
	"github.com/edri-io/edri/router"
)

type (
	deliverFrame   = wire.Frame[edriv1.DeliverRequest]
	deliveredFrame = wire.Frame[edriv1.DeliverResponse]
)

// maxSettlements is how many settlements of a stream may be without a result; then
// nothing more is read from it.
const maxSettlements = 4096

// deliverStream moves deliveries to a member, its settlements to the node, and their
// results back, as they come, all that is ready in one frame.
type deliverStream struct {
	service      *service
	caller       consensus.Caller
	refused      func(*event.Error) // see caller.refused
	subscription string
	member       *router.Member
	// settled has a token when there are results to send, room when some were sent.
	settled, room chan struct{}

	mu      sync.Mutex
	results []byte // fields of the DeliverResponse to send next
	ready   int    // results in it
	open    int    // settlements without a result that was sent
}

func init() {
	twoWayStreamAtLeader(edriv1connect.SubscriptionsDeliverProcedure, (*service).deliver,
		on(core.Consume, core.Subscriptions, (*edriv1.DeliverRequest).GetSubscription))
}

func (s *service) deliver(ctx context.Context, stream *connect.BidiStream[deliverFrame, deliveredFrame]) error {
	first, err := receiveDeliver(stream)
	if err != nil {
		return noFirstFrame(err)
	}
	if err := s.cfg.Node.Paused(); err != nil {
		return err
	}
	d := &deliverStream{service: s, caller: callerOf(ctx).submits(), refused: callerOf(ctx).refused, subscription: first.Subscription, settled: make(chan struct{}, 1), room: make(chan struct{}, 1)}
	if d.member, err = s.cfg.Router.Join(joinOf(first)); err != nil {
		return err
	}
	graceful := false
	defer func() { d.member.Leave(graceful) }()
	if err := d.take(first); err != nil {
		return err
	}
	received := make(chan error, 1)
	stop := make(chan struct{})
	go func() { received <- d.receive(ctx, stop, stream) }()
	graceful, ended, err := d.send(ctx, stream, received)
	if !ended {
		close(stop)
		stopReading(ctx)
		<-received
	}
	return err
}

func joinOf(r *wire.DeliverRequest) router.Join {
	return router.Join{
		Subscription: r.Subscription, Name: r.Member, Version: r.Version, Held: heldOf(r.Held), Answers: r.Answers,
		Encode: appendDelivery,
	}
}

// appendDelivery appends a delivery to a DeliverResponse or a FetchResponse: the field has one number in both.
func appendDelivery(dst []byte, d *router.Delivery) []byte {
	says := wire.Delivery{Attempt: uint32(d.Attempt), Token: d.Token, Lease: d.Lease,
		Generation: d.Generation, Deadline: d.RequestDeadline, Last: d.Last}
	return wire.AppendDelivery(dst, &says, uint64(d.Record.Position), uint64(d.Record.Revision), d.Record.Stream, d.Record.Stamp, d.Record.Event,
		wire.Traces(d.Record.Actor, uint64(d.Record.Cause)))
}

func heldOf(list []wire.Held) []router.Held {
	var held []router.Held
	for _, h := range list {
		held = append(held, router.Held{Position: event.Position(h.Position), Token: h.Token})
	}
	return held
}

func receiveDeliver(stream *connect.BidiStream[deliverFrame, deliveredFrame]) (*wire.DeliverRequest, error) {
	frame, err := stream.Receive()
	if err != nil {
		return nil, err
	}
	if frame.Err != nil {
		return nil, invalid(frame.Err)
	}
	r := new(wire.DeliverRequest)
	if err := r.Decode(frame.Bytes); err != nil {
		return nil, invalid(err)
	}
	return r, nil
}

// receive takes frames in until the member ends its side.
func (d *deliverStream) receive(ctx context.Context, stop <-chan struct{}, stream *connect.BidiStream[deliverFrame, deliveredFrame]) error {
	for {
		r, err := receiveDeliver(stream)
		switch {
		case errors.Is(err, io.EOF):
			return awaitReset(ctx)
		case err != nil:
			return err
		case r.Subscription != "" && r.Subscription != d.subscription || len(r.Held) > 0:
			return event.Errorf(event.CodeInvalid, "only a stream's first frame may have the fields subscription and held")
		}
		if err := d.take(r); err != nil {
			return err
		}
		for !d.hasRoom() {
			select {
			case <-d.room:
			case <-stop:
				return nil
			}
		}
	}
}

func (d *deliverStream) hasRoom() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.open < maxSettlements
}

// take carries out a frame's requests.
func (d *deliverStream) take(r *wire.DeliverRequest) error {
	if len(r.Extend) > 0 {
		d.member.Extend(heldOf(r.Extend))
	}
	if len(r.GiveBack) > 0 {
		d.member.GiveBack(heldOf(r.GiveBack))
	}
	if err := d.settle(r.Settlements); err != nil {
		return err
	}
	if r.Credits > 0 {
		return d.member.AddCredits(int(min(r.Credits, 1<<31)))
	}
	return nil
}

// settle submits settlements, each as a commit of its own: the delivery first, then
// its effects.
func (d *deliverStream) settle(list []wire.Settling) error {
	if len(list) == 0 {
		return nil
	}
	name := wire.AppendMessage(nil, 1, []byte(d.subscription))
	commits := make([][]byte, 0, len(list))
	ids := make([]uint64, 0, len(list))
	for _, s := range list {
		if wire.SettledPosition(s.Settle) >= uint64(event.FirstUnrecorded) {
			d.answer(s)
			continue
		}
		if s.Settle == nil {
			return event.Errorf(event.CodeInvalid, "settlement %d lacks the field settle", s.ID)
		}
		if !wire.IsOps(s.Effects) {
			return event.Errorf(event.CodeInvalid, "settlement %d: effects may have only the field ops", s.ID)
		}
		commit := make([]byte, 0, len(s.Settle)+len(name)+len(s.Effects)+24)
		commits, ids = append(commits, append(wire.AppendOp(commit, ops.Settle, s.Settle, name), s.Effects...)), append(ids, s.ID)
	}
	if len(commits) == 0 {
		return nil
	}
	d.mu.Lock()
	d.open += len(commits)
	d.mu.Unlock()
	d.service.metrics.commits.Add(float64(len(commits)))
	d.service.cfg.Node.SubmitAs(d.caller, commits, func(i int, result []byte, err *event.Error) {
		d.refused(err)
		d.done(ids[i], result, err)
	})
	return nil
}

// done takes one result in. It may be called by the goroutine that applies.
func (d *deliverStream) done(id uint64, result []byte, err *event.Error) {
	var failure []byte
	if err != nil {
		result, failure = nil, event.AppendError(nil, err)
	}
	d.mu.Lock()
	d.results = wire.AppendSettled(d.results, id, result, failure)
	d.ready++
	d.mu.Unlock()
	signal(d.settled)
}

// send writes deliveries and results as they get ready, until the stream ends. graceful
// says that the member ended its side and has all its results, ended that receive has
// returned.
func (d *deliverStream) send(ctx context.Context, stream *connect.BidiStream[deliverFrame, deliveredFrame], received chan error) (graceful, ended bool, err error) {
	var frame, spareOut, spareResults []byte
	for {
		runtime.Gosched() // so that more gets ready for the same frame
		out, lost, err := d.member.Take(spareOut[:0])
		results, sent := d.takeResults(spareResults[:0])
		frame = append(append(frame[:0], out...), results...)
		for _, h := range lost {
			frame = wire.AppendLost(frame, uint64(h.Position), h.Token)
		}
		spareOut, spareResults = bounded(out), bounded(results)
		if len(frame) > 0 {
			if err := stream.Send(&deliveredFrame{Bytes: frame}); err != nil {
				return false, ended, err
			}
			d.sent(sent)
			frame = bounded(frame)
			continue
		}
		if err != nil {
			return false, ended, err
		}
		if ended && d.idle() {
			return true, ended, nil
		}
		select {
		case <-d.member.Ready():
		case <-d.settled:
		case err := <-received:
			ended, received = true, nil
			if err != nil {
				return false, ended, err
			}
			d.member.Leave(true)
		case <-d.service.cfg.Lifetime.Done():
			return false, ended, event.Errorf(event.CodeUnavailable, "the node is stopping")
		case <-ctx.Done():
			return false, ended, ctx.Err()
		}
	}
}

// bounded returns memory to use again, unless it is too much to keep.
func bounded(b []byte) []byte {
	if cap(b) > maxSpare {
		return nil
	}
	return b
}

func (d *deliverStream) takeResults(spare []byte) ([]byte, int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	results, n := d.results, d.ready
	d.results, d.ready = spare, 0
	return results, n
}

func (d *deliverStream) sent(n int) {
	d.mu.Lock()
	d.open -= n
	d.mu.Unlock()
	signal(d.room)
}

// idle reports whether every settlement's result was sent.
func (d *deliverStream) idle() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.open == 0
}
