package server

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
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

// After a restore, the same start makes a run with the same cause and another generated id, as a second start does here.
func TestABlobOfARunWithAGeneratedIDKeepsLaterEffectIDs(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	render := workflows.NewStep("render", func(ctx context.Context, name string) (workflows.Blob, error) {
		if name != "" {
			name = workflows.StepRunID(ctx) + name
		}
		return workflows.PutBlob(ctx, name, strings.NewReader("invoice"), workflows.BlobOptions{})
	})
	pay := workflows.NewStep("pay", func(ctx context.Context, _ []workflows.Blob) (string, error) { return workflows.EffectID(ctx), nil })
	bill := workflows.Define("bill", 1, func(ctx workflows.Context, _ string) (string, error) {
		invoice, invoiceErr := render.Do(ctx, "")
		page, pageErr := render.Do(ctx, "/pages/1")
		if err := errors.Join(invoiceErr, pageErr); err != nil {
			return "", err
		}
		return pay.Do(ctx, []workflows.Blob{invoice, page})
	})
	g.workAs(access.Admin, bill)
	var runs, keys []string
	for _, cause := range []string{"invoice-7", "invoice-7", "invoice-8"} {
		started := must[workflows.RunOf[string]](t)(bill.Start(g.ctx, g.admin, "", workflows.StartOptions{Cause: cause}))
		runs, keys = append(runs, started.ID()), append(keys, must[string](t)(started.Result(g.ctx)))
	}
	if keys[0] != keys[1] || keys[0] == keys[2] {
		t.Errorf("the effect ids are %q, want only the first two equal", keys)
	}

	// A put that knows the digest finds the blob under the same name, and reads nothing.
	known := client.BlobOptions{SHA256: fmt.Sprintf("%x", sha256.Sum256([]byte("invoice")))}
	invoice := must[client.Blob](t)(g.admin.PutBlob(g.ctx, runs[1], iotest.ErrReader(io.ErrClosedPipe), known))
	g.wantBlob(g.admin, invoice.ID, []byte("invoice"))

	// An erasure finds the blobs by a filter for their run, and by that run's id. Two runs share two of the blobs.
	filtered := g.admin.Owner("customer/a")
	filtered.Runs = fmt.Sprintf("id = %q", runs[0])
	for i, owner := range []client.Owner{filtered, g.admin.Owner(runs[1]), g.admin.Owner(runs[2])} {
		must[client.OwnerErasure](t)(owner.Erase(g.ctx, client.RefuseOpenRuns))
		if left, want := must[client.BlobUsage](t)(g.admin.BlobUsage(g.ctx)).Blobs, int64(4-2*i); left != want {
			t.Errorf("the erasure of %s has left %d blobs, want %d", owner.Name, left, want)
		}
	}
}

func TestABlobOfARunThatASubscriptionStartsIsNamedWithoutItsPosition(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g, put := newGate(t), make(chan [2]string, 2)
	render := workflows.NewStep("render", func(ctx context.Context, _ string) (string, error) {
		invoice, err := workflows.PutBlob(ctx, "", strings.NewReader("invoice"), workflows.BlobOptions{})
		put <- [2]string{workflows.StepRunID(ctx), invoice.ID}
		return "", err
	})
	child := workflows.Define("child", 1, render.Do)
	bill := workflows.Define("bill", 1, func(ctx workflows.Context, _ int) (string, error) { return child.RunChild(ctx, "") })
	g.workAs(access.Admin, bill, child)
	g.startFlow(child, "customer/3/17", "")
	if chosen := <-put; !strings.HasPrefix(chosen[1], "customer/3/17/") {
		t.Errorf("the run %s has put %s", chosen[0], chosen[1])
	}
	placed := event.Filter{Exact: map[string]string{"type": "order.placed"}}
	g.fine(g.admin.Subscribe(g.ctx, event.Subscription{Name: "billing", Filter: placed, Target: &event.Target{StartWorkflow: "bill"}}, managers.Start{Now: true}))
	g.put("orders", "order.placed", "7")
	generated := <-put
	_, key, _ := strings.Cut(string(g.read(access.Admin, client.Query{Stream: "run/" + generated[0]})[0].Data), `"key":"`)
	if want := fmt.Sprintf("billing/%.32s/%x", key, sha256.Sum256([]byte("invoice"))); generated[1] != want {
		t.Errorf("the run %s has put %s, want %s", generated[0], generated[1], want)
	}
}
