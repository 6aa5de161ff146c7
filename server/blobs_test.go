package server

import (
	"bytes"
	"encoding/json"
	"io"
	"math/rand/v2"
	"net/http"
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core/access"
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
