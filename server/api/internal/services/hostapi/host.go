package hostapi

import (
	"cmp"
	"context"
	"io"
	"net/http"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/api/internal/apierror"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/host"
)

const (
	// leadsHeader tells an SDK that it would spare the leader by connecting to another node.
	leadsHeader = "Edri-Leads"
	// leaderlessTime is how long a node without a leader keeps its workers. Then they try the other nodes.
	// The host sends those with running steps on sooner.
	leaderlessTime = 5 * time.Second
)

// Mount serves workers in other languages. The upgrade needs no right: the host makes its calls as the
// caller, and each of them is checked.
func Mount(s *backend.Service, mux *http.ServeMux) {
	if s.Config.Host == nil {
		return
	}
	refuse := apierror.Refusal()
	mux.HandleFunc("GET "+host.Path, func(w http.ResponseWriter, r *http.Request) {
		c := auth.CallerOf(r.Context())
		err := host.Check(r)
		if err == nil && s.Config.Lifetime.Err() != nil {
			err = event.Errorf(event.CodeUnavailable, "the node is stopping")
		}
		if err != nil {
			c.Refused(err)
			refuse(w, r, err)
			return
		}
		if leadsOthers(s) {
			w.Header().Set(leadsHeader, "true")
		}
		socket := host.Accept(w, r)
		if socket == nil {
			return
		}
		ctx, release := s.UntilStop(r.Context())
		defer release()
		ctx, stop := auth.WhileAllowed(ctx) // the leader knows only the principal, and not its credential
		defer stop()
		ctx, end := whileLed(ctx, s)
		defer end()
		if f := auth.FlowOf(ctx); f != nil {
			socket = heldSocket{socket, ctx, f}
		}
		s.Config.Host(ctx, socket, cmp.Or(c.Principal, auth.Anonymous))
	})
}

func leadsOthers(s *backend.Service) bool {
	if id, _ := s.Config.Node.Leader(); id != s.Config.Node.ServerID() {
		return false
	}
	status, err := s.Config.Node.Status()
	return err == nil && len(status.Members) > 1
}

// whileLed returns a context that ends if the node has had no leader for leaderlessTime.
func whileLed(ctx context.Context, s *backend.Service) (_ context.Context, stop func()) {
	ctx, end := context.WithCancelCause(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		ticker := time.NewTicker(time.Second)
		defer ticker.Stop()
		for alone := time.Duration(0); alone < leaderlessTime; alone += time.Second {
			select {
			case <-ctx.Done():
				return
			case <-ticker.C:
			}
			if id, _ := s.Config.Node.Leader(); id != "" {
				alone = -time.Second
			}
		}
		end(event.Errorf(event.CodeUnavailable, "this node has had no leader for %v", leaderlessTime))
	}()
	return ctx, func() { end(nil); <-done }
}

// heldSocket holds a worker's connection to the limits of its roles. Each read counts as a request.
type heldSocket struct {
	io.ReadWriteCloser
	ctx  context.Context
	flow *auth.Flow
}

// Read implements io.Reader.
func (s heldSocket) Read(p []byte) (int, error) {
	s.flow.Await(s.ctx)
	n, err := s.ReadWriteCloser.Read(p)
	s.flow.Count(1, n)
	return n, err
}

// Write implements io.Writer.
func (s heldSocket) Write(p []byte) (int, error) {
	s.flow.Count(0, len(p))
	return s.ReadWriteCloser.Write(p)
}

// Close implements io.Closer.
func (s heldSocket) Close() error {
	s.flow.End()
	return s.ReadWriteCloser.Close()
}
