package nodes

import (
	"bytes"
	"context"
	"net/http/httptrace"
	"sync"
	"time"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/client/internal/rpcerr"
	"github.com/edri-io/edri/client/internal/sending"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/wakeup"
	"github.com/edri-io/edri/internal/format/duplex"
	"github.com/edri-io/edri/internal/format/rpcnames"
)

const (
	requestsCall       Unary[SendFrame, OutcomeFrame]     = rpcnames.RequestsCallProcedure
	requestsCallStream TwoWay[callFrame, callResultFrame] = rpcnames.RequestsCallStreamProcedure
)

type (
	SendFrame    = wire.Frame[edriv1.SendRequest]
	OutcomeFrame = wire.Frame[edriv1.RequestOutcome]
)

type (
	callFrame       = wire.Frame[edriv1.CallFrame]
	callResultFrame = wire.Frame[edriv1.CallResultFrame]
)

const (
	// FewCalls is how many concurrent calls use separate HTTP requests. Further calls share a stream.
	FewCalls = 4
	// callsIdle is how long the stream stays open without a call.
	callsIdle = 10 * time.Second
	// streamlessTime is how long calls use separate requests after a stream has ended without any result. The
	// server may be behind a proxy that buffers or refuses streams.
	streamlessTime = 30 * time.Second
)

// Calls tracks a client's open calls at one server. Concurrent calls share a stream, which costs both sides
// far less than one HTTP request for each call. If the stream breaks, its calls fail as if their own connections had
// broken.
type Calls struct {
	cluster *Cluster
	server  *Server
	wake    chan struct{} // signals that there may be something to send; capacity 1

	mu      sync.Mutex
	alone   int       // the number of open calls that use separate requests
	without time.Time // no stream is opened before this time
	running bool
	ending  bool // the stream is about to close, and accepts no more calls
	results bool // the stream has returned at least one result
	lastID  uint64
	out     []byte // the CallFrame to send next
	open    map[uint64]chan callResult
}

// CallsOf returns the tracker of the client's open calls at server n, and creates the tracker on first use.
func (c *Cluster) CallsOf(n *Server) *Calls {
	n.beginCalls.Do(func() {
		n.calls = &Calls{cluster: c, server: n, wake: make(chan struct{}, 1), open: map[uint64]chan callResult{}}
	})
	return n.calls
}

type callResult struct {
	outcome []byte
	err     error
}

// Call sends a request to the server without retries, and returns the encoded state and responses of the request.
func (c *Calls) Call(ctx context.Context, request *SendFrame) ([]byte, error) {
	id, result := c.join(request.Bytes)
	if result == nil {
		defer c.leave()
		response, err := requestsCall.Call(ctx, c.server, request)
		if err != nil {
			return nil, err
		}
		return response.Bytes, nil
	}
	if t := httptrace.ContextClientTrace(ctx); t != nil && t.GotConn != nil {
		// Report a connection to WatchConnection, because from now on the call may reach the server.
		t.GotConn(httptrace.GotConnInfo{})
	}
	select {
	case r := <-result:
		if r.err != nil && connect.CodeOf(r.err) == connect.CodeUnimplemented {
			return c.Call(ctx, request) // a proxy does not pass the stream on, so retry as a separate request
		}
		return r.outcome, r.err
	case <-ctx.Done():
		c.giveUp(id)
		return nil, ctx.Err()
	}
}

// join queues a request on the shared stream, and returns the channel for its result. If the channel is nil, the
// caller must send a separate HTTP request instead, and then call the method leave.
func (c *Calls) join(request []byte) (id uint64, result chan callResult) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.running && c.alone >= FewCalls && time.Now().After(c.without) {
		c.running = c.cluster.Launch(c.run)
	}
	if !c.running || c.ending {
		c.alone++
		return 0, nil
	}
	c.lastID++
	result = make(chan callResult, 1)
	c.open[c.lastID] = result
	c.out = wire.AppendCall(c.out, c.lastID, request)
	wakeup.Send(c.wake)
	return c.lastID, result
}

func (c *Calls) leave() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.alone--
}

func (c *Calls) giveUp(id uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.open[id] != nil {
		delete(c.open, id)
		c.out = wire.AppendCancelledCall(c.out, id)
		wakeup.Send(c.wake)
	}
}

// run serves one stream until the stream breaks or has been idle for callsIdle.
func (c *Calls) run() {
	ctx, abort := context.WithCancelCause(c.cluster.Life)
	unused := sending.NewAlarm(func() { wakeup.Send(c.wake) })
	defer unused.Stop()
	c.end(duplex.Run(ctx, abort, requestsCallStream.Open(ctx, c.server), duplex.User{
		Take: c.take, Wake: c.wake, Accept: c.accept,
		Idle: func() bool {
			if unused.Rang() && c.idle() {
				abort(nil)
			}
			unused.Set(callsIdle)
			return false
		},
		Watch: SilenceWatch{Server: c.server, Interval: c.cluster.SilenceAfter, Owes: c.owed}.Watch,
	}))
}

// end fails the calls of a stream that has ended.
func (c *Calls) end(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.results {
		c.without = time.Now().Add(streamlessTime)
	}
	for _, result := range c.open {
		result <- callResult{err: err}
	}
	clear(c.open)
	c.running, c.ending, c.results, c.out = false, false, false, nil
}

// idle reports whether the stream has no calls and may end. If so, the stream accepts no more calls.
func (c *Calls) idle() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.ending = len(c.open) == 0 && len(c.out) == 0
	return c.ending
}

func (c *Calls) owed() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.open) > 0
}

func (c *Calls) take(dst []byte) ([]byte, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return sending.TakeFrame(&c.out, dst)
}

// accept decodes a frame from the server, and passes each result in it to the caller that waits for that result.
func (c *Calls) accept(frame []byte) error {
	results, err := wire.SplitCallResults(frame)
	if err != nil {
		return event.Errorf(event.CodeUnavailable, "decode results of calls: %v", err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.results = true
	for _, r := range results {
		if result := c.open[r.ID]; result != nil {
			delete(c.open, r.ID)
			result <- resultOf(r)
		}
	}
	return nil
}

func resultOf(r wire.Call) callResult {
	if r.Error != nil {
		return callResult{err: rpcerr.Decode(r.Error)}
	}
	return callResult{outcome: bytes.Clone(r.Body)}
}
