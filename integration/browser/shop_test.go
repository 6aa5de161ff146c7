package browser

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/integration/cluster"
)

// programs is the folder of edri, edri-server, shop and tickets.
var programs string

func TestMain(m *testing.M) {
	code := 1
	dir, err := os.MkdirTemp("", "edri-browser-*")
	if err == nil {
		err = cluster.Build(context.Background(), dir)
	}
	if err == nil {
		programs = dir
		code = m.Run()
	} else {
		fmt.Fprintln(os.Stderr, "build the shop:", err)
	}
	_ = os.RemoveAll(dir) // it is among the temporary files
	os.Exit(code)
}

// shop is examples/shop as its README starts it.
type shop struct {
	api, url string
	worker   *os.Process // handles the orders
}

// develop starts a node that serves the site in a folder.
func develop(t *testing.T, dir string) *shop {
	t.Helper()
	s := &shop{}
	node := program("edri-server", "dev", "--data-dir", t.TempDir(), "--site", dir,
		"--listen", "127.0.0.1:0", "--raft-listen", "127.0.0.1:0", "--gateway-listen", "127.0.0.1:0")
	output, err := node.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	run(t, node)
	lines := bufio.NewScanner(output)
	for s.url == "" && lines.Scan() {
		if _, url, ok := strings.Cut(lines.Text(), "  API "); ok {
			s.api = strings.TrimSpace(url)
		}
		if _, url, ok := strings.Cut(lines.Text(), " is at "); ok {
			s.url = url
		}
	}
	if s.url == "" {
		t.Fatal("the node ended before it served the site")
	}
	return s
}

// openShop starts a copy of the shop, with more lines in its site.yaml.
func openShop(t *testing.T, more ...string) *shop {
	t.Helper()
	s := develop(t, copyShop(t, more))
	worker := program("shop")
	worker.Env = append(os.Environ(), "EDRI_URL="+s.api, "TMPDIR="+t.TempDir())
	run(t, worker)
	s.worker = worker.Process
	await(t, "the shop takes orders", func() bool {
		answer, err := http.PostForm(s.url, url.Values{"name": {"the first"}, "item": {"tea"}})
		if err != nil {
			t.Fatal(err)
		}
		return answer.Body.Close() == nil && answer.StatusCode == http.StatusOK
	})
	return s
}

func copyShop(t *testing.T, more []string) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "shop")
	if err := os.CopyFS(dir, os.DirFS("../../examples/shop")); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(dir, "site.yaml")
	text, err := os.ReadFile(file)
	if err == nil {
		err = os.WriteFile(file, append(text, strings.Join(more, "\n")...), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

func program(name string, args ...string) *exec.Cmd {
	cmd := exec.Command(filepath.Join(programs, name), args...)
	cmd.Stderr = os.Stderr
	return cmd
}

// run runs a program until the test ends.
func run(t *testing.T, cmd *exec.Cmd) {
	t.Helper()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait() // it was killed
	})
}

// count returns how often a page has a text.
func count(t *testing.T, page, text string) int {
	t.Helper()
	answer, err := http.Get(page)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	html, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Fatal(err)
	}
	return strings.Count(string(html), text)
}

// await looks at a condition until it holds.
func await(t *testing.T, what string, holds func() bool) {
	t.Helper()
	awaitWithin(t, 30*time.Second, what, holds)
}

func awaitWithin(t *testing.T, limit time.Duration, what string, holds func() bool) {
	t.Helper()
	for end := time.Now().Add(limit); !holds(); time.Sleep(50 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("not within %v: %s", limit, what)
		}
	}
}
