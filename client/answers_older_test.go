package client

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
)

func TestAnOversizedAnswerOfAnOlderNodeIsNotAskedForAgain(t *testing.T) {
	slow.Test(t)
	older := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/proto")
		if r.URL.Path == string(typesList) {
			_, _ = w.Write(make([]byte, maxResponse+1))
		}
	}))
	defer older.Close()
	c, err := New(Config{Servers: []string{older.URL}, HTTPClient: older.Client()})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	for want, policy := range map[event.Code]retryPolicy{event.CodeTooLarge: c.ask, event.CodeOutcomeUnknown: c.repeat} {
		calls := 0
		err := policy(t.Context(), func(ctx context.Context, n *server) error {
			calls++
			if calls > 1 {
				return nil
			}
			_, err := typesList.call(ctx, n, &edriv1.ListTypesRequest{})
			return err
		})
		if event.CodeOf(err) != want || !strings.Contains(err.Error(), "too_large") {
			t.Errorf("got %v after %d calls, want %s", err, calls, want)
		}
	}
}

func TestQueuedWaitsAreNoOversizedFrame(t *testing.T) {
	s := new(waitStream)
	for range 40_000 {
		s.out = wire.AppendMessage(s.out, 1, make([]byte, 250))
	}
	for left := len(s.out); left > 0; {
		frame, _ := s.take(nil)
		if len(frame) == 0 || len(frame) > maxFrame {
			t.Fatalf("a frame has %d of %d bytes", len(frame), left)
		}
		left -= len(frame)
	}
}
