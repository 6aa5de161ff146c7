package connector

import (
	"context"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/internal/base/abort"
	"github.com/edri-io/edri/internal/base/pace"
	"github.com/edri-io/edri/internal/base/wakeup"
	"github.com/edri-io/edri/internal/format/duplex"
	"github.com/edri-io/edri/internal/format/rpcnames"
)

// pusher sends batches of events to the other cluster, and receives their results. It opens its HTTP stream for the
// first batch.
type pusher struct {
	*remoteDestination
	ctx     context.Context
	end     context.CancelCauseFunc
	pace    *pace.Pace
	wake    chan struct{}
	next    chan *edriv1.LinkPush
	writing bool          // true while a message from pusher.take is being written; only that method uses it
	written chan struct{} // signals that a message has been written
	results chan struct{} // results gets one value for each committed batch, and is closed when the stream ends.
}

func (d *remoteDestination) open(ctx context.Context) writer {
	ctx, end := context.WithCancelCause(ctx)
	p := &pusher{
		remoteDestination: d, ctx: ctx, end: end, pace: pace.New(ctx, d.line.link.Config.Rate, nil),
		wake: make(chan struct{}, 1), next: make(chan *edriv1.LinkPush, 1), written: make(chan struct{}, 1), results: make(chan struct{}, maxUnderWay),
	}
	go p.run() // runs until ctx ends
	return p
}

func (p *pusher) run() {
	defer close(p.results)
	select {
	case <-p.wake:
	case <-p.ctx.Done():
		return
	}
	stream := connect.NewClient[wire.Frame[edriv1.LinkPush], wire.Frame[edriv1.LinkPushed]](
		abort.Client{Next: p.line.http}, anyServer+rpcnames.LinksPushProcedure, callOptions).CallBidiStream(p.ctx)
	stream.RequestHeader().Set(abort.Header, "true")
	// Ignore the error here, because pusher.result reports it.
	_ = duplex.Run(p.ctx, p.end, stream, duplex.User{Take: p.take, Wake: p.wake, Accept: p.accept})
}

// send blocks until the batch is written, so that the source can adapt the batch size to the network's speed.
func (p *pusher) send(b *batch) {
	l := p.line.link
	m := b.message(l.Config.Rate > 0)
	if p.pace.Wait(b.sent) != nil || p.ctx.Err() != nil {
		return // pusher.result reports the error.
	}
	p.next <- &edriv1.LinkPush{Name: l.PeerName, Epoch: p.epoch[:], Batches: []*edriv1.LinkBatch{m}}
	wakeup.Send(p.wake)
	select {
	case <-p.written:
	case <-p.ctx.Done():
	}
}

func (p *pusher) take(dst []byte) ([]byte, bool) {
	if p.writing {
		p.writing = false
		wakeup.Send(p.written)
	}
	if len(p.next) == 0 {
		return dst, false
	}
	frame, err := proto.MarshalOptions{}.MarshalAppend(dst, <-p.next)
	if err != nil {
		p.end(err)
		return dst, false
	}
	p.writing = true
	return frame, true
}

func (p *pusher) accept(frame []byte) error {
	var pushed edriv1.LinkPushed
	if err := proto.Unmarshal(frame, &pushed); err != nil {
		return err
	}
	if pushed.Error != nil {
		encoded, err := proto.Marshal(pushed.Error)
		if err != nil {
			return err
		}
		return decodeError(encoded)
	}
	select {
	case p.results <- struct{}{}:
	case <-p.ctx.Done():
	}
	return nil
}

func (p *pusher) result() error {
	if _, ok := <-p.results; ok {
		return nil
	}
	return fromCall(context.Cause(p.ctx))
}
