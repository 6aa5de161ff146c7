package client_test

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/client/clienttest"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/managers/managerstest"
	"github.com/edri-io/edri/server/servertest"
)

// node runs a cluster of one until the test ends, and returns its URL.
func node(t *testing.T) string {
	t.Helper()
	return servertest.Node(t, nil)
}

func TestClientIsAClusterForManagers(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	url := node(t)
	managerstest.Run(t, func(t *testing.T) managerstest.Harness {
		c, err := client.New(client.Config{Servers: []string{url}})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = c.Close() })
		return clienttest.Harness(c)
	})
}

// A manager makes its subscription by Subscribe, and nobody looks at the result.
func TestSubscribeLogsAFilterThatMaySelectNothing(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	var log bytes.Buffer
	c, err := client.New(client.Config{Servers: []string{node(t)}, Logger: slog.New(slog.NewTextHandler(&log, nil))})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	s := event.Subscription{Name: "accounts", Filter: event.Filter{Prefix: map[string]string{"stream": "account/"}}}
	if err := c.Subscribe(t.Context(), s, managers.Start{}); err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(log.String(), "level=WARN") || !strings.Contains(log.String(), "subscription=accounts") {
		t.Errorf("log: %s", &log)
	}
}
