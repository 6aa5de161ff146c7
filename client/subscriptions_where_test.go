package client_test

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
)

func TestAClientWithoutALoggerWarnsWhenItRemovesAWhere(t *testing.T) {
	slow.Test(t)
	var logged bytes.Buffer
	defer slog.SetDefault(slog.Default())
	slog.SetDefault(slog.New(slog.NewTextHandler(&logged, nil)))
	c, err := client.New(client.Config{Servers: []string{node(t)}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	for i, where := range []string{"data.total > 1", "data.total > 2", "", ""} {
		logged.Reset()
		err := c.Subscribe(t.Context(), event.Subscription{Name: "s", Where: where, Version: uint32(i)}, managers.Start{})
		if err != nil || strings.Contains(logged.String(), "removed the where") != (i == 2) {
			t.Errorf("version %d: got the log %q and %v", i, &logged, err)
		}
	}
}
