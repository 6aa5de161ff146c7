package api

import (
	"context"
	"net"
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/internal/base/abort"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/router"
	"github.com/edri-io/edri/server/api/internal/rpc"
)

type (
	memberFrame = wire.Frame[edriv1.DeliverRequest]
	leaderFrame = wire.Frame[edriv1.DeliverResponse]
)

// Go's HTTP/2 client aborts a stream in two steps: it ends the request, and then resets the stream. The node
// must not take the first step for a graceful leave, unless the caller has sent abort.Header.
func TestAResetSoonAfterTheEndOfARequestIsAnAbort(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		header       string
		resetAfter   time.Duration
		wantGraceful bool
	}{
		"in time":            {"", 49 * time.Millisecond, false},
		"too late":           {"", 51 * time.Millisecond, true},
		"after abort.Header": {"true", time.Millisecond, true},
	} {
		for _, node := range []string{"leader", "follower"} {
			t.Run(name+" at the "+node, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					var graceful atomic.Bool
					caller := callerOfMembers(t, node == "follower", graceful.Store)
					ctx, reset := context.WithCancel(t.Context())
					defer reset()
					stream := connect.NewClient[edriv1.DeliverRequest, edriv1.DeliverResponse](
						caller, "http://node"+rpcnames.SubscriptionsDeliverProcedure).CallBidiStream(ctx)
					stream.RequestHeader().Set(abort.Header, c.header)
					if err := stream.Send(&edriv1.DeliverRequest{Subscription: "s"}); err != nil {
						t.Fatal(err)
					}
					if err := stream.CloseRequest(); err != nil {
						t.Fatal(err)
					}
					time.Sleep(c.resetAfter)
					reset()
					time.Sleep(time.Second)
					if got := graceful.Load(); got != c.wantGraceful {
						t.Errorf("the member has left gracefully: %v, want %v", got, c.wantGraceful)
					}
				})
			})
		}
	}
}

// callerOfMembers returns a client of a leader that calls leave when a member leaves, or of that leader's follower.
func callerOfMembers(t *testing.T, viaFollower bool, leave func(graceful bool)) *http.Client {
	s, err := newService(Config{Node: follower{newFakeNode(t), ""}, Router: new(router.Router)})
	if err != nil {
		t.Fatal(err)
	}
	s.Members = overPipe(t, connect.NewBidiStreamHandler(rpcnames.SubscriptionsDeliverProcedure,
		func(ctx context.Context, stream *connect.BidiStream[memberFrame, leaderFrame]) error {
			return rpc.ServeDuplex(ctx, s.Service, stream, rpc.ServedStream{
				InFlight: rpc.NewInFlight(1),
				Handle:   func(context.Context, []byte) error { return nil },
				Flush:    func(func([]byte) error) error { return nil },
				Leave:    leave,
			})
		}, connect.WithCodec(wire.Binary{})))
	if viaFollower {
		return overPipe(t, s.handler())
	}
	return s.Members
}

// overPipe returns a client that reaches a handler by HTTP/2 in memory, so that both follow the clock of synctest.
func overPipe(t *testing.T, handler http.Handler) *http.Client {
	ours, theirs := net.Pipe()
	l := &oneConn{conns: make(chan net.Conn, 1), done: make(chan struct{})}
	l.conns <- theirs
	server := NewServer(handler, Times{})
	go func() { _ = server.Serve(l) }() // it ends with Close
	t.Cleanup(func() { _ = server.Close() })
	protocols := new(http.Protocols)
	protocols.SetUnencryptedHTTP2(true)
	dial := func(context.Context, string, string) (net.Conn, error) { return ours, nil }
	return &http.Client{Transport: &http.Transport{Protocols: protocols, DialContext: dial}}
}
