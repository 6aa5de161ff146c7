package client

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
)

// gateway answers in the place of a node, after the node has executed the call.
type gateway struct {
	status            int
	contentType, body string
	calls             atomic.Int32
	// later answers the second call and those after it; nil: as the first.
	later http.HandlerFunc
}

func (g *gateway) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if strings.HasPrefix(r.URL.Path, "/edri.v1.Cluster/Status") {
		w.WriteHeader(http.StatusBadGateway) // the client's own question
		return
	}
	_, _ = io.Copy(io.Discard, r.Body) // it passes it on
	if g.calls.Add(1) > 1 && g.later != nil {
		g.later(w, r)
		return
	}
	w.Header().Set("Content-Type", g.contentType)
	w.WriteHeader(g.status)
	_, _ = io.WriteString(w, g.body)
}

// clientOf returns a client that knows the gateway alone. It needs no status, because it does not check the version.
func (g *gateway) clientOf(t *testing.T) *Client {
	t.Helper()
	s := httptest.NewUnstartedServer(g)
	s.Config.Protocols = new(http.Protocols)
	s.Config.Protocols.SetUnencryptedHTTP2(true)
	s.Start()
	t.Cleanup(s.Close)
	c, err := New(Config{Servers: []string{s.URL}, GiveUpAfter: 5 * time.Second, AllowOlderNodes: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// A gateway's answer says nothing about the call that it has passed on, whatever it looks
// like: only an error with edri's own detail is a node's.
func TestACallIsNotRepeatedForAnAnswerOfAGateway(t *testing.T) {
	t.Parallel()
	calls := map[string]func(context.Context, *Client) error{
		"trigger":      func(ctx context.Context, c *Client) error { _, err := c.Trigger(ctx, "s"); return err },
		"cancel later": func(ctx context.Context, c *Client) error { return c.CancelLater(ctx, "/s", "1") },
		"redrive":      func(ctx context.Context, c *Client) error { _, err := c.RedriveAll(ctx, "s"); return err },
		"backfill": func(ctx context.Context, c *Client) error {
			_, err := c.Backfill(ctx, "s", time.Unix(1, 0), time.Unix(2, 0))
			return err
		},
		"seek": func(ctx context.Context, c *Client) error {
			_, err := c.SeekSubscription(ctx, "s", managers.Start{First: true})
			return err
		},
	}
	for _, answer := range []struct {
		status            int
		contentType, body string
	}{
		{504, "application/json", `{"message":"Endpoint request timed out"}`},
		{503, "application/json", `{"code":"unavailable","message":"upstream reset"}`},
		{502, "application/json", `{"code":"resource_exhausted"}`},
		{500, "application/json", `{"code":"invalid_argument"}`},
		{504, "application/json; charset=utf-8", `{"status":504}`},
		{504, "application/problem+json", `{"title":"timeout"}`},
		{502, "text/html", `<h1>Bad Gateway</h1>`},
	} {
		for name, call := range calls {
			t.Run(fmt.Sprintf("%s/%d %s", name, answer.status, answer.body), func(t *testing.T) {
				t.Parallel()
				g := &gateway{status: answer.status, contentType: answer.contentType, body: answer.body}
				wantCode(t, call(testContext(t), g.clientOf(t)), event.CodeOutcomeUnknown)
				if n := g.calls.Load(); n != 1 {
					t.Errorf("the node was asked %d times", n)
				}
			})
		}
	}
}

// A gateway that lets nobody in has passed nothing on.
func TestACallThatAGatewayRefusedHadNoEffect(t *testing.T) {
	t.Parallel()
	g := &gateway{status: 401, contentType: "application/json", body: `{"message":"who are you?"}`}
	_, err := g.clientOf(t).Trigger(testContext(t), "s")
	wantCode(t, err, event.CodeUnauthenticated)
}

// A call that may be repeated is, and the second answer is understood as that of a repeat.
func TestACallThatMayBeRepeatedIsAfterAnAnswerOfAGateway(t *testing.T) {
	t.Parallel()
	for _, body := range []string{`{"message":"timed out"}`, `{"code":"invalid_argument"}`} {
		g := &gateway{status: 504, contentType: "application/json", body: body, later: says(event.CodeCheckFailed)}
		_, err := g.clientOf(t).PauseSchedule(testContext(t), "s", "")
		if wantCode(t, err, event.CodeCheckFailed); g.calls.Load() != 2 {
			t.Errorf("%s: %d calls, want 2", body, g.calls.Load())
		}
	}
}

// A delete whose answer is lost is not repeated: by then the name may be another's.
func TestADeleteIsNotRepeatedButLookedAfter(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		later event.Code // of the look
		want  event.Code
	}{
		"not there": {event.CodeNotFound, ""},
		"unclear":   {event.CodeDenied, event.CodeOutcomeUnknown},
	} {
		for what, call := range map[string]func(context.Context, *Client) error{
			"schedule":     func(ctx context.Context, c *Client) error { return c.DeleteSchedule(ctx, "s") },
			"subscription": func(ctx context.Context, c *Client) error { return c.DeleteSubscription(ctx, "s") },
		} {
			g := &gateway{status: 504, contentType: "application/json", body: `{}`}
			g.later = func(w http.ResponseWriter, r *http.Request) {
				if !strings.HasSuffix(r.URL.Path, "/Get") {
					t.Errorf("%s, %s: %s was called", what, name, r.URL.Path)
				}
				says(tc.later)(w, r)
			}
			wantCode(t, call(testContext(t), g.clientOf(t)), tc.want)
		}
	}
}

// says answers as a node does that refuses.
func says(code event.Code) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		_ = connect.NewErrorWriter().Write(w, r, fakeError(code))
	}
}
