package nodes_test

import (
	"bufio"
	"crypto/rand"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
)

const limitedSite = `
static: {/files/: files}
routes:
  GET /socket: {socket: [said], stream: room}
  POST /upload: {request: sent, max_body: 2MiB}
`

// limitedNode is a node with a site, under a limit of the system.
type limitedNode struct {
	*testing.T
	process         *exec.Cmd
	client          *client.Client
	api, raft, site string
	dir             string
}

func startLimited(t *testing.T, ulimit string, args ...string) *limitedNode {
	t.Helper()
	addresses, err := cluster.FreeAddresses(3)
	harness.Must(t, err)
	n := &limitedNode{T: t, api: addresses[0], raft: addresses[1], site: addresses[2], dir: t.TempDir()}
	site := t.TempDir()
	harness.Must(t, os.WriteFile(filepath.Join(site, "site.yaml"), []byte(limitedSite), 0o600))
	harness.Must(t, os.Mkdir(filepath.Join(site, "files"), 0o700))
	harness.Must(t, os.WriteFile(filepath.Join(site, "files", "large"), make([]byte, 2<<20), 0o600)) // too large to stay in memory
	harness.Must(t, os.WriteFile(filepath.Join(site, "types.yaml"), []byte("set: s\ntypes: {said: {}, sent: {kind: request}}"), 0o600))
	log, err := os.Create(filepath.Join(n.dir, "log"))
	harness.Must(t, err)
	defer log.Close()
	n.process = exec.CommandContext(t.Context(), "sh", append([]string{"-c", "ulimit " + ulimit + ` && exec "$0" "$@"`,
		filepath.Join(harness.Binaries, "edri-server"), "run", "--node-id", "n1", "--data-dir", "data", "--listen", n.api, "--raft-listen", n.raft,
		"--peers", "n1=" + n.raft, "--site", site, "--gateway-listen", n.site, "--header-timeout", "5m"}, args...)...)
	n.process.Dir, n.process.Stderr = n.dir, log
	harness.Must(t, n.process.Start())
	t.Cleanup(func() {
		_ = n.process.Wait() // the test's context has killed it
		if t.Failed() {
			t.Logf("%s", harness.Tail(log.Name()))
		}
	})
	harness.WaitUntil(t, harness.Within(t, time.Minute), func() bool { return n.hasLogged("site is served") && n.hasLogged("node is ready") })
	n.client, err = client.New(client.Config{Servers: []string{"http://" + n.api}})
	harness.Must(t, err)
	t.Cleanup(func() { _ = n.client.Close() })
	n.write(1)
	return n
}

func (n *limitedNode) hasLogged(text string) bool {
	log, err := os.ReadFile(filepath.Join(n.dir, "log"))
	return err == nil && strings.Contains(string(log), text)
}

// write appends events that are each larger than the smallest segment.
func (n *limitedNode) write(events int) {
	n.Helper()
	for range events {
		e := event.Event{Source: "/test", Type: "large", DataContentType: "text/plain", Data: []byte(strings.Repeat(rand.Text(), 3000))}
		_, err := n.client.Append(harness.Within(n.T, time.Minute), "large", event.ExpectAny, e)
		harness.Must(n.T, err)
	}
}

// fill keeps opening connections from an address until one is refused. It returns how many were served, and
// the status of the refusal; 0: the connection was closed.
func (n *limitedNode) fill(from, address, request string) (served, status int) {
	n.Helper()
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(from)}}
	for ; served < 300; served++ {
		conn, err := dialer.Dial("tcp", address)
		harness.Must(n.T, err)
		n.Cleanup(func() { _ = conn.Close() })
		harness.Must(n.T, conn.SetDeadline(time.Now().Add(20*time.Second)))
		_, _ = fmt.Fprintf(conn, "%sHost: localhost\r\n\r\n", request) // a refusal shows in the answer
		answer, err := http.ReadResponse(bufio.NewReader(conn), nil)
		switch {
		case os.IsTimeout(err):
			n.Fatalf("connection %d to %s is neither served nor refused", served+1, address)
		case err != nil:
			return served, 0
		case answer.StatusCode > http.StatusOK:
			return served, answer.StatusCode
		}
	}
	n.Fatalf("%s refuses no connection", address)
	return served, 0
}

// connect returns a function that sends a request, always on the same connection, and returns the answer.
func (n *limitedNode) connect(address string) func(method, path, body string) (status int, text string) {
	conn, err := net.Dial("tcp", address)
	harness.Must(n.T, err)
	n.Cleanup(func() { _ = conn.Close() })
	answers := bufio.NewReader(conn)
	return func(method, path, body string) (int, string) {
		n.Helper()
		request, err := http.NewRequest(method, "http://"+address+path, strings.NewReader(body))
		harness.Must(n.T, err)
		request.Header.Set("Content-Type", "application/octet-stream")
		harness.Must(n.T, request.Write(conn))
		answer, err := http.ReadResponse(answers, request)
		harness.Must(n.T, err)
		text, err := io.ReadAll(answer.Body)
		harness.Must(n.T, err)
		return answer.StatusCode, string(text)
	}
}

const socketRequest = "GET /socket HTTP/1.1\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n" +
	"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: MDEyMzQ1Njc4OWFiY2RlZg==\r\n"

func TestConnectionsLeaveFilesForTheData(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	n := startLimited(t, "-n 256", "--segment-bytes", "64KiB")
	for i := 1; i <= 10; i++ {
		if served, _ := n.fill(fmt.Sprint("127.0.0.", i), n.site, socketRequest); i <= 2 && served == 0 {
			t.Errorf("visitor %d gets no socket", i)
		}
	}
	if served, _ := n.fill("127.0.0.1", n.api, "GET /livez HTTP/1.1\r\n"); served == 0 {
		t.Error("the site's visitors have shut the API")
	}
	for range 128 {
		conn, err := net.Dial("tcp", n.raft)
		harness.Must(t, err)
		defer conn.Close()
	}
	n.write(5)
	harness.WaitUntil(t, harness.Within(t, time.Minute), func() bool {
		segments, _ := filepath.Glob(filepath.Join(n.dir, "data/data-*/journal/*.seg")) // the pattern is valid
		return len(segments) >= 5
	})
	n.write(1)
	if !n.hasLogged("listener=gateway") || n.hasLogged("too many open files") {
		t.Error("the log lacks the refusals, or the files ran out")
	}
}

func TestUploadsAndDownloadsLeaveFilesForTheData(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	n := startLimited(t, "-n 256")
	ask := n.connect(n.site)
	if status, text := ask("GET", "/files/large", ""); status != http.StatusOK {
		t.Fatalf("with free files, a download gets %d: %s", status, text)
	}
	for _, c := range []struct {
		method, path, body string
		status             int
	}{{"GET", "/files/large", "", http.StatusServiceUnavailable}, {"POST", "/upload", "x", http.StatusInsufficientStorage}} {
		harness.WaitUntil(t, harness.Within(t, time.Minute), func() bool { // the node may close a file of its own meanwhile
			n.fill("127.0.0.1", n.api, "GET /livez HTTP/1.1\r\n")
			status, _ := ask(c.method, c.path, c.body)
			return status == c.status
		})
	}
}

func TestASiteLimitsEachClientOfAProxy(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	n := startLimited(t, "-n 1024", "--gateway-trusted-proxies", "127.0.0.1", "--gateway-max-connections", "40", "--gateway-max-connections-per-address", "3")
	for _, c := range []struct {
		from, header   string
		served, status int
	}{
		{"127.0.0.1", "X-Forwarded-For: 192.0.2.1\r\n", 3, http.StatusTooManyRequests},
		{"127.0.0.1", "X-Forwarded-For: 192.0.2.2\r\n", 3, http.StatusTooManyRequests},
		{"127.0.0.2", "X-Forwarded-For: 192.0.2.1\r\n", 3, 0}, // it is no proxy
		{"127.0.0.1", "", 29, 0}, // both connections with a 429 are still open
	} {
		if served, status := n.fill(c.from, n.site, socketRequest+c.header); served != c.served || status != c.status {
			t.Errorf("got %d sockets and then %d, want %+v", served, status, c)
		}
	}
	_, metrics := n.connect(n.api)("GET", "/metrics", "")
	if want := `edri_gateway_connections_refused_total{limit="max-connections-per-address"} 3`; !strings.Contains(metrics, want) {
		t.Errorf("the metrics lack %s", want)
	}
}

func TestANodeRunsWithLittleAddressSpace(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	n := startLimited(t, "-v 4194304")
	n.write(3)
	if out := harness.Edri(t, "http://"+n.api, nil, "backup", filepath.Join(n.dir, "a.edri")); out.Code != 0 {
		t.Errorf("the backup ends with %d: %s", out.Code, out.Stderr)
	}
	restore := exec.CommandContext(t.Context(), "sh", "-c", `ulimit -v 4194304 && exec "$0" "$@"`, filepath.Join(harness.Binaries, "edri"),
		"restore", "a.edri", "--data-dir", "restored", "--node-id", "n1", "--raft-advertise", n.raft)
	restore.Dir = n.dir
	if out, err := restore.CombinedOutput(); err != nil {
		t.Errorf("the restore ends with %v: %s", err, out)
	}
}

// The package's unit restarts a node after any signal, but not after the exit code 2.
func TestACrashEndsWithASignal(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	n := startLimited(t, `-S -c "$(ulimit -H -c)"`)
	harness.Must(t, n.process.Process.Signal(syscall.SIGSEGV))
	err := n.process.Wait()
	if status := n.process.ProcessState.Sys().(syscall.WaitStatus); status.Signal() != syscall.SIGABRT || !n.hasLogged("goroutine ") {
		t.Errorf("the node ends with %v, want SIGABRT after its stacks", err)
	}
	if cores, _ := filepath.Glob(filepath.Join(n.dir, "core*")); len(cores) > 0 {
		t.Errorf("the node has left %s", cores)
	}
}
