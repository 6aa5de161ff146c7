package client

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/client/internal/transport"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
)

func TestAnOversizedAnswerIsNotAskedForAgain(t *testing.T) {
	slow.Test(t)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/proto")
		if r.URL.Path == string(typesList) {
			_, _ = w.Write(make([]byte, transport.MaxResponse+1))
		}
	}))
	defer server.Close()
	c, err := New(Config{Servers: []string{server.URL}, HTTPClient: server.Client(), AllowOlderNodes: true})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	for want, policy := range map[event.Code]nodes.RetryPolicy{event.CodeTooLarge: c.cluster.Ask, event.CodeOutcomeUnknown: c.cluster.Repeat} {
		calls := 0
		err := policy(t.Context(), func(ctx context.Context, n *nodes.Server) error {
			calls++
			if calls > 1 {
				return nil
			}
			_, err := typesList.Call(ctx, n, &edriv1.ListTypesRequest{})
			return err
		})
		if event.CodeOf(err) != want || !strings.Contains(err.Error(), "too_large") {
			t.Errorf("got %v after %d calls, want %s", err, calls, want)
		}
	}
}
