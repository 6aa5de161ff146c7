package server

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/readrights"
	"github.com/edri-io/edri/server/backups"
)

// letRead sets the streams that the role team may read.
func (g *gate) letRead(streams ...string) {
	g.Helper()
	grant := client.Grant{May: []string{"read"}, Names: map[string][]string{"streams": streams}}
	g.fine(g.admin.SetRole(g.ctx, client.Role{Name: "team", Grants: []client.Grant{grant}}))
}

// wantRead compares the ids of a read's events, or its error's code. It returns the read's or the error's cursor.
func (g *gate) wantRead(c *client.Client, q client.Query, want string) (cursor string) {
	g.Helper()
	q.Type = "sold"
	r := c.OpenRead(g.ctx, q)
	got := ""
	for r.Next() {
		got += r.Event().ID
	}
	cursor = r.Cursor()
	if r.Err() != nil {
		got = string(event.CodeOf(r.Err()))
		_, cursor, _ = strings.Cut(r.Err().Error(), "use the cursor ")
	}
	if got != want {
		g.Errorf("got %q, want %q; error %v", got, want, r.Err())
	}
	return cursor
}

// teamGate has the events 1 to 4 in the streams a/1 and b/1 by turns. The token ann could read both.
func teamGate(t *testing.T, moreStreams ...string) (g *gate, second event.Position) {
	g = newGate(t)
	g.letRead(append(moreStreams, "a/*", "b/*")...)
	g.bind("ann", "team")
	g.put("a/1", "sold", "1")
	second = g.put("b/1", "sold", "2")
	g.put("a/1", "sold", "3")
	g.put("b/1", "sold", "4")
	return g, second
}

func TestAReadThatResumesAtAPositionIsDeniedAfterALoss(t *testing.T) {
	t.Parallel()
	g, second := teamGate(t)
	ann, resumed := g.as("ann"), client.Query{From: second}
	g.letRead("a/*")
	offered := g.wantRead(ann, resumed, "denied")
	g.wantRead(ann, client.Query{Cursor: offered}, "3")
	g.wantRead(ann, client.Query{Cursor: offered, From: second}, "3")

	g.wantRead(ann, client.Query{From: second, StreamPrefix: "a/"}, "3")
	g.wantRead(ann, client.Query{From: second, Stream: "a/1"}, "3")
	g.wantRead(ann, client.Query{From: second, Reverse: true}, "3")
	page := g.wantRead(ann, client.Query{From: 1, Limit: 1}, "1")
	g.wantRead(ann, client.Query{Cursor: page}, "3")
	g.wantRead(ann, client.Query{From: g.put("a/1", "sold", "5")}, "5")
	g.bind("late", "team")
	g.wantRead(g.as("late"), resumed, "35")
	for _, err := range ann.Read(readrights.WithNone(g.ctx), resumed) {
		g.fine(err)
	}

	g.letRead("a/*", "b/*")
	g.wantRead(ann, resumed, "2345")
	g.fine(g.admin.BindRole(g.ctx, "token/ann", access.Operator), g.admin.UnbindRole(g.ctx, "token/ann", "team"))
	g.wantRead(ann, resumed, "denied")
	g.letRead("a/*")
	g.fine(g.admin.BindRole(g.ctx, "token/ann", "team"))
	g.wantRead(ann, client.Query{Cursor: offered}, "denied") // it has accepted only the first loss
}

func TestACursorThatLacksALostPermissionIsDenied(t *testing.T) {
	t.Parallel()
	var many []string
	for i := range 30 {
		many = append(many, fmt.Sprintf("a%0100d", i))
	}
	g, _ := teamGate(t, many...)
	ann := g.as("ann")
	long := g.wantRead(ann, client.Query{Limit: 1}, "1")
	ofEarlierRelease, _, _ := strings.Cut(long, ".")
	g.fine(g.admin.BindRole(g.ctx, access.Anonymous, access.Admin))
	ofOpenCluster := g.wantRead(g.as(""), client.Query{Limit: 1}, "1")
	g.fine(g.admin.UnbindRole(g.ctx, access.Anonymous, access.Admin))
	g.letRead(append(many, "a/*")...)
	g.bind("late", "team")
	for _, c := range []struct{ as, cursor string }{{"ann", long}, {"ann", ofEarlierRelease}, {"late", ofOpenCluster}} {
		offered := g.wantRead(g.as(c.as), client.Query{Cursor: c.cursor}, "denied")
		g.wantRead(g.as(c.as), client.Query{Cursor: offered}, "3")
	}
}

// firstServerSent returns the ids of the greeting and of the first event, or else the status of a refusal.
func (g *gate) firstServerSent(lastID string) (greeting, first string, status int) {
	request := must[*http.Request](g.T)(http.NewRequestWithContext(g.ctx, http.MethodGet, g.URL()+"/v1/events?follow=true&type=sold", nil))
	request.Header.Set("Accept", "text/event-stream")
	request.Header.Set("Authorization", "Bearer "+g.tokens["ann"])
	request.Header.Set("Last-Event-ID", lastID)
	response := must[*http.Response](g.T)(g.http.Do(request))
	defer response.Body.Close()
	for lines := bufio.NewScanner(response.Body); lines.Scan() && !strings.HasPrefix(lines.Text(), "data: "); {
		if id, ok := strings.CutPrefix(lines.Text(), "id: "); ok {
			greeting, first = cmp.Or(greeting, id), id
		}
	}
	return greeting, first, response.StatusCode
}

func TestServerSentEventsAreDeniedOnlyIfTheyBeganBeforeALoss(t *testing.T) {
	t.Parallel()
	g, second := teamGate(t)
	want := func(id string, status int, position event.Position) {
		t.Helper()
		_, next, got := g.firstServerSent(id)
		next, _, _ = strings.Cut(next, "_")
		if got != status || status == http.StatusOK && !strings.HasSuffix(next, "-"+position.String()) {
			t.Errorf("after %s: got %d and %s, want %d and position %d", id, got, next, status, position)
		}
	}
	oldGreeting, oldFirst, _ := g.firstServerSent("")
	g.letRead("a/*")
	want(oldGreeting, http.StatusForbidden, 0)
	want(oldFirst, http.StatusForbidden, 0)
	greeting, first, _ := g.firstServerSent("")
	want(greeting, http.StatusOK, second-1)
	want(first, http.StatusOK, second+1)
	g.letRead("a/*", "b/*")
	want(oldFirst, http.StatusOK, second)
}

func TestARunsStreamThatResumesIsDeniedAfterALoss(t *testing.T) {
	t.Parallel()
	g := newGate(t)
	g.role("ann", "read workflows red,blue")
	g.role("stranger", "read workflows blue")
	before := g.put("a/1", "sold", "1")
	g.terminatedRun("red", "red")
	g.terminatedRun("red", "purged")
	g.terminatedRun("blue", "blue")
	g.role("ann", "read workflows blue")
	ann, stranger := g.as("ann"), g.as("stranger")
	g.fine(g.admin.AppendOutput(g.ctx, "output/purged", event.Event{Source: "/s", Type: "sold"}), g.admin.PurgeStream(g.ctx, "output/purged", 2))

	// Neither caller learns which of these runs exist.
	for _, stream := range []string{"run/red", "output/red", "output/purged", "run/unknown"} {
		resumed := client.Query{Stream: stream, From: before}
		offered := g.wantRead(ann, resumed, "denied")
		g.wantRead(ann, client.Query{Stream: stream, Cursor: offered}, "")
		g.wantRead(stranger, resumed, "")
		g.wantRead(ann, client.Query{Stream: stream, From: 1}, "")
		g.wantRead(ann, client.Query{Stream: stream, From: g.put("a/1", "sold", stream)}, "")
	}
	g.wantRead(ann, client.Query{Stream: "run/blue", From: before}, "")
	g.role("ann", "read workflows red,blue")
	if events := g.read("ann", client.Query{Stream: "run/red", From: before}); len(events) == 0 {
		t.Error("got no history after the permission is back")
	}
}

func TestARestoredClusterKnowsOnlyTheLossesInItsBackup(t *testing.T) {
	t.Parallel()
	g, second := teamGate(t, "c/*")
	g.letRead("a/*", "c/*")
	file := must[*os.File](t)(os.Create(filepath.Join(t.TempDir(), "backup.edri")))
	defer file.Close()
	g.fine(g.admin.Backup(g.ctx, client.BackupOptions{}, func() (io.Writer, error) { return file, nil }))
	g.put("a/1", "sold", "lost")
	g.put("a/1", "sold", "lost too")
	g.letRead("a/*")

	cfg := single(t)
	must[backups.RestoreInfo](t)(backups.Restore(g.ctx, backups.RestoreOptions{Path: file.Name(), DataDir: cfg.DataDir, NodeID: cfg.NodeID, RaftAdvertise: cfg.RaftListen}))
	g.restartWith(cfg, Options{})
	ann, reused := g.as("ann"), g.put("c/1", "sold", "5")
	g.wantRead(ann, client.Query{From: second}, "denied")
	g.wantRead(ann, client.Query{From: reused}, "5")
	g.letRead("a/*")
	g.wantRead(ann, client.Query{From: reused}, "denied")
}
