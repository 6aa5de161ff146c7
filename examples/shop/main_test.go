package main

import (
	"fmt"
	"html"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/gateway"
	"github.com/edri-io/edri/server/servertest"
)

// openShop serves the site without its handlers. It returns a function that sends a form, or else a GET.
func openShop(t *testing.T) (*client.Client, func(path, form string) (status int, page string)) {
	cluster, err := client.New(client.Config{Servers: []string{servertest.Node(t, nil)}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cluster.Close() })
	site, err := gateway.Open(cluster, ".", gateway.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(site.Close)
	return cluster, func(path, form string) (int, string) {
		r, w := httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, strings.NewReader(form)), httptest.NewRecorder()
		r.Header.Set("Accept", "text/html")
		if form != "" {
			r.Method = http.MethodPost
			r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		}
		site.ServeHTTP(w, r)
		return w.Code, w.Body.String()
	}
}

func TestAnOrderNeedsANameAndAnItem(t *testing.T) {
	t.Parallel()
	_, load := openShop(t)
	for _, form := range []string{"name=+++&item=tea", "name=Ann&item=%09"} {
		if status, page := load("/", form); status != http.StatusUnprocessableEntity || !strings.Contains(page, "must not be empty") {
			t.Errorf("%s: got %d: %s", form, status, page)
		}
	}
}

func TestTheListBeginsWithTheNewestOrderAndReachesAll(t *testing.T) {
	t.Parallel()
	cluster, load := openShop(t)
	if _, err := cluster.EnsureBucket(t.Context(), "shop", client.BucketConfig{}); err != nil {
		t.Fatal(err)
	}
	const orders, writers = 1100, 50
	var writing sync.WaitGroup
	for w := range writers {
		writing.Go(func() {
			for id := w + 1; id <= orders; id += writers {
				if _, err := cluster.Bucket("shop").Put(t.Context(), fmt.Sprintf("orders/%08d", id), []byte(`{"name":"Ann"}`), client.PutOptions{}); err != nil {
					t.Error(err)
				}
			}
		})
	}
	writing.Wait()

	ids, older := regexp.MustCompile(`href="/orders/(\d+)"`), regexp.MustCompile(`rel="next" href="([^"]+)"`)
	want := orders
	for next := []string{"", "/"}; next != nil; {
		_, page := load(html.UnescapeString(next[1]), "")
		for _, id := range ids.FindAllStringSubmatch(page, -1) {
			if id[1] != fmt.Sprintf("%08d", want) {
				t.Fatalf("got the order %s, want %d", id[1], want)
			}
			want--
		}
		next = older.FindStringSubmatch(page)
	}
	if want != 0 {
		t.Errorf("the pages lack %d orders", want)
	}
}
