package server

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
)

func randomBytes(size int) []byte {
	data := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{byte(size)}).Read(data)
	return data
}

func (g *gate) wantBlob(c *client.Client, id string, want []byte) {
	g.Helper()
	content, err := c.OpenBlob(g.ctx, id)
	if err != nil {
		g.Fatal(err)
	}
	if got, err := io.ReadAll(content); err != nil || !bytes.Equal(got, want) {
		g.Fatalf("blob %s: got %d bytes and %v, want %d equal bytes", id, len(got), err, len(want))
	}
}

func TestBlobsPassBetweenHTTPAndTheClient(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	for _, size := range []int{0, 1, 256 << 10, 9<<20 + 1} { // the last is above the limit of other requests
		data := randomBytes(size)
		status, answer := g.send(g.ctx, access.Admin, http.MethodPut, "/v1/blobs/docs/a%20b", "text/html", data)
		var got client.Blob
		if err := json.Unmarshal([]byte(answer), &got); err != nil || status != http.StatusCreated {
			t.Fatalf("put of %d bytes: status %d, %s", size, status, answer)
		}
		if !strings.HasPrefix(got.ID, "docs/a b/") || got.Size != int64(size) || got.Type != "text/html" {
			t.Errorf("put of %d bytes: got %+v", size, got)
		}
		g.wantBlob(g.admin, got.ID, data)
		put, err := g.admin.PutBlob(g.ctx, "other", bytes.NewReader(data), client.BlobOptions{})
		if err != nil {
			t.Fatal(err)
		}
		if status, answer := g.send(g.ctx, access.Admin, http.MethodGet, "/v1/blobs/"+put.ID, "", nil); status != http.StatusOK || answer != string(data) {
			t.Errorf("get of %d bytes: status %d with %d bytes", size, status, len(answer))
		}
	}
}

func TestADownloadHasRangesAndCannotRunAsAPage(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	b, err := g.admin.PutBlob(g.ctx, "page", strings.NewReader("<script>1</script>"), client.BlobOptions{Type: "text/html"})
	if err != nil {
		t.Fatal(err)
	}
	request, err := http.NewRequestWithContext(g.ctx, http.MethodGet, g.URL()+"/v1/blobs/"+b.ID, nil)
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("Authorization", "Bearer "+g.tokens[access.Admin])
	request.Header.Set("Range", "bytes=1-6")
	response, err := g.http.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	h := response.Header
	if err != nil || string(body) != "script" || h.Get("Content-Disposition") != "attachment" || h.Get("Content-Security-Policy") != "sandbox" {
		t.Errorf("got %q, %v with %v", body, err, h)
	}
}

func TestARoleReachesOnlyTheBlobsThatItNames(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	g.must(access.Admin, "Access/SetRole", `{"name":"acme","grants":[{"may":["read","write"],"names":[{"object":"blobs","names":["acme/*"]}]}]}`)
	g.bind("acme", "acme")
	acme := g.as("acme")
	own, err := acme.PutBlob(g.ctx, "acme", strings.NewReader("own"), client.BlobOptions{})
	if err != nil {
		t.Fatal(err)
	}
	g.wantBlob(acme, own.ID, []byte("own"))
	foreign, err := g.admin.PutBlob(g.ctx, "acme2", strings.NewReader("foreign"), client.BlobOptions{})
	if err != nil {
		t.Fatal(err)
	}
	_, put := acme.PutBlob(g.ctx, "acme2", strings.NewReader("x"), client.BlobOptions{})
	_, get := acme.OpenBlob(g.ctx, foreign.ID)
	for call, err := range map[string]error{"put": put, "get": get, "delete": acme.DeleteBlob(g.ctx, foreign.ID)} {
		if event.CodeOf(err) != event.CodeDenied {
			t.Errorf("%s: got %v, want denied", call, err)
		}
	}
	for b, err := range acme.Blobs(g.ctx, "") {
		if err != nil || b.ID != own.ID {
			t.Errorf("the list has %s, %v", b.ID, err)
		}
	}
}

func TestNearlyFullBlobsRaiseAnAlarmUntilOneIsDeleted(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	alarmed := func() (string, error) {
		status, err := g.admin.Status(g.ctx)
		return fmt.Sprint("alarm: ", strings.Contains(fmt.Sprint(status.Alarms), "blobs use 80% of their quota")), err
	}
	g.fine(g.admin.SetBlobQuota(g.ctx, 1000))
	b, err := g.admin.PutBlob(g.ctx, "doc", bytes.NewReader(randomBytes(800)), client.BlobOptions{})
	g.fine(err)
	g.shows("alarm: true", alarmed)
	g.fine(g.admin.DeleteBlob(g.ctx, b.ID))
	g.shows("alarm: false", alarmed)
}

func TestAHeldFeatureLevelRefusesBlobs(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	cfg := single(t)
	cfg.HoldFeatureLevel = true
	g := newGateOf(t, cfg)
	_, err := g.admin.PutBlob(g.ctx, "doc", strings.NewReader("x"), client.BlobOptions{})
	if event.CodeOf(err) != event.CodeInvalid || !strings.Contains(err.Error(), "level 8") {
		t.Errorf("got %v", err)
	}
}

func TestTheConsoleShowsNoChunks(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	_, err := g.admin.PutBlob(g.ctx, "doc", strings.NewReader("private words"), client.BlobOptions{Type: "text/plain"})
	g.fine(err)
	chunk, err := g.admin.Stream(g.ctx, "edri/blobs", client.ReadOptions{})
	g.fine(err)
	g.put("orders", "order.placed", "1")
	user := g.logIn(g.URL(), g.tokens[access.Admin])
	for path, want := range map[string]string{
		"/console/events": "order.placed", "/console/events?stream=edri/blobs": "edri/blobs", fmt.Sprint("/console/event?position=", chunk.Position): "a part of a blob",
	} {
		_, page := user.request(http.MethodGet, g.URL()+path, nil)
		if !strings.Contains(page, want) || strings.Contains(page, "edri.blob.chunk") || strings.Contains(page, "private words") {
			t.Errorf("%s shows a chunk, or lacks %q:\n%s", path, want, page)
		}
	}
}
