package gateway_test

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/gateway"
	"github.com/edri-io/edri/internal/base/slow"
	_ "github.com/edri-io/edri/internal/base/uncached"
)

// Each fragment of docs/web/sockets.md becomes a part of a site, and does as the guide says.
func TestFragmentsOfTheSocketsGuideWork(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	f, s := readFragments(t, "web/sockets.md", "go", "nginx"), openTalk(t) // integration/browser runs nginx
	types, err := os.ReadFile(filepath.Join(s.dir, "types.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	routes := "routes:\n"
	for _, chapter := range []string{"WebSockets", "Uploads", "Tunnels"} {
		routes += strings.TrimPrefix(f.take(t, chapter+": yaml"), siteHead)
	}
	g := s.another(t, siteOf(t, map[string]string{"site.yaml": routes, "types.yaml": string(types)}), gateway.Options{})
	socket, messages := f.take(t, "WebSockets: js"), f.take(t, "WebSockets: json")
	commands, data := f.take(t, "Uploads: sh"), f.take(t, "Uploads: json")
	chat := f.take(t, "Tunnels: js")
	for name := range f {
		t.Errorf("no test uses the fragment %q", name)
	}
	t.Run("socket", func(t *testing.T) {
		answer, event, _ := strings.Cut(messages, "\n")
		runInNode(t, g, socket, shown(event), shown(answer))
	})
	t.Run("upload", func(t *testing.T) { guideUpload(t, g, commands, data) })
	t.Run("tunnel", func(t *testing.T) {
		script := g.do(t, "GET", "/_edri/tunnel.js", "").text
		runInNode(t, g, script+chat+"chat.end();", "room: 'lobby'", "text: 'Hello'", "The chat has ended")
		const blob = `try { chat.send(new Blob(["a"])) } catch (e) { console.log(String(e)) } chat.end();`
		runInNode(t, g, script+chat+blob, "TypeError: .*arrayBuffer", "The chat has ended")
	})
}

// shown returns a pattern for output of which the guide leaves out some parts.
func shown(text string) string {
	return strings.ReplaceAll(regexp.QuoteMeta(strings.TrimSpace(text)), "…", ".*")
}

// runInNode runs a page's script until it has printed a line for each pattern.
func runInNode(t *testing.T, g *shop, script string, patterns ...string) {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	if err := exec.CommandContext(ctx, "node", "-e", "WebSocket").Run(); err != nil {
		t.Skipf("needs Node 26 or later (%v): micromamba install nodejs", err)
	}
	node := exec.CommandContext(ctx, "node", "--no-warnings", "-e", fmt.Sprintf(`
		globalThis.location = new URL(%q);
		Object.defineProperty(globalThis, "sessionStorage", {value: {getItem() {}, setItem() {}, removeItem() {}}});
		globalThis.WebSocket = class extends WebSocket {
			constructor(url, ...more) { super(new URL(url, location).href.replace(/^http/, "ws"), ...more) }
		};`, g.url)+script)
	node.Stderr = t.Output()
	output, err := node.StdoutPipe()
	if err == nil {
		err = node.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	defer func() { cancel(); _ = node.Wait() }() // it is killed
	printed, lines := "", bufio.NewScanner(output)
	for _, pattern := range patterns {
		for !regexp.MustCompile(pattern).MatchString(printed) {
			if !lines.Scan() {
				t.Fatalf("the script has not printed %s, but:\n%s", pattern, printed)
			}
			printed += lines.Text() + "\n"
		}
	}
}

func guideUpload(t *testing.T, g *shop, commands, data string) {
	if _, err := exec.LookPath("curl"); err != nil {
		t.Skipf("needs curl (%v): apt-get install curl", err)
	}
	shell := exec.CommandContext(t.Context(), "sh", "-ec", strings.ReplaceAll(commands, "http://127.0.0.1:8080", g.url))
	shell.Dir = siteOf(t, map[string]string{"cat.png": "meow"})
	output, err := shell.CombinedOutput()
	if err != nil || !strings.Contains(string(output), toldOf("cat.png", "image/png", "meow")) || !strings.Contains(string(output), toldOf("file", "image/png", "meow")) {
		t.Errorf("got %s, %v", output, err)
	}
	for e, err := range g.cluster.Read(t.Context(), client.Query{Type: "photo.store", Limit: 1, Consistency: client.Linearizable}) {
		if err != nil || !regexp.MustCompile(shown(data)).Match(e.Data) {
			t.Errorf("the history has %s, %v; want %s", e.Data, err, data)
		}
	}
}
