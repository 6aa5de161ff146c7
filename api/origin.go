package api

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"

	"github.com/edri-io/edri/internal/base/silence"
)

// origin is how a request has reached the node.
type origin int

const (
	overNetwork origin = iota
	overSocket         // the socket in the data directory, which only the node's own user can open
	fromMember         // another member of the cluster passes it on
)

// MemberConn is a connection over which another member passes calls on.
type MemberConn struct{ net.Conn }

type (
	originKey struct{}
	connKey   struct{}
)

func withOrigin(ctx context.Context, conn net.Conn) context.Context {
	from := overNetwork
	accepted := conn
	if watched, ok := conn.(*silence.Conn); ok {
		accepted = watched.NetConn()
	}
	switch accepted.(type) {
	case MemberConn:
		from = fromMember
	case *net.UnixConn:
		from = overSocket
	}
	return withConn(ctx, conn, from)
}

// withConn returns the context for the requests of a connection.
func withConn(ctx context.Context, conn net.Conn, from origin) context.Context {
	return context.WithValue(context.WithValue(ctx, connKey{}, conn), originKey{}, from)
}

// connOf returns the connection of a request, nil if the server is not from NewServer.
func connOf(ctx context.Context) net.Conn {
	conn, _ := ctx.Value(connKey{}).(net.Conn)
	return conn
}

func originOf(r *http.Request) origin {
	from, _ := r.Context().Value(originKey{}).(origin)
	return from
}

// isFromMember reports whether another member has made the call, or passed it on.
func isFromMember(ctx context.Context) bool { return ctx.Value(originKey{}) == fromMember }

func hasCertificate(state *tls.ConnectionState) bool {
	return state != nil && len(state.PeerCertificates) > 0
}
