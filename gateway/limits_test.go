package gateway_test

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/gateway"
)

// pipes is a listener whose connections are in memory, so that their deadlines run on virtual time.
type pipes chan net.Conn

func (p pipes) Accept() (net.Conn, error) {
	if conn, ok := <-p; ok {
		return conn, nil
	}
	return nil, net.ErrClosed
}
func (p pipes) Close() error   { close(p); return nil }
func (p pipes) Addr() net.Addr { return &net.TCPAddr{} }

// withoutCluster returns a gateway for requests that it must refuse by itself.
func withoutCluster(t *testing.T, o gateway.Options) *gateway.Handler {
	t.Helper()
	dir := t.TempDir()
	write(t, filepath.Join(dir, "site.yaml"), "routes: {POST /: {notify: book.signed}}")
	h, err := gateway.Open(nil, dir, o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(h.Close)
	return h
}

func TestSlowClientsAreDisconnected(t *testing.T) {
	t.Parallel()
	const head, body = "POST / HTTP/1.1\r\nHost: shop\r\n", "Content-Length: 100\r\n\r\nby="
	h := withoutCluster(t, gateway.Options{})
	for name, c := range map[string]struct {
		sent, want string
		within     time.Duration
	}{
		"headers":                   {head, "", 6 * time.Second},
		"endless headers":           {head + strings.Repeat("A: b\r\n", 20_000), "HTTP/1.1 431", 6 * time.Second},
		"body":                      {head + body, "HTTP/1.1 408", 31 * time.Second},
		"chunks":                    {head + "Transfer-Encoding: chunked\r\n\r\n5\r\nby", "HTTP/1.1 408", 31 * time.Second},
		"endless chunks":            {head + "Transfer-Encoding: chunked\r\n\r\nffffff\r\n" + strings.Repeat("a", 2<<20), "HTTP/1.1 413", 31 * time.Second},
		"body of a refused request": {head + "Content-Encoding: gzip\r\n" + body, "HTTP/1.1 415", 31 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			server, port := gateway.Server(h, slog.New(slog.DiscardHandler)), make(pipes)
			go func() { _ = server.Serve(port) }()
			defer server.Close()
			ours, theirs := net.Pipe()
			defer ours.Close()
			port <- theirs
			_ = ours.SetDeadline(time.Now().Add(c.within))
			go func() { _, _ = io.WriteString(ours, c.sent) }()
			if got, err := io.ReadAll(ours); err != nil || !strings.HasPrefix(string(got), c.want) {
				t.Errorf("%s: got %.40q, %v; want %q and the end of the connection", name, got, err, c.want)
			}
		})
	}
}

// Some clients, such as Python's urllib, send the whole body before they read the answer.
func TestClientThatSendsALargeBodyFirstGetsTooLarge(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(withoutCluster(t, gateway.Options{}))
	defer server.Close()
	body := make([]byte, 16<<20) // more than the buffers of a connection
	for name, length := range map[string]int64{"with a length": int64(len(body)), "in chunks": -1} {
		t.Run(name, func(t *testing.T) {
			r, err := http.NewRequest("POST", server.URL, bytes.NewReader(body))
			if err != nil {
				t.Fatal(err)
			}
			r.ContentLength = length
			r.Header.Set("Accept-Encoding", "gzip")
			conn, err := net.Dial("tcp", r.Host)
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			_ = conn.SetDeadline(time.Now().Add(20 * time.Second))
			if err := r.Write(conn); err != nil {
				t.Fatalf("send the request: %v", err)
			}
			response, err := http.ReadResponse(bufio.NewReader(conn), r)
			if err != nil {
				t.Fatal(err)
			}
			text, err := io.ReadAll(response.Body)
			if err != nil {
				t.Fatal(err)
			}
			answer{response, string(text)}.want(t, 413, "too_large")
		})
	}
}

func TestEachAddressHasItsRate(t *testing.T) {
	t.Parallel()
	h := withoutCluster(t, gateway.Options{Rate: 1})
	synctest.Test(t, func(t *testing.T) {
		get := func(address string, want int) {
			t.Helper()
			w, r := httptest.NewRecorder(), httptest.NewRequest("GET", "/_edri/edri.js", nil)
			r.RemoteAddr = address
			if h.ServeHTTP(w, r); w.Code != want {
				t.Errorf("%s: got status %d, want %d", address, w.Code, want)
			}
		}
		get("127.0.0.1:1", 200)
		get("127.0.0.1:2", 429)
		get("127.0.0.2:1", 200)
		time.Sleep(time.Second)
		get("127.0.0.1:3", 200)
	})
}

// An upload may take longer than any other request, as long as it keeps its pace.
func TestAnUploadMustKeepItsPace(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	write(t, filepath.Join(dir, "site.yaml"), "routes: {POST /: {request: a.b, max_body: 1GiB, stream: 'a/{missing}'}}")
	h, err := gateway.Open(nil, dir, gateway.Options{Spool: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	const pieces = 20
	for pieceBytes, want := range map[int]string{32 << 10: "HTTP/1.1 422", 8 << 10: "HTTP/1.1 408"} { // 422 comes after the whole body
		synctest.Test(t, func(t *testing.T) {
			server, port := gateway.Server(h, slog.New(slog.DiscardHandler)), make(pipes)
			go func() { _ = server.Serve(port) }()
			defer server.Close()
			ours, theirs := net.Pipe()
			port <- theirs
			var sending sync.WaitGroup
			defer sending.Wait()
			defer ours.Close()
			sending.Go(func() {
				_, err := fmt.Fprintf(ours, "POST / HTTP/1.1\r\nHost: shop\r\nAccept-Encoding: gzip\r\nContent-Length: %d\r\n\r\n", pieces*pieceBytes)
				for i := 0; i < pieces && err == nil; i++ {
					time.Sleep(20 * time.Second)
					_, err = ours.Write(make([]byte, pieceBytes))
				}
			})
			if got, err := bufio.NewReader(ours).ReadString('\n'); !strings.HasPrefix(got, want) {
				t.Errorf("pieces of %d bytes: got %q, %v; want %s", pieceBytes, got, err, want)
			}
		})
	}
}
