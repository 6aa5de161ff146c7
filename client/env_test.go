package client

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/pki"
)

func TestTheEnvironmentDescribesACluster(t *testing.T) {
	cluster, a, dir := newFakeCluster(t, 1), newAuthority(t), t.TempDir()
	var heard tokens
	cluster.nodes[0].heard = heard.hear
	cluster.nodes[0].speak(t, a, false)
	writeFolder(t, dir, pki.Client, a, a)
	file := filepath.Join(dir, "token")
	if err := os.WriteFile(file, []byte("of-the-file\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("EDRI_URL", "127.0.0.1:1,"+strings.TrimPrefix(cluster.nodes[0].url, "http://"))
	t.Setenv("EDRI_TLS", dir)
	t.Setenv("EDRI_TOKEN_FILE", file)
	appends := func(want string) {
		t.Helper()
		c, err := New(FromEnv())
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		mustAppend(t, c, "s", want)
		if got := heard.distinct(); got[len(got)-1] != "Bearer "+want {
			t.Errorf("requests had %q", got)
		}
	}
	appends("of-the-file")
	t.Setenv("EDRI_TOKEN", "the-token")
	appends("the-token")

	for _, name := range []string{"EDRI_TOKEN_FILE", "EDRI_TLS"} {
		t.Setenv("EDRI_TOKEN", "")
		t.Setenv(name, filepath.Join(dir, "missing"))
		if _, err := New(FromEnv()); err == nil || !strings.Contains(err.Error(), "missing") {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
