package server

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
)

// limited makes a token whose principal may do much, but not at once.
func (g *gate) limited(name string, limit client.RoleLimit) {
	g.Helper()
	if err := g.admin.SetRole(g.ctx, client.Role{Name: name, Limit: limit}); err != nil {
		g.Fatal(err)
	}
	g.bind(name, name, "writer")
}

func TestARoleAtItsLimitIsOverloaded(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	g.limited("slow", client.RoleLimit{Requests: 1})
	g.bind("quick", "writer")
	ask := func(token, path string) *http.Response {
		request, err := http.NewRequestWithContext(g.ctx, http.MethodGet, g.URL()+path, nil)
		if err != nil {
			t.Fatal(err)
		}
		request.Header.Set("Authorization", "Bearer "+g.tokens[token])
		response, err := g.http.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		_ = response.Body.Close()
		return response
	}
	const path = "/v1/events?stream=s"
	var refused *http.Response
	for range 100 { // a slow machine may take a second for some
		if refused = ask("slow", path); refused.StatusCode != http.StatusOK {
			break
		}
	}
	if refused.StatusCode != http.StatusServiceUnavailable || refused.Header.Get("Retry-After") == "" {
		t.Errorf("beyond the limit: %d, to be repeated after %q s", refused.StatusCode, refused.Header.Get("Retry-After"))
	}
	for range 5 {
		if r := ask("slow", "/livez"); r.StatusCode != http.StatusOK {
			t.Errorf("whether the node lives: %d", r.StatusCode)
		}
		if r := ask("quick", path); r.StatusCode != http.StatusOK {
			t.Errorf("another role: %d", r.StatusCode)
		}
	}
	if _, err := g.as("slow").Status(g.ctx); err != nil {
		t.Errorf("the status, by which clients find the leader: %v", err)
	}
}

func TestEachCommitOfARequestCountsForTheLimit(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	g.limited("slow", client.RoleLimit{Requests: 5})
	g.bind("quick", "writer")
	commits := make([]string, 200)
	for i := range commits {
		commits[i] = fmt.Sprintf(`{"session":99,"sequence":%d}`, i+1)
	}
	results := func(as string) int {
		_, answer := g.ask(as, "Commits/CommitMany", `{"commits":[`+strings.Join(commits, ",")+`]}`)
		return strings.Count(answer, `"sequence"`)
	}
	if got := results("slow"); got < 2 || got > 100 {
		t.Errorf("with a limit: got %d results, want about 5", got)
	}
	if got := results("quick"); got != len(commits) {
		t.Errorf("without a limit: got %d results, want %d", got, len(commits))
	}
}

// The client needs no help to keep to a limit, be it of requests or of bytes, also where all goes
// over one long stream.
func TestTheClientKeepsToTheLimitOfItsRole(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	for name, c := range map[string]struct {
		limit  client.RoleLimit
		events int
		bytes  int // of each
	}{
		"requests": {client.RoleLimit{Requests: 50}, 150, 1},
		"bytes":    {client.RoleLimit{Bytes: 64 << 10}, 12, 16 << 10},
	} {
		g.limited(name, c.limit)
		slow := g.as(name)
		began := time.Now()
		var writers sync.WaitGroup
		for range 3 {
			writers.Go(func() {
				for range c.events / 3 {
					e := event.Event{Type: "t", Source: "/t", Data: []byte(strings.Repeat("a", c.bytes))}
					if _, err := slow.Append(g.ctx, name, event.ExpectAny, e); err != nil {
						t.Errorf("limit of %s: %v", name, err)
						return
					}
				}
			})
		}
		writers.Wait()
		// Three seconds' worth, of which one may come at once, and the last is not waited for.
		if took := time.Since(began); took < time.Second {
			t.Errorf("limit of %s: it holds nothing back: %v", name, took)
		}
		read := 0
		for _, err := range slow.Read(g.ctx, client.Query{Stream: name}) {
			if err != nil {
				t.Fatalf("limit of %s: %v", name, err)
			}
			read++
		}
		if read != c.events {
			t.Errorf("limit of %s: %d events were read, want %d", name, read, c.events)
		}
	}
}
