package gateway_test

import (
	"context"
	"errors"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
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
	dir := filepath.Join(t.TempDir(), "site")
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
		t.Fatalf("got %.80q to the end, want %.80q", got, text)
	}
	await("/", "first")
	write(t, page, "{{")
	write(t, routes, "routes: {GET /: {page: a.html}, GET /b: {page: a.html}}")
	time.Sleep(time.Second) // a wrong version would be served by then
	await("/", "first")
	write(t, page, "second")
	await("/b", "second")

	// A reproducible build gives each version of a file the same modification time.
	for _, text := range []string{"price 1", "price 2"} {
		write(t, page, text)
		if err := os.Chtimes(page, time.Time{}, time.Unix(1, 0)); err != nil {
			t.Fatal(err)
		}
		await("/", text)
	}

	// A deploy replaces the folder with an identical copy.
	large := strings.Repeat("x", 3<<20)
	write(t, filepath.Join(dir, "static/large"), large)
	write(t, routes, "routes: {GET /: {page: a.html}}\nstatic: {/s/: static}")
	await("/s/large", large)
	if err := errors.Join(os.CopyFS(dir+".new", os.DirFS(dir)), os.RemoveAll(dir), os.Rename(dir+".new", dir)); err != nil {
		t.Fatal(err)
	}
	await("/s/large", large)
}
