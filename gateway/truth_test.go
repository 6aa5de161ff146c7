package gateway_test

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/server/servertest"
)

// Clients follow pages and events, and connect again at random, to either of two gateways, while keys and
// events change and a gateway is replaced. In the end each page shows the present state, and each client had
// every event once and in order.
func TestPagesAndEventsStayTrue(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	const clients, boards, changes = 50, 5, 100
	c, err := client.New(client.Config{Servers: []string{servertest.Node(t, nil)}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	if _, err := c.EnsureBucket(t.Context(), "truth", client.BucketConfig{}); err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	write(t, filepath.Join(dir, "site.yaml"), `routes:
  GET /{id}: {page: board.html, with: {board: "optional key truth/{id}", seen: "events board/{id}"}}
  GET /{id}/events: {events: "board/{id}"}`)
	write(t, filepath.Join(dir, "pages/board.html"), `<p data-live="count">{{block "count" .}}{{.board.count}}{{end}}</p>
<p data-live="seen">{{block "seen" .}}{{len .seen}}{{end}}</p>{{edri}}`)
	first, _ := openGateway(t, c, dir)
	second, replace := openGateway(t, c, dir)

	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	start := (&visitor{T: t, urls: []string{first}, random: rand.New(rand.NewPCG(0, 0))}).load("/0").last
	var all sync.WaitGroup
	for i := range clients {
		path := "/" + strconv.Itoa(i%boards)
		for kind, follow := range []func(*visitor){
			func(v *visitor) { v.followPage(ctx, path, changes) },
			func(v *visitor) { v.followEvents(ctx, path+"/events", start, changes) },
		} {
			random := rand.New(rand.NewPCG(uint64(i), uint64(kind)))
			all.Go(func() { follow(&visitor{T: t, urls: []string{first, second}, random: random}) })
		}
	}
	for n := 1; n <= changes; n++ {
		for board := range boards {
			id := strconv.Itoa(board)
			_, err := c.Commit(ctx, client.AppendOp("board/"+id, event.ExpectAny, event.Event{ID: strconv.Itoa(n), Source: "/" + id, Type: "board.seen"}))
			if err == nil {
				_, err = c.Bucket("truth").Put(ctx, id, fmt.Appendf(nil, `{"count":%d}`, n), client.PutOptions{})
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		if n == changes/2 {
			replace()
		}
	}
	all.Wait()
}

// openGateway serves a site until the test ends. replace has another gateway take over at the same URL.
func openGateway(t *testing.T, c *client.Client, dir string) (url string, replace func()) {
	t.Helper()
	var serving atomic.Pointer[gateway.Handler]
	replace = func() {
		t.Helper()
		h, err := gateway.Open(c, dir, gateway.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if old := serving.Swap(h); old != nil {
			old.Close()
		}
	}
	replace()
	t.Cleanup(func() { serving.Load().Close() })
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { serving.Load().ServeHTTP(w, r) }))
	t.Cleanup(server.Close)
	return server.URL, replace
}

// visitor is a client of some gateways, who takes one of them at random for each request.
type visitor struct {
	*testing.T
	urls   []string
	random *rand.Rand
}

func (v *visitor) url(path string) string { return v.urls[v.random.IntN(len(v.urls))] + path }

// shownPage is a page as a browser has it: the numbers in its blocks, and the place up to which they are true.
type shownPage struct {
	blocks map[string]int
	last   string
}

var (
	liveBlock = regexp.MustCompile(`<p data-live="(\w+)">(\d*)</p>`)
	lastPlace = regexp.MustCompile(`data-last="([^"]+)"`)
)

func (v *visitor) load(path string) shownPage {
	page := (&shop{url: v.url("")}).do(v, http.MethodGet, path, "", browser...)
	at := lastPlace.FindStringSubmatch(page.text)
	if at == nil {
		v.Fatalf("GET %s: the page has no place: %s", path, page.text)
	}
	shown := shownPage{map[string]int{}, at[1]}
	for _, block := range liveBlock.FindAllStringSubmatch(page.text, -1) {
		shown.blocks[block[1]], _ = strconv.Atoi(block[2]) // empty: 0
	}
	return shown
}

// followPage shows a page until both of its blocks have a number. They never go back.
func (v *visitor) followPage(ctx context.Context, path string, number int) {
	page := v.load(path)
	want := map[string]int{"count": number, "seen": number}
	for !maps.Equal(page.blocks, want) && ctx.Err() == nil {
		for m := range v.messages(ctx, path, page.last) {
			page.last = m.id
			if m.event == "reset" {
				page = v.load(path)
				break
			}
			var news map[string]string
			if err := json.Unmarshal([]byte(m.data), &news); m.data != "" && err != nil {
				v.Errorf("%s: got %q: %v", path, m.data, err)
			}
			for name, html := range news {
				now, _ := strconv.Atoi(html)
				if now < page.blocks[name] {
					v.Errorf("%s: block %s goes from %d back to %d", path, name, page.blocks[name], now)
				}
				page.blocks[name] = now
			}
			if maps.Equal(page.blocks, want) {
				break
			}
		}
	}
	if !maps.Equal(page.blocks, want) {
		v.Errorf("%s shows %v in the end, want %v", path, page.blocks, want)
	}
}

// followEvents takes the events after a place until it has a number of them.
func (v *visitor) followEvents(ctx context.Context, path, last string, number int) {
	got := 0
	for got < number && ctx.Err() == nil {
		for m := range v.messages(ctx, path, last) {
			last = m.id
			if m.data == "" {
				continue
			}
			var e struct{ ID string }
			if err := json.Unmarshal([]byte(m.data), &e); err != nil || m.event != "" || e.ID != strconv.Itoa(got+1) {
				v.Errorf("%s: got %+v after event %d: %v", path, m, got, err)
				return
			}
			if got++; got == number {
				return
			}
		}
	}
	if got < number {
		v.Errorf("%s: got %d events, want %d", path, got, number)
	}
}

// message is one of an event stream.
type message struct{ event, id, data string }

// messages connects to an event stream, and yields some of the messages after a place that have an id.
func (v *visitor) messages(ctx context.Context, path, last string) iter.Seq[message] {
	return func(yield func(message) bool) {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		r, err := http.NewRequestWithContext(ctx, http.MethodGet, v.url(path), nil)
		if err != nil {
			v.Error(err)
			return
		}
		r.Header.Set("Accept", "text/event-stream")
		r.Header.Set("Last-Event-ID", last)
		answer, err := http.DefaultTransport.RoundTrip(r)
		if err != nil {
			return // the gateway is being replaced
		}
		defer answer.Body.Close()
		var m message
		rest := 1 + v.random.IntN(20)
		for lines := bufio.NewScanner(answer.Body); rest > 0 && lines.Scan(); {
			switch name, value, _ := strings.Cut(lines.Text(), ": "); name {
			case "event":
				m.event = value
			case "id":
				m.id = value
			case "data":
				m.data = value
			case "":
				if m.id != "" && !yield(m) {
					return
				}
				m = message{}
				rest--
			}
		}
	}
}
