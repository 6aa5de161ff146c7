package sql

import (
	"strings"
	"testing"

	"github.com/edri-io/edri/cmd/edri/internal/app"
)

func TestStatementsInWindows1252AreRefused(t *testing.T) {
	a := &app.App{Stdin: strings.NewReader("select\n'K\xf6ln'")}
	if _, err := sqlScript(a, nil); err == nil || !strings.Contains(err.Error(), "line 2 is not UTF-8") {
		t.Errorf("got %v, want the line and the encoding", err)
	}
}
