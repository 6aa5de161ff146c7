package compat_test

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/workflows"
)

// Beside nodes of 0.6.0, a worker that declares 0.7 says why it waits, and begins by itself after the upgrade.
func TestADeclaredWorkerWaitsForTheUpgrade(t *testing.T) {
	needsSoak(t)
	ctx := harness.Within(t, compileTime)
	c := startReleased(t, ctx, "2b6359f3")
	harness.RestartAs(t, ctx, c.Nodes()[0], "edri-server")
	api := harness.Connect(t, c.URLs()...)
	logFile, err := os.Create(filepath.Join(t.TempDir(), "log"))
	harness.Must(t, err)
	defer logFile.Close()
	echo := workflows.Define("echo", 1, func(_ workflows.Context, n int) (int, error) { return n, nil })
	runner, err := workflows.NewRunner(workflows.Config{Defaults: "0.7", Logger: slog.New(slog.NewTextHandler(logFile, nil))}, echo)
	harness.Must(t, err)
	working, stopWork := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		if err := runner.Run(working, api); err != nil {
			t.Error(err)
		}
	})
	defer running.Wait()
	defer stopWork()

	ctx = harness.Within(t, 3*time.Minute)
	_, err = echo.Start(ctx, api, 1, workflows.StartOptions{ID: "r"})
	harness.Must(t, err)
	harness.WaitUntil(t, ctx, func() bool {
		text, _ := os.ReadFile(logFile.Name())
		return strings.Contains(string(text), "need feature level 7, but the cluster has level 6")
	})
	for _, n := range c.Nodes()[1:] {
		harness.RestartAs(t, ctx, n, "edri-server")
	}
	_, err = api.WaitRun(ctx, client.RunID{ID: "r"})
	harness.Must(t, err)
	if r, err := api.Run(ctx, client.RunID{ID: "r"}, client.Linearizable); err != nil || r.Status != workflows.Completed || r.Defaults != "0.7" {
		t.Errorf("after the upgrade: %+v, %v", r, err)
	}
}
