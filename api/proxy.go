package api

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"strings"
	"sync/atomic"
	"time"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/abort"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/worker/foreign"
)

// proxiedHeader marks a call that another node passed on: it goes no further.
const proxiedHeader = "Edri-Proxied"

// epochHeader is the epoch of the node that passed the call on: another cluster's node may
// stand at the leader's old URL.
const epochHeader = "Edri-Epoch"

// leaderPing is how often a leader that says nothing is asked whether it is there, and
// how long it may take to answer, or to take a connection.
const leaderPing = 3 * time.Second

// Guide knows who leads, and the way there; see consensus.Node.
type Guide interface {
	Leader() (serverID, apiURL string)
	ServerID() string
	// ReachesAPIs reports whether DialAPI reaches the API of every member; else only their URLs do.
	ReachesAPIs() bool
	DialAPI(ctx context.Context, serverID string) (net.Conn, error)
}

// memberHost ends the host names that stand for members by their server ids. No real host has
// such a name (RFC 6761).
const memberHost = ".member.invalid"

// newLeaderClient returns the client that passes calls on to the leader, over the raft port
// where the host names a member.
func newLeaderClient(node backendNode) *http.Client {
	protocols := new(http.Protocols)
	protocols.SetUnencryptedHTTP2(true)
	protocols.SetHTTP2(true)
	dialer := &net.Dialer{Timeout: leaderPing}
	return &http.Client{Transport: &http.Transport{
		Protocols: protocols,
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			host, _, err := net.SplitHostPort(address)
			if id, ok := strings.CutSuffix(host, memberHost); ok && err == nil {
				return node.DialAPI(ctx, id)
			}
			return dialer.DialContext(ctx, network, address)
		},
		// Large frames save system calls for the data of tunnels. The default is 16 KiB.
		HTTP2: &http.HTTP2Config{SendPingTimeout: leaderPing, PingTimeout: leaderPing, MaxReadFrameSize: 512 << 10},
	}}
}

// leaderOptions are of the calls to the leader. Nodes of one cluster do not compress.
var leaderOptions = connect.WithClientOptions(
	connect.WithCodec(wire.Binary{}),
	connect.WithAcceptCompression("gzip", nil, nil),
)

// leaderElsewhere returns the URL of the leader's API; "": this node serves the call,
// since it leads, or to say that it cannot.
func (s *service) leaderElsewhere(header http.Header) (url string, err error) {
	if epoch := header.Get(epochHeader); epoch != "" && epoch != s.epoch().String() {
		return "", event.Errorf(event.CodeUnavailable, "this node belongs to another cluster than %s, which passed the call on", header.Get(proxiedHeader))
	}
	id, url := s.cfg.Node.Leader()
	switch {
	case id == "" || id == s.cfg.Node.ServerID() || header.Get(proxiedHeader) != "":
		return "", nil
	case s.cfg.Node.ReachesAPIs():
		return "http://" + id + memberHost, nil
	case url == "":
		return "", event.Errorf(event.CodeUnavailable, "the leader's API address is not known yet; try again")
	}
	return strings.TrimRight(url, "/"), nil
}

// A new leader takes commits, and says that it is ready, a moment before its router and its engine
// have loaded their state.
const (
	loopsWithin = 2 * time.Second
	loopsLook   = 2 * time.Millisecond
)

// awaitLoops lets a call wait for that moment, so that the leader does not answer not_leader.
func (s *service) awaitLoops(ctx context.Context) {
	for range loopsWithin / loopsLook {
		if (s.cfg.Router == nil || s.cfg.Router.Leads()) && (s.cfg.Workflows == nil || s.cfg.Workflows.Leads()) {
			return
		}
		if id, _ := s.cfg.Node.Leader(); id != s.cfg.Node.ServerID() || s.cfg.Node.Paused() != nil {
			return
		}
		if timing.Sleep(ctx, loopsLook) != nil {
			return
		}
	}
}

// leaderless rewords not_leader if no node leads, so that a user does not try the other nodes in vain.
func (s *service) leaderless(err error) error {
	if event.CodeOf(err) != event.CodeNotLeader {
		return err
	}
	if id, _ := s.cfg.Node.Leader(); id != "" {
		return err
	}
	return event.Errorf(event.CodeNotLeader, "no leader is known")
}

func (s *service) epoch() event.Epoch {
	v := s.cfg.Node.View()
	defer v.Close()
	return v.Epoch
}

// passedOn says in the header of a call to the leader that this node passed it on, and for whom.
func (s *service) passedOn(ctx context.Context, header http.Header) {
	if c := callerOf(ctx); c.rights != nil {
		header.Set(principalHeader, c.principal)
	}
	header.Set(proxiedHeader, s.cfg.Node.ServerID())
	if epoch := s.epoch(); !epoch.IsZero() {
		header.Set(epochHeader, epoch.String())
	}
}

// atLeader has a call answered here if this node leads, else by the leader, so that a
// caller may come to any node. This node calls the leader as any client does: so the
// caller gets a whole answer or an error, in its own protocol, also if the leader dies.
// If the procedure changes state, a call that was sent and not answered has an unknown outcome.
func atLeader[M, Res any](procedure string, changes bool, here unaryHandler[wire.Frame[M], Res]) unaryHandler[wire.Frame[M], Res] {
	return func(s *service, ctx context.Context, f *wire.Frame[M]) (*Res, error) {
		header := requestHeader(ctx)
		url, err := s.leaderElsewhere(header)
		if err != nil {
			return nil, err
		}
		if url == "" || f.Err != nil {
			s.awaitLoops(ctx)
			response, err := here(s, ctx, f)
			return response, s.leaderless(err)
		}
		ctx, cancel := s.untilStop(ctx)
		defer cancel()
		request := connect.NewRequest(f)
		s.passedOn(ctx, request.Header())
		if value := header.Get(foreign.EffectKeysHeader); value != "" {
			request.Header().Set(foreign.EffectKeysHeader, value)
		}
		sent := func() bool { return false }
		if changes {
			ctx, sent = watchConnection(ctx)
		}
		response, err := connect.NewClient[wire.Frame[M], Res](s.leader, url+procedure, leaderOptions).CallUnary(ctx, request)
		// An older leader refuses a procedure that it does not know with a bare HTTP status.
		if err != nil && sent() && !connect.IsWireError(err) && connect.CodeOf(err) != connect.CodeUnimplemented {
			return nil, event.Errorf(event.CodeOutcomeUnknown, "the leader did not answer; the change may have taken effect")
		}
		if err != nil {
			return nil, s.leaderError(ctx, err)
		}
		return response.Msg, nil
	}
}

// requestHeader returns the header of the unary call that is being served, or nil.
func requestHeader(ctx context.Context) http.Header {
	if info, ok := connect.CallInfoForHandlerContext(ctx); ok {
		return info.RequestHeader()
	}
	return nil
}

// watchConnection returns the context for a call, and a function that reports whether the call got a connection.
func watchConnection(ctx context.Context) (_ context.Context, connected func() bool) {
	var got atomic.Bool
	return httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { got.Store(true) }}), got.Load
}

// streamAtLeader is atLeader for a stream: frames go both ways until a side ends it.
func streamAtLeader[M, R any](procedure string, here twoWayHandler[wire.Frame[M], wire.Frame[R]]) twoWayHandler[wire.Frame[M], wire.Frame[R]] {
	return func(s *service, ctx context.Context, in *connect.BidiStream[wire.Frame[M], wire.Frame[R]]) error {
		url, err := s.leaderElsewhere(in.RequestHeader())
		if err != nil {
			return err
		}
		if url == "" {
			s.awaitLoops(ctx)
			ctx, release := s.untilSenderIsLost(ctx, in.RequestHeader())
			defer release()
			return s.leaderless(here(s, ctx, in))
		}
		ctx, release := s.untilStop(ctx)
		defer release()
		ctx, end := context.WithCancelCause(ctx)
		out := connect.NewClient[wire.Frame[M], wire.Frame[R]](abort.Client{Next: s.leader}, url+procedure, leaderOptions).CallBidiStream(ctx)
		s.passedOn(ctx, out.RequestHeader())
		for _, name := range []string{wire.WorkerHeader, abort.Header, foreign.JoinHeader, foreign.InstanceHeader, foreign.EffectKeysHeader} {
			if value := in.RequestHeader().Get(name); value != "" {
				out.RequestHeader().Set(name, value)
			}
		}
		requests := make(chan struct{})
		go func() {
			defer close(requests)
			if err := passRequests(in, out); err != nil {
				end(err) // aborts the stream to the leader
			}
		}()
		err = s.leaderError(ctx, passResponses(in, out))
		end(nil)
		stopReading(ctx)
		<-requests
		_ = out.CloseResponse() // it is over; the error is known
		return err
	}
}

// passRequests passes on the caller's frames until the caller ends its side. If the
// leader takes no more, passResponses learns why.
func passRequests[M, R any](in *connect.BidiStream[wire.Frame[M], wire.Frame[R]], out *connect.BidiStreamForClient[wire.Frame[M], wire.Frame[R]]) error {
	refused := out.Send(nil) // the header: the leader may have something to say first
	for refused == nil {
		f, err := in.Receive()
		switch {
		case errors.Is(err, io.EOF):
			_ = out.CloseRequest()
			return nil
		case err != nil:
			return err
		case f.Err != nil:
			return invalid(f.Err)
		}
		refused = out.Send(f)
	}
	return nil
}

// passResponses passes on the leader's frames until the leader ends the stream.
func passResponses[M, R any](in *connect.BidiStream[wire.Frame[M], wire.Frame[R]], out *connect.BidiStreamForClient[wire.Frame[M], wire.Frame[R]]) error {
	for {
		f, err := out.Receive()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err == nil {
			err = in.Send(f)
		}
		if err != nil {
			return err
		}
	}
}

// leaderError is the error of a call that was passed on: the leader's own, or why it has
// not answered, which is no fault of the caller.
func (s *service) leaderError(ctx context.Context, err error) error {
	switch detail := wire.ErrorDetail(err); {
	case err == nil:
		return nil
	case detail != nil:
		own, err := event.DecodeError(detail)
		if err != nil {
			return err
		}
		return own
	case ctx.Err() != nil:
		return s.whyEnded(context.Cause(ctx))
	case connect.IsWireError(err):
		return err
	}
	s.cfg.Logger.Debug("a call could not be passed on to the leader", "error", err)
	return event.Errorf(event.CodeUnavailable, "the leader cannot be reached")
}
