package server

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/internal/base/slow"
)

func TestANodeStartsWithoutItsArchivesFolderAndMetricsTell(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	cfg := single(t)
	cfg.Archive = filepath.Join(t.TempDir(), "mount")
	s := start(t, cfg)
	s.get(t, "/readyz", isOK)
	await := func(series string) {
		t.Helper()
		line := regexp.MustCompile(`(?m)^edri_archive_` + series)
		s.get(t, "/metrics", func(_ int, metrics string) bool { return line.MatchString(metrics) })
	}
	for _, series := range []string{`failures_total [1-9]`, `writing 0`, `held_bytes [1-9]`, `lag_seconds .*[1-9]`} {
		await(series)
	}
	if err := os.Mkdir(cfg.Archive, 0o700); err != nil {
		t.Fatal(err)
	}
	for _, series := range []string{`writing 1`, `index [1-9]`, `uploaded_bytes_total [1-9]`, `gaps_total 0`} {
		await(series)
	}
}

func TestANodeExitsWithAnErrorIfItsLastUploadFails(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	cfg := single(t)
	cfg.Archive = filepath.Join(t.TempDir(), "mount")
	s := start(t, cfg)
	s.get(t, "/metrics", func(_ int, metrics string) bool {
		return regexp.MustCompile(`(?m)^edri_archive_failures_total [1-9]`).MatchString(metrics)
	})
	if err := s.stop(); ExitCode(err) != 1 {
		t.Errorf("got exit code %d and %v, want 1", ExitCode(err), err)
	}
}

func TestAnEmptyNodeCreatesNoClusterIfItsArchiveHasOne(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	cfg := single(t)
	cfg.Archive = t.TempDir()
	s := start(t, cfg)
	s.get(t, "/metrics", func(int, string) bool {
		return len(must[[]string](t)(filepath.Glob(filepath.Join(cfg.Archive, "*", "bases", "[0-9]*")))) > 0
	})
	if err := s.stop(); err != nil {
		t.Fatal(err)
	}
	cfg.DataDir = t.TempDir()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	logged := must[*os.File](t)(os.Create(filepath.Join(t.TempDir(), "log")))
	defer logged.Close()
	emptied := must[*Server](t)(New(cfg, Options{Logger: slog.New(slog.NewTextHandler(logged, nil)), Exit: func(int) { cancel() }}))
	_ = emptied.Run(ctx) // the log has the reason
	if got := string(must[[]byte](t)(os.ReadFile(logged.Name()))); !strings.Contains(got, "its archive has the backups of a cluster") {
		t.Errorf("the log has no refusal:\n%s", got)
	}
}
