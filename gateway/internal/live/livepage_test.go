package live_test

import (
	"bufio"
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/gateway/internal/live"
	"github.com/edri-io/edri/server/servertest"
)

// shop serves the pages of the example from a real node, and returns a function that changes the
// status of order 1.
func shop(t *testing.T) (url string, set func(status string)) {
	t.Helper()
	c, err := client.New(client.Config{Servers: []string{servertest.Node(t, nil)}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	if _, err := c.CreateBucket(t.Context(), "shop", client.BucketConfig{}); err != nil {
		t.Fatal(err)
	}
	hub := live.New(live.Config{Client: c})
	t.Cleanup(hub.Close)
	server := httptest.NewServer(orders(c, hub))
	t.Cleanup(server.Close)
	set = func(status string) {
		t.Helper()
		if _, err := c.Bucket("shop").Put(t.Context(), "orders/1", []byte(status), client.PutOptions{}); err != nil {
			t.Fatal(err)
		}
	}
	set("new")
	return server.URL, set
}

func get(t *testing.T, url string) io.Reader {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	t.Cleanup(cancel)
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { response.Body.Close() })
	if response.StatusCode != http.StatusOK {
		t.Fatalf("%s: got %s", url, response.Status)
	}
	return response.Body
}

var scriptTag = regexp.MustCompile(`data-events="([^"]+)" data-last="([^"]+)"`)

// A key changes after the page was made and before its stream begins, and again later.
func TestAPageShowsEveryChange(t *testing.T) {
	t.Parallel()
	url, set := shop(t)
	html, err := io.ReadAll(get(t, url+"/orders/1"))
	if err != nil {
		t.Fatal(err)
	}
	tag := scriptTag.FindSubmatch(html)
	if tag == nil || !strings.Contains(string(html), `<p data-live="status">new</p>`) {
		t.Fatalf("got the page %s", html)
	}
	set("paid <b>")
	lines := bufio.NewScanner(get(t, url+string(tag[1])+"?last="+string(tag[2])))
	for _, want := range []string{`{"status":"paid &lt;b&gt;"}`, `{"status":"shipped"}`} {
		for lines.Scan() && !strings.HasPrefix(lines.Text(), "data: ") {
		}
		if got := strings.TrimPrefix(lines.Text(), "data: "); got != want {
			t.Fatalf("got %q and %v, want %s", got, lines.Err(), want)
		}
		set("shipped")
	}
}
