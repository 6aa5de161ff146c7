package console_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/server/console"
)

// lostLeader never answers a call for the failed runs, and counts these calls.
type lostLeader struct {
	*http.Transport
	calls atomic.Int32
}

func (l *lostLeader) RoundTrip(r *http.Request) (*http.Response, error) {
	if !strings.HasSuffix(r.URL.Path, "Failures") {
		return l.Transport.RoundTrip(r)
	}
	l.calls.Add(1)
	<-r.Context().Done()
	return nil, r.Context().Err()
}

func TestTheHealthIsReadAgainWhileTheQuorumIsInDoubt(t *testing.T) {
	t.Parallel()
	h := open(t)
	down := httptest.NewServer(http.NotFoundHandler())
	defer down.Close()
	leader := &lostLeader{Transport: &http.Transport{Protocols: new(http.Protocols)}}
	leader.Protocols.SetUnencryptedHTTP2(true)
	defer leader.CloseIdleConnections()
	c, err := client.New(client.Config{Servers: []string{h.node, down.URL}, HTTPClient: &http.Client{Transport: leader}})
	h.must(err)
	defer c.Close()
	h.handler = console.New(console.Config{Client: c})
	h.expect(h.get(""), http.StatusOK, "1 node does not answer")
	before := leader.calls.Load()
	h.get("")
	if leader.calls.Load() == before {
		t.Errorf("the second page shows the health of the first, after %d calls", before)
	}
}
