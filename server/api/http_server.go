package api

import (
	"cmp"
	"context"
	"net"
	"net/http"
	"time"

	"github.com/edri-io/edri/internal/base/linger"
	"github.com/edri-io/edri/internal/base/silence"
	"github.com/edri-io/edri/server/api/internal/auth"
)

const (
	maxHeaderBytes = 64 << 10
	// Streams that one connection may have open: the client's lanes and tails.
	maxStreams = 1024
	// Bytes that a connection, and one stream of it, may send ahead of the handlers: a
	// stream that is held back must leave room for the others.
	connectionBuffer = 4<<20 - 1 // net/http allows no more
	streamBuffer     = 1 << 20
)

// The server frees the streams of a peer that is gone without a word (its machine lost, its
// process stopped) after pingAfter+pingTimeout. Until then a lost member of a subscription
// may be given events, which are delivered again later. A client waits less long for the
// server.
const (
	pingAfter   = 5 * time.Second
	pingTimeout = 5 * time.Second
)

// Times bound how long a connection may hold up the server with nothing. Requests and answers
// themselves may stream without end.
type Times struct {
	Headers time.Duration // for the TLS handshake, for headers, and for the rest of a request that is answered; default 10 s
	Idle    time.Duration // without a request; default 2 min
}

// NewServer returns a server for the handler that speaks HTTP/1.1 and HTTP/2, with TLS
// where the listener gives such connections, with bounds for each connection.
func NewServer(handler http.Handler, times Times) *http.Server {
	times.Headers = cmp.Or(times.Headers, 10*time.Second)
	times.Idle = cmp.Or(times.Idle, 2*time.Minute)
	protocols := new(http.Protocols)
	protocols.SetHTTP1(true)
	protocols.SetHTTP2(true)
	protocols.SetUnencryptedHTTP2(true)
	return &http.Server{
		Handler:           whileHeard(restWithin(times.Headers, handler)),
		Protocols:         protocols,
		ConnContext:       withOrigin,
		MaxHeaderBytes:    maxHeaderBytes,
		ReadHeaderTimeout: times.Headers,
		IdleTimeout:       times.Idle,
		HTTP2: &http.HTTP2Config{
			MaxConcurrentStreams:          maxStreams,
			MaxReceiveBufferPerConnection: connectionBuffer,
			MaxReceiveBufferPerStream:     streamBuffer,
			SendPingTimeout:               pingAfter,
			PingTimeout:                   pingTimeout,
		},
	}
}

// whileHeard limits the silence of HTTP/2 connections that come from a silence.Listener.
func whileHeard(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.ProtoMajor == 2 {
			silence.Allow(auth.ConnOf(r.Context()), limitOfSilence(r))
		}
		next.ServeHTTP(w, r)
	})
}

// limitOfSilence returns how long the peer may be silent once it has made this request.
func limitOfSilence(r *http.Request) time.Duration {
	if len(r.Header[silence.LinkHeader]) > 0 {
		return silence.OfLink
	}
	return pingAfter + pingTimeout
}

// restWithin bounds the time for the part of a request that its handler did not read. A server of
// HTTP/1 reads it before the next request, and would wait for it without end.
func restWithin(limit time.Duration, next http.Handler) http.Handler {
	serve := func(w http.ResponseWriter, r *http.Request) {
		next.ServeHTTP(w, r)
		if r.ProtoMajor == 1 && r.ContentLength != 0 {
			_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(limit)) // a connection that is closed has none
		}
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { linger.Serve(w, r, serve) })
}

// MemberConn is a connection over which another member passes calls on.
type MemberConn struct{ net.Conn }

func withOrigin(ctx context.Context, conn net.Conn) context.Context {
	from := auth.OverNetwork
	accepted := conn
	if watched, ok := conn.(*silence.Conn); ok {
		accepted = watched.NetConn()
	}
	switch accepted.(type) {
	case MemberConn:
		from = auth.FromMember
	case *net.UnixConn:
		from = auth.OverSocket
	}
	return auth.WithConn(ctx, conn, from)
}
