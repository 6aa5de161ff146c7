package gateway_test

import (
	"context"
	"net/http/httptest"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/gateway"
	"github.com/edri-io/edri/internal/base/slow"
)

func TestChangesOfASiteAreServedOnceTheyAreGood(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	dir := t.TempDir()
	page, routes := filepath.Join(dir, "pages/a.html"), filepath.Join(dir, "site.yaml")
	write(t, page, "first")
	write(t, routes, "routes: {GET /: {page: a.html}}")
	c, err := client.New(client.Config{}) // which nobody needs
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	h, err := gateway.Open(c, dir, gateway.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer h.Close()
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	running.Go(func() { h.Follow(ctx) })

	await := func(path, text string) {
		t.Helper()
		got := ""
		for range 1000 {
			w := httptest.NewRecorder()
			h.ServeHTTP(w, httptest.NewRequest("GET", path, nil))
			if got = w.Body.String(); got == text {
				return
			}
			time.Sleep(10 * time.Millisecond)
		}
		t.Fatalf("got %q to the end, want %q", got, text)
	}
	await("/", "first")
	write(t, page, "{{")
	write(t, routes, "routes: {GET /: {page: a.html}, GET /b: {page: a.html}}")
	time.Sleep(time.Second) // a wrong version would be served by then
	await("/", "first")
	write(t, page, "second")
	await("/b", "second")
}
