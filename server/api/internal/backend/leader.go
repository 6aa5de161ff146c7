package backend

import (
	"context"
	"net"
	"net/http"
	"strings"
	"time"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/format/duplex"
	"github.com/edri-io/edri/internal/format/errorwire"
	"github.com/edri-io/edri/server/api/internal/auth"
)

// ProxiedHeader marks a call that another node passed on: it goes no further.
const ProxiedHeader = "Edri-Proxied"

// epochHeader is the epoch of the node that passed the call on: another cluster's node may
// stand at the leader's old URL.
const epochHeader = "Edri-Epoch"

// leaderPing is how often a leader that says nothing is asked whether it is there, and
// how long it may take to answer, or to take a connection.
const leaderPing = 3 * time.Second

// MemberDomain ends the hostnames that stand for members by their server ids. No real hostname has
// such a name (RFC 6761).
const MemberDomain = ".member.invalid"

// NewLeaderClient returns the client that passes calls on to the leader, over the raft port
// where the hostname names a member.
func NewLeaderClient(node Node) *http.Client {
	protocols := new(http.Protocols)
	protocols.SetUnencryptedHTTP2(true)
	protocols.SetHTTP2(true)
	dialer := &net.Dialer{Timeout: leaderPing}
	return &http.Client{Transport: leaderTransport{&http.Transport{
		Protocols: protocols,
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			hostname, _, err := net.SplitHostPort(address)
			if id, ok := strings.CutSuffix(hostname, MemberDomain); ok && err == nil {
				return node.DialAPI(ctx, id)
			}
			return dialer.DialContext(ctx, network, address)
		},
		// Large frames save system calls for the data of tunnels. The default is 16 KiB.
		HTTP2: &http.HTTP2Config{SendPingTimeout: leaderPing, PingTimeout: leaderPing, MaxReadFrameSize: 512 << 10},
	}}}
}

type leaderTransport struct{ *http.Transport }

// RoundTrip implements http.RoundTripper.
func (t leaderTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	return t.Transport.RoundTrip(duplex.WholeMessages(r))
}

// LeaderOptions are of the calls to the leader. Nodes of one cluster do not compress.
var LeaderOptions = connect.WithClientOptions(
	connect.WithCodec(wire.Binary{}),
	connect.WithAcceptCompression("gzip", nil, nil),
)

// LeaderElsewhere returns the URL of the leader's API; "": this node serves the call,
// since it leads, or to say that it cannot.
func (s *Service) LeaderElsewhere(header http.Header) (url string, err error) {
	if epoch := header.Get(epochHeader); epoch != "" && epoch != s.Epoch().String() {
		return "", event.Errorf(event.CodeUnavailable, "this node belongs to another cluster than %s, which passed the call on", header.Get(ProxiedHeader))
	}
	id, _ := s.Config.Node.Leader()
	if id == "" || id == s.Config.Node.ServerID() || header.Get(ProxiedHeader) != "" {
		return "", nil
	}
	return "http://" + id + MemberDomain, nil
}

// A new leader takes commits, and says that it is ready, a moment before its router and its engine
// have loaded their state. The router also loads each change of a subscription a moment after its commit.
const (
	loopsWithin = 2 * time.Second
	loopsLook   = 2 * time.Millisecond
)

// AwaitLoops lets a call wait for that moment, so that the leader does not answer not_leader.
func (s *Service) AwaitLoops(ctx context.Context) {
	for range loopsWithin / loopsLook {
		if (s.Config.Router == nil || s.Config.Router.Leads()) && (s.Config.Workflows == nil || s.Config.Workflows.Leads()) {
			return
		}
		if id, _ := s.Config.Node.Leader(); id != s.Config.Node.ServerID() || s.Config.Node.Paused() != nil {
			return
		}
		if timing.Sleep(ctx, loopsLook) != nil {
			return
		}
	}
}

// OnceLoaded calls ask, and repeats the call while it fails with unavailable. The router answers so until it has loaded
// a change of a subscription, although the client may already know that the change is committed.
//
// It does not wait on a node that is stopping, or for a new leader, because AwaitLoops has done that.
func OnceLoaded[T any](ctx context.Context, s *Service, ask func() (T, error)) (T, error) {
	giveUp := time.Now().Add(loopsWithin)
	for {
		answer, err := ask()
		if event.CodeOf(err) != event.CodeUnavailable || s.Config.Lifetime.Err() != nil || !s.Config.Router.Leads() {
			return answer, err
		}
		if time.Now().After(giveUp) || timing.Sleep(ctx, loopsLook) != nil {
			return answer, err
		}
	}
}

// Leaderless rewords not_leader if no node leads, so that a user does not try the other nodes in vain.
func (s *Service) Leaderless(err error) error {
	if event.CodeOf(err) != event.CodeNotLeader {
		return err
	}
	if id, _ := s.Config.Node.Leader(); id != "" {
		return err
	}
	return event.Errorf(event.CodeNotLeader, "no leader is known")
}

// PassedOn says in the header of a call to the leader that this node passed it on, and for whom.
func (s *Service) PassedOn(ctx context.Context, header http.Header) {
	if c := auth.CallerOf(ctx); c.Rights != nil {
		header.Set(auth.PrincipalHeader, c.Principal)
	}
	header.Set(ProxiedHeader, s.Config.Node.ServerID())
	if epoch := s.Epoch(); !epoch.IsZero() {
		header.Set(epochHeader, epoch.String())
	}
}

// LeaderError is the error of a call that was passed on: the leader's own, or why it has
// not answered, which is no fault of the caller.
func (s *Service) LeaderError(ctx context.Context, err error) error {
	switch detail := wire.ErrorDetail(err); {
	case err == nil:
		return nil
	case detail != nil:
		own, err := errorwire.Decode(detail)
		if err != nil {
			return err
		}
		return own
	case ctx.Err() != nil:
		return s.WhyEnded(context.Cause(ctx))
	case connect.IsWireError(err):
		return err
	}
	s.Config.Logger.Debug("a call could not be passed on to the leader", "error", err)
	return event.Errorf(event.CodeUnavailable, "the leader cannot be reached")
}
