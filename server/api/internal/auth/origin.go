package auth

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
)

// Origin is how a request has reached the node.
type Origin int

const (
	OverNetwork Origin = iota
	OverSocket         // the socket in the data directory, which only the node's own user can open
	FromMember         // another member of the cluster passes it on
)

type (
	originKey struct{}
	connKey   struct{}
)

// WithConn returns the context for the requests of a connection.
func WithConn(ctx context.Context, conn net.Conn, from Origin) context.Context {
	return context.WithValue(context.WithValue(ctx, connKey{}, conn), originKey{}, from)
}

// ConnOf returns the connection of a request, nil if the server is not from NewServer.
func ConnOf(ctx context.Context) net.Conn {
	conn, _ := ctx.Value(connKey{}).(net.Conn)
	return conn
}

func originOf(r *http.Request) Origin {
	from, _ := r.Context().Value(originKey{}).(Origin)
	return from
}

// IsFromMember reports whether another member has made the call, or passed it on.
func IsFromMember(ctx context.Context) bool { return ctx.Value(originKey{}) == FromMember }

// HasCertificate reports whether the client has shown a certificate. state may be nil.
func HasCertificate(state *tls.ConnectionState) bool {
	return state != nil && len(state.PeerCertificates) > 0
}
