package gateway_test

import (
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/gateway"
)

// Who asks for a late answer while the cluster has no leader must come again.
func TestALateAnswerOutlivesAnElection(t *testing.T) {
	t.Parallel()
	cluster := httptest.NewServer(http.NotFoundHandler())
	cluster.Close()
	c, err := client.New(client.Config{Servers: []string{cluster.URL}, GiveUpAfter: 100 * time.Millisecond})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	dir := t.TempDir()
	write(t, filepath.Join(dir, "site.yaml"), "routes: {POST /slow: {request: order.slow, wait: 1s}}")
	h, err := gateway.Open(c, dir, gateway.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer h.Close()
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/_edri/answers/5/x", nil))
	if w.Code != http.StatusServiceUnavailable {
		t.Errorf("got status %d, want 503: %s", w.Code, w.Body)
	}
}

// Another gateway attaches to a request that had no idempotency key, and answers as the first would have.
// The request's data lacks the {id} of the path.
func lateAnswerElsewhere(t *testing.T, s *shop) {
	other := s.twin(t)
	ann := append([]string{"Cookie", "session=ann"}, browser...)
	late := func(body string) answer {
		a := s.do(t, "POST", "/ships/sea%20cow/load/deck/2", body, ann...)
		if a.StatusCode != http.StatusAccepted {
			t.Fatalf("got status %d, want 202: %s", a.StatusCode, a.text)
		}
		at := a.Header.Get("Location")
		s.load <- struct{}{}
		for a.StatusCode == http.StatusAccepted {
			a = other.do(t, "GET", at, "", ann...)
		}
		other.do(t, "GET", at, "", "Cookie", "session=bob").want(t, 404)
		return a
	}
	a := late("items=tea")
	a.want(t, 303)
	a.wantHeader(t, "Location", "/ship/sea%20cow?in=deck%2F2")
	a.wantHeader(t, "Set-Cookie", "edri-wrote=1")
	late("items=unicorn").want(t, 409, `value="unicorn"`, "<strong>there are no unicorns</strong>")
}
