package api

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httptrace"
	"strings"
	"sync"
	"testing"
	"time"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/router"
	"github.com/edri-io/edri/server/api/internal/backend"
)

// follower is a node that follows one at a URL.
type follower struct {
	*fakeNode
	leader string
}

func (f follower) Leader() (serverID, apiURL string) { return "n2-1", f.leader }

func (f follower) DialAPI(context.Context, string) (net.Conn, error) {
	address, listens := strings.CutPrefix(f.leader, "http://")
	if !listens {
		return nil, errors.New("the leader does not listen")
	}
	return net.Dial("tcp", address)
}

// leaderThat serves Deliver as a leader would.
func leaderThat(t *testing.T, serve func(*connect.BidiStream[edriv1.DeliverRequest, edriv1.DeliverResponse]) error) string {
	t.Helper()
	mux := http.NewServeMux()
	mux.Handle(rpcnames.SubscriptionsDeliverProcedure, connect.NewBidiStreamHandler(rpcnames.SubscriptionsDeliverProcedure,
		func(_ context.Context, stream *connect.BidiStream[edriv1.DeliverRequest, edriv1.DeliverResponse]) error {
			return serve(stream)
		}))
	return listen(t, mux)
}

// listen starts a server as a node has one.
func listen(t *testing.T, handler http.Handler) (url string) {
	t.Helper()
	server := httptest.NewUnstartedServer(nil)
	server.Config = NewServer(handler, Times{})
	server.Start()
	t.Cleanup(func() {
		server.CloseClientConnections() // Close would wait for a stream that does not end
		server.Close()
	})
	return server.URL
}

// followerOf starts a follower of that leader, with the routes of subscriptions.
func followerOf(t *testing.T, leader string) (url string) {
	t.Helper()
	s, err := newService(Config{Node: follower{newFakeNode(t), leader}, Router: new(router.Router)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Members.CloseIdleConnections)
	return listen(t, s.handler())
}

// memberAt opens a stream at a follower of that leader.
func memberAt(t *testing.T, leader string, options ...connect.ClientOption) *connect.BidiStreamForClient[edriv1.DeliverRequest, edriv1.DeliverResponse] {
	t.Helper()
	return memberOf(t, followerOf(t, leader), options...)
}

// memberOf opens a stream at that server.
func memberOf(t *testing.T, server string, options ...connect.ClientOption) *connect.BidiStreamForClient[edriv1.DeliverRequest, edriv1.DeliverResponse] {
	t.Helper()
	protocols := new(http.Protocols)
	protocols.SetUnencryptedHTTP2(true)
	transport := &http.Transport{Protocols: protocols}
	t.Cleanup(transport.CloseIdleConnections)
	client := connect.NewClient[edriv1.DeliverRequest, edriv1.DeliverResponse](&http.Client{Transport: transport}, server+rpcnames.SubscriptionsDeliverProcedure, options...)
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	t.Cleanup(cancel)
	return client.CallBidiStream(ctx)
}

// A leader that steps down ends the streams of members that wait for it, and have
// nothing to say: their followers must not wait for the rest of the request.
func TestAStreamThatTheLeaderEndsIsEndedByItsFollower(t *testing.T) {
	t.Parallel()
	stream := memberAt(t, leaderThat(t, func(stream *connect.BidiStream[edriv1.DeliverRequest, edriv1.DeliverResponse]) error {
		if _, err := stream.Receive(); err != nil {
			return err
		}
		if err := stream.Send(&edriv1.DeliverResponse{}); err != nil {
			return err
		}
		return connect.NewError(connect.CodeUnavailable, errors.New("this node no longer leads"))
	}))
	if err := stream.Send(&edriv1.DeliverRequest{Subscription: "s"}); err != nil {
		t.Fatal(err)
	}
	if _, err := stream.Receive(); err != nil {
		t.Fatal(err)
	}
	_, err := stream.Receive()
	if connect.CodeOf(err) != connect.CodeUnavailable || err.Error() != "unavailable: this node no longer leads" {
		t.Errorf("got %v, want the leader's error", err)
	}
	_ = stream.CloseResponse() // the error is known
}

// breakable passes connections on to a server until it is broken.
func breakable(t *testing.T, server string) (url string, breakAll func()) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var mu sync.Mutex
	var open []net.Conn
	breakAll = func() {
		_ = l.Close()
		mu.Lock()
		defer mu.Unlock()
		for _, c := range open {
			_ = c.Close()
		}
	}
	t.Cleanup(breakAll)
	go func() {
		for {
			in, err := l.Accept()
			if err != nil {
				return // it is broken
			}
			out, err := net.Dial("tcp", strings.TrimPrefix(server, "http://"))
			if err != nil {
				t.Error(err)
				return
			}
			mu.Lock()
			open = append(open, in, out)
			mu.Unlock()
			go func() { _, _ = io.Copy(in, out) }()
			go func() { _, _ = io.Copy(out, in) }()
		}
	}()
	return "http://" + l.Addr().String(), breakAll
}

// A member that waits, and has nothing to say, learns that the leader is gone: else it
// would be the member of nobody, for ever. In each protocol it learns that another try may
// succeed.
func TestAStreamToALeaderThatDiesIsUnavailable(t *testing.T) {
	t.Parallel()
	for name, options := range map[string][]connect.ClientOption{
		"connect": nil, "gRPC": {connect.WithGRPC()}, "gRPC-Web": {connect.WithGRPCWeb()},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			url, breakAll := breakable(t, leaderThat(t, func(stream *connect.BidiStream[edriv1.DeliverRequest, edriv1.DeliverResponse]) error {
				for {
					if _, err := stream.Receive(); err != nil {
						return err
					}
					if err := stream.Send(&edriv1.DeliverResponse{}); err != nil {
						return err
					}
				}
			}))
			stream := memberAt(t, url, options...)
			if err := stream.Send(&edriv1.DeliverRequest{Subscription: "s"}); err != nil {
				t.Fatal(err)
			}
			if _, err := stream.Receive(); err != nil {
				t.Fatal(err)
			}
			breakAll()
			if _, err := stream.Receive(); connect.CodeOf(err) != connect.CodeUnavailable || !connect.IsWireError(err) {
				t.Errorf("got %v, want unavailable from the follower", err)
			}
			_ = stream.CloseResponse() // the error is known
		})
	}
}

// A member whose connection to the follower breaks is none at the leader either: else
// it would be given deliveries that nobody gets.
func TestAMemberThatTheFollowerLosesLeavesTheLeader(t *testing.T) {
	t.Parallel()
	left := make(chan struct{})
	follower := followerOf(t, leaderThat(t, func(stream *connect.BidiStream[edriv1.DeliverRequest, edriv1.DeliverResponse]) error {
		defer close(left)
		for {
			if _, err := stream.Receive(); err != nil {
				return err
			}
			if err := stream.Send(&edriv1.DeliverResponse{}); err != nil {
				return err
			}
		}
	}))
	url, breakAll := breakable(t, follower)
	stream := memberOf(t, url)
	if err := stream.Send(&edriv1.DeliverRequest{Subscription: "s"}); err != nil {
		t.Fatal(err)
	}
	if _, err := stream.Receive(); err != nil {
		t.Fatal(err)
	}
	breakAll()
	select {
	case <-left:
	case <-time.After(10 * time.Second):
		t.Error("the leader still has the stream")
	}
	_ = stream.CloseResponse() // its connection is gone
}

// Until a leader that moved has committed its new URL, its followers know the old one.
func TestACallThatComesToAnotherClusterIsNotServed(t *testing.T) {
	t.Parallel()
	other := newStatelessNode(t)
	other.apply(core.LeadCommit("n1-1", event.Epoch{1}, 0))
	s, err := newService(Config{Node: other, Router: new(router.Router)})
	if err != nil {
		t.Fatal(err)
	}
	url := followerOf(t, listen(t, s.handler()))
	const want = "unavailable: unavailable: this node belongs to another cluster than n1-1, which passed the call on"
	stream := memberOf(t, url)
	if err := stream.Send(&edriv1.DeliverRequest{Subscription: "s"}); err != nil && !errors.Is(err, io.EOF) { // the refusal may come first
		t.Fatal(err)
	}
	if _, err := stream.Receive(); err == nil || err.Error() != want {
		t.Errorf("a stream: got %v", err)
	}
	_ = stream.CloseResponse() // the error is known
	get := connect.NewClient[edriv1.GetSubscriptionRequest, edriv1.Subscription](http.DefaultClient, url+rpcnames.SubscriptionsGetProcedure)
	_, err = get.CallUnary(t.Context(), connect.NewRequest(&edriv1.GetSubscriptionRequest{Name: "s"}))
	if err == nil || err.Error() != want {
		t.Errorf("a call: got %v", err)
	}
}

// The second request on a connection of HTTP/1.1 is served like the first, also if the
// leader answered that.
func TestACallToTheLeaderLeavesTheConnectionAsItWas(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	mux := http.NewServeMux()
	mux.Handle(rpcnames.SubscriptionsGetProcedure, connect.NewUnaryHandler(rpcnames.SubscriptionsGetProcedure,
		func(_ context.Context, r *connect.Request[edriv1.GetSubscriptionRequest]) (*connect.Response[edriv1.Subscription], error) {
			if r.Header().Get(backend.ProxiedHeader) == "" {
				t.Error("the leader does not learn that the call was passed on")
			}
			return connect.NewResponse(&edriv1.Subscription{Name: r.Msg.Name}), nil
		}))
	base := followerOf(t, listen(t, mux))
	client := &http.Client{Transport: &http.Transport{}}
	t.Cleanup(client.CloseIdleConnections)
	for i, request := range []struct{ path, body, want string }{
		{rpcnames.SubscriptionsGetProcedure, `{"name":"s"}`, `"name":"s"`},
		{rpcnames.EventsCommitProcedure, `{"ops":[{"append":{"event":{"id":"1","source":"/s","specVersion":"1.0","type":"t"}}}]}`, `"position":"1"`},
	} {
		reused := false
		ctx := httptrace.WithClientTrace(t.Context(), &httptrace.ClientTrace{GotConn: func(c httptrace.GotConnInfo) { reused = c.Reused }})
		r, err := http.NewRequestWithContext(ctx, http.MethodPost, base+request.path, strings.NewReader(request.body))
		if err != nil {
			t.Fatal(err)
		}
		r.Header.Set("Content-Type", "application/json")
		response, err := client.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(response.Body)
		if err != nil || !strings.Contains(string(body), request.want) || reused != (i > 0) {
			t.Errorf("%s: got %s, %v, on a used connection: %v", request.path, body, err, reused)
		}
		_ = response.Body.Close() // it is read
	}
}

func TestAStreamGoesBothWaysThroughAFollower(t *testing.T) {
	t.Parallel()
	stream := memberAt(t, leaderThat(t, func(stream *connect.BidiStream[edriv1.DeliverRequest, edriv1.DeliverResponse]) error {
		for {
			r, err := stream.Receive()
			if err != nil {
				return nil // the member has ended its side
			}
			if err := stream.Send(&edriv1.DeliverResponse{Lost: []*edriv1.Held{{Position: uint64(r.Credits)}}}); err != nil {
				return err
			}
		}
	}))
	for n := range uint32(3) {
		if err := stream.Send(&edriv1.DeliverRequest{Credits: n}); err != nil {
			t.Fatal(err)
		}
		got, err := stream.Receive()
		if err != nil || got.Lost[0].Position != uint64(n) {
			t.Fatalf("got %v, %v", got, err)
		}
	}
	if err := stream.CloseRequest(); err != nil {
		t.Fatal(err)
	}
	if _, err := stream.Receive(); err == nil {
		t.Error("the stream goes on")
	}
	_ = stream.CloseResponse() // it is over
}

func TestALeaderThatCannotBeReachedIsUnavailable(t *testing.T) {
	t.Parallel()
	for _, leader := range []string{"", "http://127.0.0.1:1"} {
		stream := memberAt(t, leader)
		_ = stream.Send(&edriv1.DeliverRequest{Subscription: "s"}) // the answer tells
		if _, err := stream.Receive(); connect.CodeOf(err) != connect.CodeUnavailable {
			t.Errorf("leader %q: got %v", leader, err)
		}
		_ = stream.CloseResponse() // it is over
	}
}
