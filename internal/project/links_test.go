package project_test

import (
	"os/exec"
	"strings"
	"testing"
)

func TestOnlyTheCommandLineLinksSQLite(t *testing.T) {
	t.Parallel()
	for program, want := range map[string]bool{"edri": true, "edri-server": false} {
		packages, err := exec.Command("go", "list", "-deps", module+"/cmd/"+program).Output()
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Contains(string(packages), "sqlite"); got != want {
			t.Errorf("%s links SQLite: got %t, want %t", program, got, want)
		}
	}
}
