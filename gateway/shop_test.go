package gateway_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/gateway"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/server/servertest"
)

// shop is the site of testdata/shop.txtar on a cluster of its own, with its handlers.
type shop struct {
	url     string
	dir     string
	cluster *client.Client
	handler *gateway.Handler
	proceed chan struct{} // lets a slow request be answered
	load    chan struct{} // lets one ship be loaded
	log     string        // the file with the gateway's log
	asked   atomic.Int64  // for costs
}

func openShop(t testing.TB) *shop {
	t.Helper()
	c, err := client.New(client.Config{Servers: []string{servertest.Node(t, nil)}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	if _, err := c.EnsureBucket(t.Context(), "shop", client.BucketConfig{}); err != nil {
		t.Fatal(err)
	}
	s := &shop{dir: folderOf(t, "shop.txtar"), cluster: c, proceed: make(chan struct{}), load: make(chan struct{})}
	types, err := os.ReadFile(filepath.Join(s.dir, "types.yaml"))
	if err == nil {
		known := regexp.MustCompile(`.* # the cluster lacks it\n`).ReplaceAll(types, nil)
		_, err = c.ApplyTypes(t.Context(), known, client.ApplyTypesOptions{})
	}
	if err != nil {
		t.Fatal(err)
	}
	s.handle(t)
	s.log = filepath.Join(t.TempDir(), "log")
	file, err := os.Create(s.log)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = file.Close() })
	logger := slog.New(slog.NewTextHandler(io.MultiWriter(file, t.Output()), &slog.HandlerOptions{Level: slog.LevelDebug}))
	h, err := gateway.Open(c, s.dir, gateway.Options{Logger: logger})
	if err != nil {
		t.Fatal(err)
	}
	serving := httptest.NewUnstartedServer(nil)
	serving.Config = gateway.Server(h, slog.New(slog.DiscardHandler))
	serving.Start()
	t.Cleanup(serving.Close)
	t.Cleanup(h.Close)
	s.url, s.handler = serving.URL, h
	return s
}

// handle runs the handlers of the shop's requests until the test ends.
func (s *shop) handle(t testing.TB) {
	t.Helper()
	m, err := managers.New("shop", managers.Config{Concurrency: 10, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	managers.Handle(m, "order.place", s.place)
	managers.Handle(m, "order.quote", func(context.Context, managers.Delivery) (e managers.Effects, _ error) {
		e.RespondHTTP(map[string]any{"total": 1000000.5}, managers.Reply{Headers: map[string]string{"X-Shop": "yes", "Set-Cookie": "own=1", "Content-Length": "3"}, Cookies: []string{"seen=1"}})
		return e, nil
	})
	managers.Handle(m, "order.slow", func(context.Context, managers.Delivery) (e managers.Effects, _ error) {
		<-s.proceed
		e.Respond(map[string]string{"is": "done"})
		return e, nil
	})
	managers.Handle(m, "order.cost", func(_ context.Context, d managers.Delivery) (e managers.Effects, _ error) {
		e.Respond(map[string]any{"total": "for " + string(d.Data), "asked": s.asked.Add(1)})
		return e, nil
	})
	managers.Handle(m, "ship.load", func(_ context.Context, d managers.Delivery) (e managers.Effects, _ error) {
		select {
		case <-s.load:
		case <-t.Context().Done():
		}
		if e.Respond(nil); strings.Contains(string(d.Data), "unicorn") {
			e.RespondProblem(http.StatusConflict, "Sold out", "there are no unicorns")
		}
		return e, nil
	})
	managers.Handle(m, "path.check", func(_ context.Context, d managers.Delivery) (e managers.Effects, _ error) {
		if e.Respond(struct{}{}); !strings.Contains(string(d.Data), `"method":"POST","path":"/ships/`) {
			e.RespondProblem(http.StatusForbidden, "Ships only", "")
		}
		return e, nil
	})
	managers.Handle(m, "login.try", tryLogin)
	managers.Handle(m, "session.check", checkSession)
	managers.Handle(m, "staff.check", func(_ context.Context, d managers.Delivery) (e managers.Effects, _ error) {
		if e.Respond(struct{}{}); !strings.Contains(string(d.Data), `"team":"staff"`) {
			e.RespondProblem(http.StatusForbidden, "Staff only", "")
		}
		return e, nil
	})
	ctx, cancel := context.WithCancel(context.WithoutCancel(t.Context()))
	ended := make(chan error, 1)
	go func() { ended <- m.Run(ctx, s.cluster) }()
	t.Cleanup(func() {
		cancel()
		if err := <-ended; err != nil && !errors.Is(err, context.Canceled) {
			t.Errorf("the handlers ended: %v", err)
		}
	})
	for { // until the subscription is there, callers get no_responder
		if _, err := s.cluster.Subscription(t.Context(), "shop", client.Linearizable); err == nil {
			return
		}
		time.Sleep(10 * time.Millisecond)
	}
}

// place stores an order under the ID of its event.
func (s *shop) place(_ context.Context, d managers.Delivery) (e managers.Effects, _ error) {
	if strings.Contains(string(d.Data), "unicorn") {
		e.RespondProblem(http.StatusConflict, "Sold out", "there are no unicorns")
		return e, nil
	}
	e.Put("shop", "orders/"+d.ID, d.Data)
	e.Respond(map[string]string{"id": d.ID})
	return e, nil
}

// checkSession knows two users by their cookies, and sends others to another page.
func checkSession(_ context.Context, d managers.Delivery) (e managers.Effects, _ error) {
	for user, team := range map[string]string{"ann": "staff", "bob": "guests"} {
		if strings.Contains(string(d.Data), fmt.Sprintf(`"session":"%s"`, user)) {
			e.Respond(map[string]any{"user": user, "team": team, "rights": []string{team}})
			return e, nil
		}
	}
	e.RespondHTTP(nil, managers.Reply{Status: http.StatusSeeOther, Headers: map[string]string{"Location": "/login"}})
	return e, nil
}

// answer is an answer by HTTP.
type answer struct {
	*http.Response
	text string
}

// browser has a request sent as a browser does.
var browser = []string{"Accept", "text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8"}

// do sends a request and returns the answer, redirects as they are. headers are names with their values.
func (s *shop) do(t testing.TB, method, path, body string, headers ...string) answer {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, method, s.url+path, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	if body != "" {
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	if strings.HasPrefix(body, "{") {
		r.Header.Set("Content-Type", "application/json")
	}
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	response, err := http.DefaultTransport.RoundTrip(r)
	if err != nil {
		t.Fatalf("%s %s: %v", method, path, err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatalf("%s %s: %v", method, path, err)
	}
	return answer{response, string(text)}
}

// want checks the status and that the answer contains texts.
func (a answer) want(t testing.TB, status int, texts ...string) {
	t.Helper()
	if a.StatusCode != status {
		t.Errorf("%s %s: got status %d, want %d: %s", a.Request.Method, a.Request.URL, a.StatusCode, status, a.text)
	}
	for _, text := range texts {
		if !strings.Contains(a.text, text) {
			t.Errorf("%s %s: %q is not in %s", a.Request.Method, a.Request.URL, text, a.text)
		}
	}
}

// wantHeader checks that a header contains a text. An empty text means that the header must be missing.
func (a answer) wantHeader(t testing.TB, name, text string) {
	t.Helper()
	if got := strings.Join(a.Header.Values(name), ", "); !strings.Contains(got, text) || text == "" && got != "" {
		t.Errorf("%s %s: header %s is %q, want %q", a.Request.Method, a.Request.URL, name, got, text)
	}
}

// beside opens another site on the shop's cluster.
func (s *shop) beside(t *testing.T, siteYAML string) *shop {
	t.Helper()
	dir := t.TempDir()
	write(t, filepath.Join(dir, "site.yaml"), siteYAML)
	url, _ := openGateway(t, s.cluster, dir)
	return &shop{url: url}
}

// twin opens another gateway for the shop.
func (s *shop) twin(t *testing.T) *shop {
	t.Helper()
	url, _ := openGateway(t, s.cluster, s.dir)
	return &shop{url: url}
}
