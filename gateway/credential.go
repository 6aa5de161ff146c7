package gateway

import (
	"context"
	"crypto/tls"
	"strings"
	"sync"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
)

// credentialInterval is how often a gateway with open sockets asks whether the cluster still knows it.
const credentialInterval = 500 * time.Millisecond

// credentialTimeout ends such a call. The client retries a refused TLS handshake until then.
const credentialTimeout = time.Second

// badCertificate is the alert with which a node refuses a revoked key.
const badCertificate = tls.AlertError(42)

var errCredential = event.Errorf(event.CodeUnavailable, "the cluster refuses the gateway's token or certificate")

// credentialWatch ends sockets when the gateway's token or key is revoked. A socket that only takes
// messages has no open call that a node could end.
type credentialWatch struct {
	mu       sync.Mutex
	sessions map[*guardedConn]struct{} // nil: run is not running
}

// add watches for a session until remove is called.
func (w *credentialWatch) add(s *guardedConn, c *client.Client) (remove func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.sessions == nil {
		if s.tasks.begin() != nil {
			return func() {} // the gateway stops
		}
		w.sessions = map[*guardedConn]struct{}{}
		go w.run(s.tasks, c)
	}
	w.sessions[s] = struct{}{}
	return func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		delete(w.sessions, s)
	}
}

// run asks the cluster until no session is left, or the gateway stops.
func (w *credentialWatch) run(t *tasks, c *client.Client) {
	defer t.done()
	for refused := false; w.judge(refused); {
		if timing.Sleep(t.ctx, credentialInterval) != nil {
			return
		}
		ctx, cancel := context.WithTimeout(t.ctx, credentialTimeout)
		_, err := c.Identity(ctx)
		cancel()
		refused = refusesCredential(err)
	}
}

// refusesCredential reports whether a node has refused the token or the key. An outage does not count.
func refusesCredential(err error) bool {
	last := client.LastTry(err)
	return event.CodeOf(err) == event.CodeUnauthenticated || last != nil && strings.Contains(last.Message, badCertificate.Error())
}

// judge ends the sessions if the gateway was refused. It reports whether there are sessions.
func (w *credentialWatch) judge(refused bool) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if refused {
		for s := range w.sessions {
			s.end(errCredential)
		}
	}
	if len(w.sessions) == 0 {
		w.sessions = nil
	}
	return w.sessions != nil
}
