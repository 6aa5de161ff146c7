package server

import (
	"cmp"
	"context"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core/access"
)

// Links and pushes act for their makers: the principals who defined them last. They have the
// maker's current rights, and no others. Otherwise an answer from outside could write anything.

const (
	// These three are as in package api, which believes the headers of members alone.
	memberHeader    = "Edri-Member"
	principalHeader = "Edri-Principal"
	memberDomain    = ".member.invalid"
	// memberPing is how often a silent leader is asked whether it is there, and how long it may take to answer.
	memberPing = 2 * time.Second
)

// clientAs returns a client of this cluster with the current rights of a maker; empty: anonymous.
// It needs no credential, and reaches the leader as members do. Close it before the server ends.
func (s *Server) clientAs(maker string) (*client.Client, error) {
	return s.clientOver(maker, s.dialMember)
}

// clientOver is clientAs with another function in the place of dialMember.
func (s *Server) clientOver(maker string, dial func(context.Context, string, string) (net.Conn, error)) (*client.Client, error) {
	transport := &makerTransport{server: s, maker: cmp.Or(maker, access.Anonymous), Transport: newMemberTransport(dial)}
	return client.New(client.Config{
		Servers: []string{"http://" + s.cfg.NodeID + memberDomain}, HTTPClient: &http.Client{Transport: transport}, Logger: s.logger, AllowOlderNodes: true,
	})
}

func newMemberTransport(dial func(ctx context.Context, network, address string) (net.Conn, error)) *http.Transport {
	protocols := new(http.Protocols)
	protocols.SetUnencryptedHTTP2(true)
	return &http.Transport{
		Protocols: protocols, DialContext: dial, IdleConnTimeout: time.Minute,
		HTTP2: &http.HTTP2Config{SendPingTimeout: memberPing, PingTimeout: memberPing, MaxReceiveBufferPerStream: 1 << 20},
	}
}

// makerTransport sends every call to the leader, whatever its URL says.
type makerTransport struct {
	*http.Transport
	server *Server
	maker  string
}

// RoundTrip implements http.RoundTripper.
func (t *makerTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	node := t.server.node
	id, _ := node.Leader()
	if id == "" {
		id = node.ServerID()
	}
	r = toMember(r, id)
	r.Header.Set(principalHeader, t.maker)
	r.Header.Set(memberHeader, node.ServerID())
	return t.Transport.RoundTrip(r)
}

// toMember returns a copy of a request, addressed for dialMember.
func toMember(r *http.Request, id string) *http.Request {
	r = r.Clone(r.Context())
	r.URL.Scheme, r.URL.Host, r.Host = "http", id+memberDomain, ""
	if at := strings.LastIndex(r.URL.Path, "/edri.v1."); at > 0 { // the path of a member's advertised URL
		r.URL.Path, r.URL.RawPath = r.URL.Path[at:], ""
	}
	return r
}

// dialMember connects to the API of a member, which may be this node.
func (s *Server) dialMember(ctx context.Context, _, address string) (net.Conn, error) {
	id, _, _ := strings.Cut(address, memberDomain)
	if id != s.node.ServerID() {
		return s.node.DialAPI(ctx, id)
	}
	near, far := net.Pipe()
	s.members.take(far)
	return near, nil
}

// watchLockouts raises the alarms about refused workers and consumers until ctx ends.
func (s *Server) watchLockouts(ctx context.Context) {
	leader, err := s.clientAs(access.Local)
	if err != nil {
		s.logger.Error("refused workers will raise no alarm", "error", err)
		return
	}
	defer leader.Close()
	s.lockouts.Run(ctx, s.node, leader)
}
