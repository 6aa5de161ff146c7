package delivery_test

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/schema"
)

// bridgeEnv makes the test binary a process worker whose lines the test writes. The value is the test's address.
const bridgeEnv = "EDRI_TEST_BRIDGE"

func runBridge(address string) error {
	conn, err := net.Dial("tcp", address)
	if err != nil {
		return err
	}
	go func() {
		_, _ = io.Copy(conn, os.Stdin)
		os.Exit(0)
	}()
	_, err = io.Copy(os.Stdout, conn)
	return err
}

// bridgedWorker is a manager with a process worker, for which the test speaks.
type bridgedWorker struct {
	*testing.T
	ctx      context.Context
	client   *client.Client
	typ      schema.Tunnel[string, string]
	listener *net.TCPListener
	conn     net.Conn
	lines    *bufio.Reader
}

// startBridgedWorker runs a worker for the type that is named after the test.
func startBridgedWorker(t *testing.T, c *client.Client, hello string) *bridgedWorker {
	t.Helper()
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	harness.Must(t, err)
	name := t.Name()[strings.LastIndex(t.Name(), "/")+1:]
	w := &bridgedWorker{T: t, ctx: harness.Within(t, 2*time.Minute), client: c, typ: schema.Tunnel[string, string](name), listener: l}
	m, err := managers.New(name, managers.Config{
		Grace: time.Millisecond, Logger: slog.New(slog.DiscardHandler), Timeout: time.Minute,
		Subscription: event.Subscription{Backoff: []time.Duration{20 * time.Millisecond, 20 * time.Millisecond, time.Second}, MaxDeliver: 100},
	})
	harness.Must(t, err)
	m.HandleProcess(managers.Process{
		Command: []string{os.Args[0]}, Env: []string{bridgeEnv + "=" + l.Addr().String()}, HelloTimeout: time.Minute,
	}, name)
	ended := make(chan error, 1)
	go func() { ended <- m.Run(w.ctx, c) }()
	t.Cleanup(func() {
		if err := errors.Join(<-ended, l.Close()); err != nil {
			t.Error(err)
		}
	})
	w.greet(hello) // the subscription exists before the process does
	return w
}

// greet speaks for the next process.
func (w *bridgedWorker) greet(hello string) {
	w.Helper()
	deadline, _ := w.ctx.Deadline()
	harness.Must(w, w.listener.SetDeadline(deadline))
	conn, err := w.listener.Accept()
	harness.Must(w, err)
	w.Cleanup(func() { _ = conn.Close() })
	harness.Must(w, conn.SetDeadline(deadline))
	w.conn, w.lines = conn, bufio.NewReader(conn)
	w.say(`{"hello":{"protocol":1` + hello + `}}`)
	w.expect(`{"hello":`, strings.TrimPrefix(hello, `,"compareReplies":true`)+"}}")
}

func (w *bridgedWorker) say(lines ...string) {
	w.Helper()
	_, err := io.WriteString(w.conn, strings.Join(lines, "\n")+"\n")
	harness.Must(w, err)
}

// expect returns edri's next line, which must have all these parts.
func (w *bridgedWorker) expect(parts ...string) string {
	w.Helper()
	line, err := w.lines.ReadString('\n')
	harness.Must(w, err)
	for _, part := range parts {
		if !strings.Contains(line, part) {
			w.Fatalf("got %.300s, want a line with %s", line, part)
		}
	}
	return line
}

func (w *bridgedWorker) open(kept bool) *client.Tunnel[string, string] {
	w.Helper()
	t, err := client.OpenTunnel(w.ctx, w.client, w.typ, "first", client.TunnelOptions{Kept: kept, Timeout: time.Minute})
	harness.Must(w, err)
	return t
}

// gets checks the next messages of a tunnel.
func (w *bridgedWorker) gets(t *client.Tunnel[string, string], messages ...string) {
	w.Helper()
	for _, want := range messages {
		if got, err := t.Next(); got != want || err != nil {
			w.Fatalf("got %.100q, %v, want %.100q", got, err, want)
		}
	}
}

// effect returns an append of a line to the test's stream.
func (w *bridgedWorker) effect(n int) string {
	return fmt.Sprintf(`"append":[{"stream":"%s/made","event":{"type":"made","data":%d}}]`, w.typ, n)
}

func (w *bridgedWorker) hasMade(want ...string) {
	w.Helper()
	var got []string
	for e, err := range w.client.Read(w.ctx, client.Query{Stream: string(w.typ) + "/made", Consistency: client.Linearizable}) {
		harness.Must(w, err)
		got = append(got, string(e.Data))
	}
	if !slices.Equal(got, want) {
		w.Errorf("got the effects %q, want %q", got, want)
	}
}

func TestProcessWorkersServeTunnels(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c, err := client.New(client.Config{Servers: harness.Start(t, 1).URLs()})
	harness.Must(t, err)
	t.Cleanup(func() { _ = c.Close() })
	for name, test := range map[string]func(*testing.T, *client.Client){
		"successor": workerGoesOnAfterTheLastCommit, "windows": workerWindowsKeepTunnelsApart,
		"compares": workerHasItsRepliesCompared, "read": workerMustSayWhatItsCommitCovers,
		"ends": workerTunnelsEndAlone, "old": oldWorkerGetsAnEvent, "flood": workerThatIgnoresItsWindowGoesOn,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, c)
		})
	}
}

func workerGoesOnAfterTheLastCommit(t *testing.T, c *client.Client) {
	w := startBridgedWorker(t, c, `,"tunnels":1`)
	tunnel := w.open(true)
	harness.Must(t, errors.Join(tunnel.Send("one"), tunnel.Send("two")))
	w.expect(`"attempt":1`, `"tunnel":{"kept":true,"next":1,"sent":0}`)
	w.expect(`{"frame":{"id":1,"n":1,"text":"one"}}`)
	w.expect(`{"frame":{"id":1,"n":2,"text":"two"}}`)
	w.say(`{"frame":{"id":1,"text":"a"}}`, `{"commit":{"id":1,"read":1,`+w.effect(1)+`}}`, `{"frame":{"id":1,"text":"b"}}`)
	harness.Must(t, w.conn.(*net.TCPConn).CloseWrite()) // the process exits, and its lines still count

	w.greet(`,"tunnels":1`) // this process repeats its output
	w.expect(`"next":2,"sent":2}`)
	w.expect(`{"frame":{"id":1,"n":2,"text":"two"}}`)
	w.say(`{"frame":{"id":1,"text":"b"}}`, `{"frame":{"id":1,"text":"c"}}`, `{"nak":{"id":1}}`)

	w.expect(`"next":2,"sent":3}`) // this attempt continues it
	w.expect(`{"frame":{"id":2,"n":2,"text":"two"}}`)
	w.say(`{"frame":{"id":2,"n":4,"text":"d"}}`, `{"commit":{"id":2,"read":2,`+w.effect(2)+`}}`, `{"end":{"id":2}}`)
	w.gets(tunnel, "a", "b", "c", "d")
	if _, err := tunnel.Next(); !errors.Is(err, io.EOF) {
		t.Fatalf("after the end of the output: got %v", err)
	}
	harness.Must(t, errors.Join(tunnel.Send("three"), tunnel.CloseSend()))
	w.expect(`{"frame":{"id":2,"n":3,"text":"three"}}`)
	w.expect(`{"end":{"id":2}}`)
	w.say(`{"ack":{"id":2,` + w.effect(3) + `}}`)
	harness.Must(t, tunnel.Wait())
	w.hasMade("1", "2", "3")
}

func workerHasItsRepliesCompared(t *testing.T, c *client.Client) {
	w := startBridgedWorker(t, c, `,"compareReplies":true,"tunnels":1`) // the field is accepted, but not needed
	tunnel, discarded := w.open(true), 0
	tunnel.OnRestart(func(count int) { discarded += count })
	w.expect(`"next":1,"sent":0}`)
	w.say(`{"commit":{"id":1,"replies":[{"text":"a"}]}}`, `{"frame":{"id":1,"text":"b"}}`, `{"frame":{"id":1,"text":"c"}}`)
	harness.Must(t, w.conn.(*net.TCPConn).CloseWrite())

	w.greet(`,"tunnels":1`)
	w.expect(`"next":2,"sent":3}`)
	w.say(`{"frame":{"id":1,"text":"b"}}`, `{"frame":{"id":1,"text":"x"}}`, `{"nak":{"id":1}}`)
	w.expect(`"next":2,"sent":3}`) // this attempt keeps the earlier replies
	w.say(`{"commit":{"id":2,"replies":[{"n":4,"text":"y"}]}}`, `{"ack":{"id":2}}`)
	w.gets(tunnel, "a", "b", "c", "b", "x", "y")
	harness.Must(t, tunnel.Wait())
	if discarded != 2 {
		t.Errorf("%d messages were taken back, want 2", discarded)
	}
}

func workerMustSayWhatItsCommitCovers(t *testing.T, c *client.Client) {
	w := startBridgedWorker(t, c, `,"tunnels":1`)
	tunnel := w.open(true)
	harness.Must(t, tunnel.Send("one"))
	w.expect(`"attempt":1`)
	w.expect(`{"frame":{"id":1,"n":1,"text":"one"}}`)
	w.say(`{"commit":{"id":1,` + w.effect(1) + `}}`)
	w.expect(`{"end":{"id":1,"error":`, "set read")

	w.expect(`"attempt":2`)
	w.expect(`{"frame":{"id":2,"n":1,"text":"one"}}`)
	w.say(`{"commit":{"id":2,"read":0,`+w.effect(2)+`}}`, `{"commit":{"id":2,"read":1,`+w.effect(3)+`}}`)
	w.say(`{"commit":{"id":2,`+w.effect(4)+`}}`, `{"ack":{"id":2}}`) // no frame is open
	harness.Must(t, tunnel.Wait())
	w.hasMade("2", "3", "4")
}

func workerWindowsKeepTunnelsApart(t *testing.T, c *client.Client) {
	w := startBridgedWorker(t, c, `,"tunnels":2`)
	slow := w.open(false)
	w.expect(`{"deliver":{"id":1,`, `"kept":false`)
	quick := w.open(false)
	w.expect(`{"deliver":{"id":2,`)
	large := strings.Repeat("x", 1<<20)
	harness.Must(t, slow.Send(large))
	size := len(w.expect(`{"frame":{"id":1,"n":1,`, large))
	harness.Must(t, slow.Send("held"))
	w.say(fmt.Sprintf(`{"window":{"id":1,"bytes":%d}}`, size-65536)) // which leaves it at 0
	for n := range 3 {
		harness.Must(t, quick.Send("ping"))
		w.expect(fmt.Sprintf(`{"frame":{"id":2,"n":%d,`, n+1))
		w.say(`{"frame":{"id":2,"text":"pong"}}`)
		w.gets(quick, "pong")
	}
	w.say(`{"window":{"id":1,"bytes":1}}`)
	w.expect(`{"frame":{"id":1,"n":2,"text":"held"}}`)

	line := `{"frame":{"id":1,"text":"` + large + `"}}`
	w.say(line)
	w.expect(fmt.Sprintf(`{"window":{"id":1,"bytes":%d}}`, len(line)+1))
	w.gets(slow, large)

	// A third tunnel waits for a slot, and an ordinary event does not.
	third := w.open(false)
	_, err := c.Append(w.ctx, "plain", event.ExpectAny, event.Event{Source: "/test", Type: string(w.typ)})
	harness.Must(t, err)
	w.expect(`{"deliver":{"id":3,`, `"timeoutMs"`)
	w.say(`{"ack":{"id":3}}`, `{"ack":{"id":2}}`)
	harness.Must(t, quick.Wait())
	w.expect(`{"deliver":{"id":4,`, `"tunnel":{`)
	w.say(`{"ack":{"id":4}}`)
	harness.Must(t, third.Wait())
}

func workerTunnelsEndAlone(t *testing.T, c *client.Client) {
	w := startBridgedWorker(t, c, `,"tunnels":10`)
	closed := w.open(false)
	w.expect(`{"deliver":{"id":1,`)
	harness.Must(t, closed.Close())
	w.expect(`{"end":{"id":1,"error":"broken: `)
	w.say(`{"frame":{"id":1,"text":"late"}}`, `{"ack":{"id":1,`+w.effect(1)+`}}`)

	refused := w.open(true)
	w.expect(`{"deliver":{"id":2,`) // the process lives
	w.say(`{"end":{"id":2,"problem":{"status":403,"title":"not for you"}}}`)
	if p := (*client.Problem)(nil); !errors.As(refused.Wait(), &p) || p.Status != 403 {
		t.Errorf("got %v, want the problem", refused.Wait())
	}

	for i, lines := range []string{
		`{"frame":{"id":3,"n":2,"text":"gap"}}`,
		`{"frame":{"id":4,"text":"` + strings.Repeat("x", 1<<20+1) + `"}}`,
		`{"commit":{"id":5,"append":[{"stream":"absent","expected":7,"event":{"type":"made"}}]}}`,
	} {
		bad := w.open(false)
		w.expect(fmt.Sprintf(`{"deliver":{"id":%d,`, i+3))
		w.say(lines)
		for line := ""; !strings.HasPrefix(line, `{"end":`); {
			line = w.expect(fmt.Sprintf(`{"id":%d,`, i+3))
		}
		if err := bad.Wait(); event.CodeOf(err) != event.CodeBroken {
			t.Errorf("after %.60s: got %v, want broken", lines, err)
		}
	}

	cut := w.open(false)
	w.expect(`{"deliver":{"id":6,`)
	w.say(`{"frame":{"id":6,"text":"half"}}`)
	w.gets(cut, "half")
	harness.Must(t, w.conn.Close())
	if _, err := cut.Next(); event.CodeOf(err) != event.CodeBroken {
		t.Errorf("after the death of the process: got %v, want broken", err)
	}
	w.greet("")
	w.hasMade()
}

// A request's files have local copies while the worker has the request.
func TestProcessWorkersGetUploadedFiles(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	nodes := harness.Start(t, 1)
	c, err := client.New(client.Config{Servers: nodes.URLs()})
	harness.Must(t, err)
	t.Cleanup(func() { _ = c.Close() })
	w := startBridgedWorker(t, c, "")
	site := t.TempDir()
	harness.Must(t, os.WriteFile(filepath.Join(site, "site.yaml"), []byte("routes:\n  POST /files: {request: "+w.typ+", max_body: 5MiB}"), 0o600))
	address, err := cluster.FreeAddresses(1)
	harness.Must(t, err)
	startProcess(t, "gateway", nodes.Edri(), nodes.URLs()[0], nil, "gateway", "run", site, "--listen", address[0], "--spool", t.TempDir())
	s := harness.NewShell(t)
	contents := []string{strings.Repeat("large", 500_000), ""}
	s.Write(t, "large", contents[0])
	s.Write(t, "empty", contents[1])
	var uploading sync.WaitGroup
	defer uploading.Wait()
	uploading.Go(func() {
		s.Run(t, []string{"curl -fsS --retry 60 --retry-delay 1 --retry-all-errors -H 'Idempotency-Key: the key of two files' http://" + address[0] +
			`/files -F 'a=@large;filename="../../é.txt"' -F b=@empty | grep thanks`})
	})
	var paths []string
	for _, answer := range []string{`{"nak":{"id":1}}`, `{"ack":{"id":2,"respond":{"data":"thanks"}}}`} {
		var m struct {
			Deliver struct {
				Files []struct{ Field, Name, Path string }
			}
		}
		harness.Must(t, json.Unmarshal([]byte(w.expect(`"timeoutMs":`, `"files":[{"field":"a","name":"é.txt",`, `{"field":"b"`)), &m))
		for i, f := range m.Deliver.Files {
			if got, err := os.ReadFile(f.Path); err != nil || string(got) != contents[i] || strings.Contains(f.Path, f.Name) {
				t.Errorf("%+v has %d bytes, %v, want %d", f, len(got), err, len(contents[i]))
			}
			paths = append(paths, f.Path)
		}
		harness.Must(t, os.Remove(m.Deliver.Files[0].Path)) // as a worker does that moves it
		w.say(answer)
	}
	uploading.Wait()
	for _, path := range paths {
		if _, err := os.Stat(filepath.Dir(path)); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("the folder of %s is left: %v", path, err)
		}
	}
}

func oldWorkerGetsAnEvent(t *testing.T, c *client.Client) {
	w := startBridgedWorker(t, c, "")
	w.open(false)
	if line := w.expect(`{"deliver":{"id":1,`, `"timeoutMs"`, `"edrikind":"tunnel"`); strings.Contains(line, `"tunnel":`) {
		t.Errorf("got %s, want no tunnel", line)
	}
	w.say(`{"ack":{"id":1,` + w.effect(1) + `}}`)
	_, err := c.WaitHandled(w.ctx, string(w.typ), 0)
	harness.Must(t, err)
	w.hasMade("1")
}

// The worker writes without reading, while the caller's input fills the worker's pipe.
func workerThatIgnoresItsWindowGoesOn(t *testing.T, c *client.Client) {
	w := startBridgedWorker(t, c, `,"tunnels":1`)
	tunnel := w.open(false)
	w.expect(`{"deliver":{"id":1,`)
	w.say(`{"window":{"id":1,"bytes":1000000000000}}`)
	message := strings.Repeat("x", 100_000)
	go func() { // until the tunnel ends
		for tunnel.Send(message) == nil {
		}
	}()
	written := make(chan error, 1)
	go func() {
		_, err := io.WriteString(w.conn, strings.Repeat(`{"frame":{"id":1,"text":"`+message+`"}}`+"\n", 100)+`{"ack":{"id":1}}`+"\n")
		written <- err
	}()
	w.gets(tunnel, slices.Repeat([]string{message}, 100)...)
	harness.Must(t, errors.Join(<-written, tunnel.Wait()))
	harness.Must(t, w.conn.Close())
}

// startProcess runs a client of the cluster until the test ends.
func startProcess(t *testing.T, name, program, servers string, env []string, args ...string) *cluster.Process {
	t.Helper()
	p := cluster.NewProcess(name, filepath.Join(t.TempDir(), "log"), program, append(env, "EDRI_URL="+servers), args...)
	harness.Must(t, p.Start())
	t.Cleanup(func() {
		if err := p.Kill(); err != nil || t.Failed() {
			t.Errorf("end of %s (%v):\n%s", name, err, harness.Tail(p.LogPath))
		}
	})
	return p
}
