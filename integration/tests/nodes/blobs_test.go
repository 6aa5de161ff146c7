package nodes_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
)

// blobContent returns bytes that do not compress.
func blobContent(seed byte, size int) []byte {
	data := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{seed}).Read(data)
	return data
}

func wantBlob(t *testing.T, ctx context.Context, api *client.Client, id string, want []byte) {
	t.Helper()
	content, err := api.OpenBlob(ctx, id)
	harness.Must(t, err)
	if got, err := io.ReadAll(content); err != nil || !bytes.Equal(got, want) {
		t.Fatalf("blob %s: got %d bytes and %v, want %d equal bytes", id, len(got), err, len(want))
	}
}

// pausing returns a reader of the data that calls do in the middle.
func pausing(data []byte, do func()) io.Reader {
	return io.MultiReader(bytes.NewReader(data[:len(data)/2]), calling(do), bytes.NewReader(data[len(data)/2:]))
}

// calling is an empty reader that calls a function.
type calling func()

func (do calling) Read([]byte) (int, error) {
	do()
	return 0, io.EOF
}

func TestABlobIsWholeOrAbsentWhenTheLeaderIsKilled(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	ctx, c := harness.Within(t, 3*time.Minute), harness.Start(t, 3)
	leader := harness.Leader(t, c)
	api := harness.Connect(t, c.URLs()...)
	contents := map[string][]byte{"client": blobContent(1, 6<<20), "follower": blobContent(2, 6<<20), "leader": blobContent(3, 6<<20)}
	var halfway, puts sync.WaitGroup
	goOn := make(chan struct{})
	halfway.Add(len(contents))
	content := func(name string) io.Reader { return pausing(contents[name], func() { halfway.Done(); <-goOn }) }
	post := func(url, name string, body io.Reader) error {
		response, err := http.Post(url+"/v1/blobs/"+name, "application/pdf", body)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		if answer, _ := io.ReadAll(response.Body); response.StatusCode != http.StatusCreated {
			return fmt.Errorf("put over HTTP: %s", answer)
		}
		return nil
	}
	var byClient, atFollower, atLeader error
	killed := make(chan struct{})
	puts.Go(func() { _, byClient = api.PutBlob(ctx, "client", content("client"), client.BlobOptions{}) })
	puts.Go(func() { atFollower = post(c.Followers(leader)[0].URL(), "follower", content("follower")) })
	puts.Go(func() {
		atLeader = post(leader.URL(), "leader", io.MultiReader(content("leader"), calling(func() { <-killed })))
	})
	halfway.Wait()
	close(goOn) // so that chunks are in flight
	harness.Must(t, leader.Kill())
	close(killed)
	puts.Wait()
	harness.Must(t, errors.Join(byClient, atFollower))
	if atLeader == nil {
		t.Error("the put at the killed node has succeeded")
	}

	harness.Must(t, errors.Join(c.KillAll(), c.StartAll(ctx), c.WaitReady(ctx)))
	for _, n := range c.Nodes() {
		at, names := harness.Connect(t, n.URL()), []string{}
		for b, err := range at.Blobs(ctx, "") {
			harness.Must(t, err)
			name, _, _ := strings.Cut(b.ID, "/")
			wantBlob(t, ctx, at, b.ID, contents[name])
			names = append(names, name)
		}
		if got := strings.Join(names, " "); got != "client follower" {
			t.Errorf("%s has the blobs %q", n.Name, got)
		}
	}
}

func TestBlobsComeBackWithABackupAndFromTheArchive(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	archive, backup := t.TempDir(), filepath.Join(t.TempDir(), "backup.edri")
	ctx, c := harness.Within(t, 3*time.Minute), harness.Start(t, 1, "--archive", archive, "--archive-lag", "100ms", "--segment-bytes", "1MiB")
	n, data := c.Nodes()[0], blobContent(1, 3<<20)
	api := harness.Connect(t, n.URL())
	first, err := api.PutBlob(ctx, "first", bytes.NewReader(data), client.BlobOptions{})
	harness.Must(t, err)
	second, err := api.PutBlob(ctx, "second", pausing(data, func() {
		if out := harness.Edri(t, n.URL(), nil, "backup", backup); out.Code != 0 {
			t.Fatal(out.Stderr)
		}
	}), client.BlobOptions{})
	harness.Must(t, err)
	_, err = n.Terminate(ctx) // it uploads the rest of its log first
	harness.Must(t, err)

	restore := func(from ...string) *client.Client {
		harness.Must(t, os.RemoveAll(n.DataDir))
		harness.Must(t, c.Restore(ctx, n, from...))
		harness.Must(t, errors.Join(c.StartAll(ctx), c.WaitReady(ctx)))
		return harness.Connect(t, n.URL())
	}
	api = restore("--archive", archive)
	wantBlob(t, ctx, api, first.ID, data)
	wantBlob(t, ctx, api, second.ID, data)
	harness.Must(t, n.Kill())
	api = restore(backup)
	wantBlob(t, ctx, api, first.ID, data)
	if _, err := api.OpenBlob(ctx, second.ID); event.CodeOf(err) != event.CodeNotFound {
		t.Errorf("the blob that was half uploaded at the backup: got %v, want not_found", err)
	}
}

func TestDeletingABlobFreesItsSpaceAndSparesTheOthers(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	ctx, c := harness.Within(t, 3*time.Minute), harness.Start(t, 1, "--segment-bytes", "2MiB")
	api, kept := harness.Connect(t, c.URLs()...), blobContent(1, 1<<20)
	used := func() (size int64) {
		files, err := filepath.Glob(filepath.Join(c.Nodes()[0].DataDir, "data-*", "journal", "*.seg"))
		harness.Must(t, err)
		for _, file := range files {
			if info, err := os.Stat(file); !errors.Is(err, fs.ErrNotExist) {
				harness.Must(t, err)
				size += info.Size()
			}
		}
		return size
	}
	stays, err := api.PutBlob(ctx, "stays", bytes.NewReader(kept), client.BlobOptions{})
	harness.Must(t, err)
	goes, err := api.PutBlob(ctx, "goes", bytes.NewReader(blobContent(2, 16<<20)), client.BlobOptions{})
	harness.Must(t, err)
	harness.WaitUntil(t, ctx, func() bool { return used() > 17<<20 })
	harness.Must(t, api.DeleteBlob(ctx, goes.ID))
	harness.WaitUntil(t, ctx, func() bool { return used() < 10<<20 })

	// An erasure rewrites the files once more, here under a rule and a purge that cover the chunks.
	_, err = api.SetRetentionRule(ctx, client.RetentionRule{TypePrefix: "edri.blob", Age: time.Second})
	harness.Must(t, err)
	harness.WaitUntil(t, ctx, func() bool {
		rules, err := api.RetentionRules(ctx, client.Linearizable)
		return err == nil && rules[0].Through >= 340
	})
	harness.Must(t, api.PurgeStream(ctx, "edri/blobs", 341))
	position, err := api.Erase(ctx)
	harness.Must(t, err)
	harness.Must(t, api.WaitErased(ctx, position, func([]string) {}))
	wantBlob(t, ctx, api, stays.ID, kept)
}

func TestTailsSubscriptionsAndLinksPassChunksBy(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	ctx, here, there := harness.Within(t, 1*time.Minute), harness.Start(t, 1), harness.Start(t, 1)
	api, other := harness.Connect(t, here.URLs()...), harness.Connect(t, there.URLs()...)
	const stream = "edri/blobs" // a user's event in this stream is an event like any other
	_, err := api.CreateLink(ctx, "copy", client.LinkConfig{To: there.URLs(), Send: []string{"*"}}, managers.Start{First: true})
	harness.Must(t, err)
	_, err = api.CreateSubscription(ctx, event.Subscription{Name: "chunks", Filter: event.Filter{Prefix: map[string]string{"type": "edri.blob"}}}, managers.Start{First: true})
	harness.Must(t, err)
	tail := api.OpenTail(ctx, client.Query{Stream: stream, From: 1})
	defer tail.Close()
	b, err := api.PutBlob(ctx, "doc", bytes.NewReader(blobContent(1, 1<<20)), client.BlobOptions{})
	harness.Must(t, err)
	_, err = api.Append(ctx, stream, event.ExpectAny, event.Event{ID: "1", Source: "/shop", Type: "doc.noted"})
	harness.Must(t, err)
	stored, err := api.Append(ctx, "docs", event.ExpectAny, event.Event{ID: "2", Source: "/shop", Type: "doc.stored"})
	harness.Must(t, err)

	if !tail.Next() || tail.Event().Type != "doc.noted" {
		t.Errorf("the tail got %q, %v", tail.Event().Type, tail.Err())
	}
	harness.WaitUntil(t, ctx, func() bool {
		_, err := other.Stream(ctx, "docs", client.ReadOptions{})
		return err == nil
	})
	if copied, _ := other.Stream(ctx, stream, client.ReadOptions{}); copied.Revision > 1 {
		t.Errorf("the link has copied %d records of %s", copied.Revision, stream)
	}
	if _, err := other.OpenBlob(ctx, b.ID); event.CodeOf(err) != event.CodeNotFound {
		t.Errorf("at the other site: got %v, want not_found", err)
	}
	// A subscription that had selected a chunk would never get past it, because it has no member.
	if out := harness.Edri(t, here.URLs()[0], nil, "subscriptions", "wait", "chunks", fmt.Sprint(stored.Position)); out.Code != 0 {
		t.Errorf("the subscription waits: %s", out.Stderr)
	}
}
