package consensus_test

import (
	"context"
	"flag"
	"time"

	"github.com/hashicorp/raft"
)

var simDistant = flag.Bool("sim.distant", false, "give every seed distant nodes, which pipeline their entries")

// tripOf returns the round-trip time between the nodes of a seed.
func tripOf(seed uint64) time.Duration {
	trips := []time.Duration{0, 20, 0, 2, 50}
	if *simDistant {
		trips = []time.Duration{8, 20, 35, 2, 50}
	}
	return trips[seed%5] * time.Millisecond
}

// travel waits until a message has reached the other node.
func (p *simPort) travel(sent time.Time) {
	if p.net.trip > 0 {
		sleep(p.stop, time.Until(sent.Add(p.net.trip/2)))
	}
}

// afterTravel delays a reply, without holding up the replies behind it.
func (p *simPort) afterTravel(done func([]byte, error)) func([]byte, error) {
	if p.net.trip == 0 {
		return done
	}
	return func(reply []byte, err error) {
		go func() {
			p.travel(time.Now())
			done(reply, err)
		}()
	}
}

// simPipeline is a connection with several calls under way. As with TCP, the calls arrive in order, and
// may arrive after the sender has closed the connection.
type simPipeline struct {
	open    context.Context
	close   context.CancelFunc
	sent    chan *simCall
	answers chan raft.AppendFuture
}

type simCall struct {
	at   time.Time // when the call or its answer left
	req  *raft.AppendEntriesRequest
	resp *raft.AppendEntriesResponse
	err  error
}

func (c *simCall) Error() error                          { return c.err }
func (c *simCall) Start() time.Time                      { return c.at }
func (c *simCall) Request() *raft.AppendEntriesRequest   { return c.req }
func (c *simCall) Response() *raft.AppendEntriesResponse { return c.resp }

func (t simRaft) AppendEntriesPipeline(_ raft.ServerID, to raft.ServerAddress) (raft.AppendPipeline, error) {
	p := &simPipeline{sent: make(chan *simCall, 128), answers: make(chan raft.AppendFuture, 128)}
	p.open, p.close = context.WithCancel(context.Background())
	returning := make(chan *simCall, 128)
	go func() {
		defer close(returning)
		for c := p.next(); c != nil; c = p.next() {
			t.p.travel(c.at)
			select {
			case <-t.p.stop:
				return
			default:
			}
			copied := *c.req
			c.err = answerTo(c.resp)(t.deliver(to, &copied, nil))
			c.at = time.Now()
			returning <- c
		}
	}()
	go func() {
		for c := range returning {
			t.p.travel(c.at)
			p.answers <- c
		}
	}()
	return p, nil
}

// next returns nil if the pipeline is closed. Some calls that were sent before still arrive.
func (p *simPipeline) next() *simCall {
	select {
	case c := <-p.sent:
		return c
	case <-p.open.Done():
		return nil
	}
}

func (p *simPipeline) AppendEntries(req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	p.sent <- &simCall{at: time.Now(), req: req, resp: resp}
	return nil, p.open.Err()
}

func (p *simPipeline) Consumer() <-chan raft.AppendFuture { return p.answers }

func (p *simPipeline) Close() error {
	p.close()
	return nil
}
