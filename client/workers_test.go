package client

import (
	"errors"
	"testing"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
)

func TestAClosedClientConnectsNoWorker(t *testing.T) {
	t.Parallel()
	c := newFakeCluster(t, 1).client(t, Config{})
	if err := c.Close(); err != nil {
		t.Fatal(err)
	}
	_, err := c.Work(testContext(t), run.Worker{Name: "w"})
	if !errors.Is(err, ErrClosed) || event.CodeOf(err) != event.CodeUnavailable {
		t.Errorf("got %v, want unavailable with ErrClosed in it", err)
	}
}
