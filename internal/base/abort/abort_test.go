package abort

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"
)

func TestTheServerSeesAnEndOnlyWhileTheContextLasts(t *testing.T) {
	t.Parallel()
	ended := make(chan error)
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_ = http.NewResponseController(w).Flush()
		_, err := io.Copy(io.Discard, r.Body)
		ended <- err
	}))
	server.EnableHTTP2 = true
	server.StartTLS()
	defer server.Close()
	for name, c := range map[string]struct{ cancels, closes bool }{
		"close": {closes: true}, "cancel": {cancels: true}, "cancel, then close": {true, true},
	} {
		for range 20 {
			ctx, cancel := context.WithCancel(t.Context())
			body, more := io.Pipe()
			request, _ := http.NewRequestWithContext(ctx, http.MethodPost, server.URL, body)
			response, err := Client{server.Client()}.Do(request)
			if err != nil {
				t.Fatal(err)
			}
			if c.cancels {
				cancel()
			}
			if c.closes {
				_ = more.Close()
			}
			if err := <-ended; (err != nil) != c.cancels {
				t.Errorf("%s: the server's read ends with %v", name, err)
			}
			cancel()
			_ = response.Body.Close()
		}
	}
}

// net/http does not look at the context while it waits for the server to take more of the request.
func TestAStreamThatTheServerDoesNotReadIsResetToo(t *testing.T) {
	t.Parallel()
	reset := make(chan struct{})
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_ = http.NewResponseController(w).Flush()
		<-r.Context().Done()
		close(reset)
	}))
	server.EnableHTTP2 = true
	server.StartTLS()
	defer server.Close()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	body, more := io.Pipe()
	request, _ := http.NewRequestWithContext(ctx, http.MethodPost, server.URL, body)
	go func() { _, _ = more.Write(make([]byte, 8<<20)) }()
	response, err := Client{server.Client()}.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	time.AfterFunc(200*time.Millisecond, cancel) // nothing tells when the write has stalled
	select {
	case <-reset:
	case <-time.After(5 * time.Second):
		t.Error("the stream outlives its context")
	}
}
