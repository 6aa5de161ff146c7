package linger

import (
	"bufio"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"
)

func refuse(w http.ResponseWriter, _ *http.Request) {
	http.Error(w, "no", http.StatusRequestEntityTooLarge)
}

// The client sends no body here, and the server has no deadline.
func TestRefusalIsCompleteBeforeTheBodyArrives(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { Serve(w, r, refuse) }))
	defer server.Close()
	for _, headers := range []string{
		"Content-Length: 9000000", "Content-Length: 9000000\r\nExpect: 100-continue", "Transfer-Encoding: chunked",
	} {
		conn, err := net.Dial("tcp", server.Listener.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		_ = conn.SetDeadline(time.Now().Add(10 * time.Second))
		if _, err := io.WriteString(conn, "POST / HTTP/1.1\r\nHost: m\r\n"+headers+"\r\n\r\n"); err != nil {
			t.Fatal(err)
		}
		response, err := http.ReadResponse(bufio.NewReader(conn), nil)
		if err != nil {
			t.Fatalf("%q: %v", headers, err)
		}
		if text, err := io.ReadAll(response.Body); response.StatusCode != 413 || string(text) != "no\n" || err != nil {
			t.Errorf("%q: got %s, %q, %v; want the whole refusal", headers, response.Status, text, err)
		}
	}
}

// endless is a body that counts the bytes read from it.
type endless int64

func (e *endless) Read(p []byte) (int, error) {
	*e += endless(len(p))
	return len(p), nil
}

func TestEndlessBodyIsDiscardedUpToALimit(t *testing.T) {
	t.Parallel()
	var read endless
	Serve(httptest.NewRecorder(), httptest.NewRequest("POST", "/", &read), refuse)
	if read != MaxBytes {
		t.Errorf("read %d bytes, want %d", read, MaxBytes)
	}
}

func TestErrorAfterTheWholeBodyKeepsTheConnection(t *testing.T) {
	t.Parallel()
	w := httptest.NewRecorder()
	Serve(w, httptest.NewRequest("POST", "/", io.LimitReader(new(endless), 1<<20)), func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		refuse(w, r)
	})
	if got := w.Header().Get("Connection"); w.Code != 413 || got != "" {
		t.Errorf("got status %d and Connection %q, want 413 and none", w.Code, got)
	}
}
