package nginx

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/integration/cluster"
)

const startTimeout = 20 * time.Second

// One process without workers: killing it leaves nothing behind. Relative paths are in the test's folder.
const config = `daemon off;
master_process off;
pid nginx.pid;
error_log stderr;
events {}
http {
	access_log off;
	client_body_temp_path body;
	proxy_temp_path proxy;
	fastcgi_temp_path fastcgi;
	uwsgi_temp_path uwsgi;
	scgi_temp_path scgi;
	server {
		listen %s;
		%s
	}
}
`

// Proxy starts an nginx that passes all requests to the server at a URL, and returns nginx's URL. See Start.
func Proxy(t testing.TB, url string) string {
	t.Helper()
	return Start(t, "location / { proxy_pass "+url+"; }")
}

// Start starts an nginx with these directives in its server block, and returns its URL, http://127.0.0.1:PORT.
// nginx ends with the test, and its log is printed if the test failed. Without nginx, the test is skipped.
func Start(t testing.TB, directives string) string {
	t.Helper()
	program := Find(t)
	free, err := cluster.FreeAddresses(1)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	file := filepath.Join(dir, "nginx.conf")
	if err := os.WriteFile(file, fmt.Appendf(nil, config, free[0], directives), 0o600); err != nil {
		t.Fatal(err)
	}
	p := cluster.NewProcess("nginx", filepath.Join(dir, "log"), program, nil, "-p", dir, "-c", file, "-e", "stderr")
	if err := p.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := p.Kill(); err != nil {
			t.Errorf("end nginx: %v", err)
		}
		if log, _ := os.ReadFile(p.LogPath); t.Failed() && len(log) > 0 {
			t.Logf("nginx's log:\n%s", strings.TrimSpace(string(log)))
		}
	})
	for deadline := time.Now().Add(startTimeout); ; time.Sleep(10 * time.Millisecond) {
		conn, err := net.Dial("tcp", free[0])
		if err == nil {
			conn.Close()
			return "http://" + free[0]
		}
		if !p.Running() || time.Now().After(deadline) {
			t.Fatalf("start nginx: %v", err)
		}
	}
}

// Find returns the path of nginx, or skips the test. Call it before a test starts anything costly.
func Find(t testing.TB) string {
	t.Helper()
	for _, name := range []string{"nginx", "/usr/sbin/nginx"} { // only root has sbin on its PATH
		if path, err := exec.LookPath(name); err == nil {
			return path
		}
	}
	t.Skip("needs nginx: apt-get install nginx-light")
	return ""
}
