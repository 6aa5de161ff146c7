package server

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/server/api"
	"github.com/edri-io/edri/server/console"
)

// consoleGiveUp ends a download while the cluster is unavailable. Pages have shorter limits of their own.
const consoleGiveUp = 10 * time.Second

// visitorHeader gives the API the address of the console's visitor. So wrong tokens slow down only the
// logins from that address. The API believes the header only from a pipe within the process.
const (
	visitorHeader = "Edri-Console-Visitor"
	pipeAddress   = "pipe" // of net.Pipe
)

type visitorKey struct{}

// withConsole adds the console to the API. The console stands before the check of credentials, since it
// must show its login. Its own calls pass that check, and the API never looks at a cookie.
func (s *Server) withConsole(next http.Handler) http.Handler {
	web := &http.Client{Transport: &consoleTransport{s, newMemberTransport(s.dialForConsole)}}
	cfg := console.Config{Logger: s.logger, Connect: func(token string) (*client.Client, error) {
		cfg := client.Config{Servers: []string{"https://" + s.cfg.NodeID + memberDomain}, HTTPClient: web, GiveUpAfter: consoleGiveUp, Logger: slog.New(slog.DiscardHandler)}
		cfg.AllowOlderNodes = true
		if token != "" {
			cfg.Token = func(context.Context) (string, error) { return token, nil }
		}
		return client.New(cfg)
	}}
	cfg.Sessions = consoleSessions{s.node, s.rights}
	if s.rights.login != nil {
		cfg.Issuer = s.rights.login
	}
	pages := console.New(cfg)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch path := r.URL.Path; {
		case strings.HasPrefix(path, console.Base):
			pages.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), visitorKey{}, r.RemoteAddr)))
		case (path == "/" || path+"/" == console.Base) && (r.Method == http.MethodGet || r.Method == http.MethodHead):
			w.Header().Set("Location", "."+console.Base) // relative, since a proxy may have removed a prefix
			w.WriteHeader(http.StatusFound)
		case r.RemoteAddr == pipeAddress && r.Header.Get(visitorHeader) != "":
			r = r.WithContext(r.Context()) // a copy
			r.RemoteAddr = r.Header.Get(visitorHeader)
			next.ServeHTTP(w, r)
		default:
			next.ServeHTTP(w, r)
		}
	})
}

// consoleTransport sends the console's calls to this node, which checks their tokens as it checks any
// caller's. Only a question for another member's status goes to that member.
type consoleTransport struct {
	server *Server
	next   *http.Transport
}

// RoundTrip implements http.RoundTripper.
func (t *consoleTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	s := t.server
	id := s.askedMember(r)
	r = toMember(r, id)
	api.MarkAsConsole(r)
	if id == s.node.ServerID() {
		if visitor, known := r.Context().Value(visitorKey{}).(string); known {
			r.Header.Set(visitorHeader, visitor)
		}
		return t.next.RoundTrip(r)
	}
	principal, known := access.Anonymous, true
	if token, has := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer "); has {
		principal, known = s.rights.HolderOf(token)
	}
	if !known {
		_ = r.Body.Close() // as a RoundTripper must
		return nil, event.Errorf(event.CodeUnauthenticated, "the token is unknown or has expired")
	}
	r.Header.Del("Authorization")
	r.Header.Set(principalHeader, principal)
	return t.next.RoundTrip(r)
}

// askedMember returns the member whose status a request asks for by its URL, and else this node.
func (s *Server) askedMember(r *http.Request) string {
	if place, asks := strings.CutSuffix(r.URL.Host+r.URL.Path, rpcnames.ClusterStatusProcedure); asks && !strings.HasSuffix(place, memberDomain) {
		for _, m := range s.otherMembers() {
			if _, named, _ := strings.Cut(m.APIURL, "://"); strings.TrimRight(named, "/") == place {
				return m.ServerID
			}
		}
	}
	return s.node.ServerID()
}

// dialForConsole is dialMember, except that this node treats the connection as a stranger's.
func (s *Server) dialForConsole(ctx context.Context, network, address string) (net.Conn, error) {
	if id, _, _ := strings.Cut(address, memberDomain); id != s.node.ServerID() {
		return s.dialMember(ctx, network, address)
	}
	near, far := net.Pipe()
	s.members.give(far)
	return near, nil
}
