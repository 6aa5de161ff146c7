package live

import (
	"bufio"
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/freeport"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/server/servertest"
)

// Clients of two gateways reconnect at random, to either of them, while events come. Each gets every
// event once and in order. The memory is so small that many resumes read the journal, and one hub has to
// follow more and more streams.
func TestNobodyMissesOrDoublesAnEvent(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	const clients, events = 20, 3000
	a := newSite(t, Config{Memory: 50 * entryBytes, Beat: 5 * time.Millisecond})
	b := siteOn(t, a.node, Config{Memory: 50 * entryBytes, Beat: 5 * time.Millisecond})
	start := a.append("orders", 1, 1)
	var all sync.WaitGroup
	for range clients {
		all.Go(func() {
			last := start.String()
			for got := 1; got < events; {
				url := []string{a.url, b.url}[rand.N(2)]
				r := follow(t, url+"/?prefix=order", last)
				for range 1 + rand.N(300) {
					if got == events {
						break
					}
					if n := r.number(); n != got+1 {
						t.Errorf("got event %d after %d", n, got)
						return
					}
					got++
				}
				last = r.last
				r.conn.Close()
			}
		})
	}
	for first := 2; first <= events; {
		n := min(1+rand.N(40), events+1-first)
		a.append("orders", first, n)
		a.append("others", first, 1)
		if rand.N(4) == 0 { // a kind of channel that the hub does not follow yet
			follow(t, fmt.Sprintf("%s/?prefix=%d/", b.url, first), "").beginning()
		}
		first += n
	}
	all.Wait()
}

func TestASlowClientDelaysNobody(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	s := newSite(t, Config{})
	slow, quick := follow(t, s.url+"/?stream=orders", ""), follow(t, s.url+"/?stream=orders", "")
	slow.beginning()
	quick.beginning()
	large := event.Event{Source: "/orders", Type: "test.made", Data: make([]byte, 50_000)}
	const events = 30 // more than a socket takes
	for n := range events {
		large.ID = string(rune('a' + n))
		if _, err := s.client.Append(testContext(t), "orders", event.ExpectAny, large); err != nil {
			t.Fatal(err)
		}
		if m, ok := quick.next(); !ok || !strings.Contains(m.data, `"id":"`+large.ID) {
			t.Fatalf("event %d: got %.100s", n, m.data)
		}
	}
	for n := range events {
		if m, ok := slow.next(); !ok || !strings.Contains(m.data, `"id":"`+string(rune('a'+n))) {
			t.Fatalf("slow client, event %d: got %.100s", n, m.data)
		}
	}
}

func TestClientsOfHTTP2HaveTheSame(t *testing.T) {
	t.Parallel()
	s := newSite(t, Config{Beat: 10 * time.Millisecond})
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s.hub.ServeEvents(w, r, Options{}, Stream("orders"))
	}))
	server.EnableHTTP2 = true
	server.StartTLS()
	t.Cleanup(server.Close)
	start := s.append("orders", 1, 2)
	ctx, cancel := context.WithCancel(testContext(t))
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, server.URL+"/?last="+start.String(), nil)
	if err != nil {
		t.Fatal(err)
	}
	response, err := server.Client().Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if response.ProtoMajor != 2 || response.Header.Get("Content-Type") != "text/event-stream" {
		t.Errorf("got protocol %s, header %v", response.Proto, response.Header)
	}
	r := &reader{t: t, lines: bufio.NewScanner(response.Body)}
	for first := 3; first < 100; first += 10 {
		s.append("orders", first, 10)
		r.wantNumbers(first, first+9)
	}
	cancel()
	s.awaitRooms(0)
}

// awaitRooms waits until the hub has so many rooms.
func (s *site) awaitRooms(want int) {
	s.t.Helper()
	ctx := testContext(s.t)
	for len(s.hub.allRooms()) != want {
		select {
		case <-time.After(time.Millisecond):
		case <-ctx.Done():
			s.t.Fatalf("the hub has %d rooms, want %d", len(s.hub.allRooms()), want)
		}
	}
}

func TestConnectionsEnd(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	s := newSite(t, Config{Beat: 10 * time.Millisecond})
	s.append("others", 1, 1) // waits for the node; a hub that lags would send an order to the clients below
	gone := follow(t, s.url+"/?stream=orders", "")
	gone.beginning()
	s.awaitRooms(1)
	gone.conn.Close()
	s.awaitRooms(0)

	short := follow(t, s.serve(func(w http.ResponseWriter, r *http.Request) {
		s.hub.ServeEvents(w, r, Options{Lasts: 30 * time.Millisecond}, Stream("orders"))
	})+"/", "")
	if m, ok := short.next(); ok || short.lines.Err() != nil {
		t.Errorf("got %v and %v, want the end", m, short.lines.Err())
	}
	s.awaitRooms(0)

	last := follow(t, s.url+"/?stream=orders", "")
	last.beginning()
	s.awaitRooms(1)
	s.hub.Close()
	if m, ok := last.next(); ok || last.lines.Err() != nil {
		t.Errorf("got %v and %v after Close, want the end", m, last.lines.Err())
	}
	// Any other status would end an EventSource for good.
	if late := follow(t, s.url+"/?stream=orders", ""); late.status != http.StatusOK || !late.lines.Scan() || !strings.HasPrefix(late.lines.Text(), "retry: ") {
		t.Errorf("got status %d and %q after Close, want 200 and a time to come back", late.status, late.lines.Text())
	}
}

func TestAClientOutlivesARestartOfTheNode(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	settings := map[string]string{"data-dir": t.TempDir() + "/node", "listen": freeAddress(t), "raft-listen": freeAddress(t)}
	settings["peers"] = "n1=" + settings["raft-listen"]
	s := siteOn(t, "http://"+settings["listen"], Config{})
	var r *reader
	var start ID
	for n := range 3 {
		t.Run("life", func(inner *testing.T) { // the node ends with it
			servertest.Node(inner, settings)
			s.t = inner
			at := s.append("orders", 10*n+1, 10)
			if n == 0 {
				start = at
				r = follow(t, s.url+"/?stream=orders", at.String())
				return
			}
			r.t = inner
			r.wantNumbers(10*n+1, 10*n+10)
			follow(inner, s.url+"/?stream=orders", start.String()).wantNumbers(11, 10*n+10)
			restarted := siteOn(inner, s.node, Config{}) // a gateway with an empty memory
			follow(inner, restarted.url+"/?stream=orders", start.String()).wantNumbers(11, 10*n+10)
		})
	}
}

func freeAddress(t *testing.T) string {
	address, err := freeport.Address()
	if err != nil {
		t.Fatal(err)
	}
	return address
}
