package server

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
)

func TestLogFormatIsChosen(t *testing.T) {
	t.Parallel()
	var out bytes.Buffer
	NewLogger(&out, slog.LevelWarn, "json").Warn("hello", "k", "v")
	if !strings.Contains(out.String(), `"msg":"hello","k":"v"`) {
		t.Errorf("got %s", out.String())
	}
}
