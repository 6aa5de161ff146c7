package objects_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/integration/outside"
	"github.com/edri-io/edri/internal/base/objects"
	"github.com/edri-io/edri/internal/base/slow"
	_ "github.com/edri-io/edri/internal/base/uncached"
)

func open(t *testing.T, place string, cfg objects.S3Config) objects.Store {
	t.Helper()
	store, err := objects.Open(place, cfg)
	if err != nil {
		t.Fatal(err)
	}
	return store
}

func TestFolder(t *testing.T) {
	t.Parallel()
	testStore(t, filepath.Join(t.TempDir(), "new", "events"), objects.S3Config{})
	testManyAndLargeObjects(t, existing(t, t.TempDir()))
}

func TestBucket(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	testServer(t, outside.S3(t))
}

func TestBucketsOfOtherServers(t *testing.T) {
	if os.Getenv("EDRI_SOAK") == "" {
		t.Skip("make soak runs this")
	}
	t.Run("SeaweedFS", func(t *testing.T) { testServer(t, outside.SeaweedFS(t)) })
	t.Run("Garage", func(t *testing.T) { testServer(t, outside.Garage(t)) })
}

func testServer(t *testing.T, server outside.S3Server) {
	cfg := objects.S3Config{Endpoint: server.URL, AccessKey: server.AccessKey, SecretKey: server.SecretKey}
	testStore(t, "s3://"+server.Bucket+"/new/events", cfg)
	if os.Getenv("EDRI_SOAK") != "" {
		testManyAndLargeObjects(t, open(t, "s3://"+server.Bucket+"/many", cfg))
	}

	wrong := cfg
	wrong.SecretKey = "wrong"
	for _, store := range []objects.Store{open(t, "s3://"+server.Bucket, wrong), open(t, "s3://missing", cfg)} {
		if _, err := store.List(t.Context(), "."); err == nil || errors.Is(err, objects.ErrUnavailable) {
			t.Errorf("with a wrong key or bucket: %v, want a lasting error", err)
		}
	}
}

// testManyAndLargeObjects needs two pages of a list, and an object as large as a piece of the archive.
func testManyAndLargeObjects(t *testing.T, store objects.Store) {
	large := make([]byte, 16<<20)
	rand.Read(large)
	want := []objects.Object{{Name: "0", Size: int64(len(large))}}
	for i := range 1100 {
		want = append(want, objects.Object{Name: fmt.Sprintf("%04d/%04d", i/400, i), Size: int64(i)})
	}
	for _, o := range want {
		if err := store.Put(t.Context(), o.Name, bytes.NewReader(large), o.Size); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := store.List(t.Context(), "."); err != nil || !slices.Equal(got, want) {
		t.Errorf("the list has %d objects, %v; want %d", len(got), err, len(want))
	}
	if got, err := store.ListAfter(t.Context(), ".", want[389].Name, 20); err != nil || !slices.Equal(got, want[390:410]) {
		t.Errorf("a page: %v, %v", got, err)
	}
	if got, err := store.ListAfter(t.Context(), ".", want[9].Name, 2000); err != nil || !slices.Equal(got, want[10:]) {
		t.Errorf("a page that takes two requests has %d objects, %v", len(got), err)
	}
	if objects.KeepsVersions(t.Context(), store) {
		t.Error("a store without versioning keeps versions")
	}
	if got, err := store.Get(t.Context(), "0", 7, want[0].Size-7); err != nil || !bytes.Equal(got, large[7:]) {
		t.Errorf("the large object differs: %v", err)
	}
}

// testStore is the suite that each back end must pass.
func testStore(t *testing.T, place string, cfg objects.S3Config) {
	ctx, store := t.Context(), open(t, place, cfg)
	put := func(store objects.Store, name, text string) {
		t.Helper()
		if err := store.Put(ctx, name, strings.NewReader(text), int64(len(text))); err != nil {
			t.Fatal(err)
		}
	}
	wantList := func(folder string, want ...objects.Object) {
		t.Helper()
		if got, err := store.List(ctx, folder); err != nil || !slices.Equal(got, want) {
			t.Fatalf("list %s: %v, %v; want %v", folder, got, err, want)
		}
	}
	wantList(".")
	deep, empty := objects.Object{Name: "a/day=1/ä +%.x", Size: 10}, objects.Object{Name: "a-b"}
	put(open(t, place+"2", cfg), "neighbour", "x")
	put(store, deep.Name, "replaced")
	put(store, deep.Name, "0123456789")
	put(store, empty.Name, "")
	for name, size := range map[string]int64{deep.Name: 99, "cut": 99, "../outside": 1} {
		if store.Put(ctx, name, strings.NewReader("x"), size) == nil {
			t.Errorf("put %s with 1 of %d bytes: no error", name, size)
		}
	}
	wantList(".", empty, deep)
	wantList("a", deep)
	wantList("none")

	for offset, want := range []string{"0", "123", "23456789"} {
		if got, err := store.Get(ctx, deep.Name, int64(offset), int64(len(want))); err != nil || string(got) != want {
			t.Errorf("get from %d: %q, %v; want %q", offset, got, err, want)
		}
	}
	if got, err := store.Get(ctx, deep.Name, 8, 3); err == nil {
		t.Errorf("get beyond the end: %q, want an error", got)
	}
	if err := errors.Join(store.Delete(ctx, deep.Name), store.Delete(ctx, deep.Name)); err != nil {
		t.Fatal(err)
	}
	if _, err := store.Get(ctx, deep.Name, 0, 1); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("get a deleted object: %v", err)
	}
	wantList(".", empty)

	for _, name := range []string{"p/2/a", "p/1/c", "p/1/a", "q"} {
		put(store, name, "")
	}
	for after, want := range map[string][]objects.Object{"": {{Name: "p/1/a"}}, "p/1/b": {{Name: "p/1/c"}}, "p/1/c": {{Name: "p/2/a"}}, "p/2/a": nil} {
		if got, err := store.ListAfter(ctx, "p", after, 1); err != nil || !slices.Equal(got, want) {
			t.Errorf("list one after %q: %v, %v; want %v", after, got, err, want)
		}
	}

	canceled, cancel := context.WithCancel(ctx)
	cancel()
	if _, err := store.List(canceled, "."); !errors.Is(err, context.Canceled) {
		t.Errorf("a canceled list: %v", err)
	}
}

func TestAPutIsPlainAndAnOutageIsMarked(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodPut || r.ContentLength != 3 || r.Header.Get("Content-MD5") == "" || len(r.Header.Get("X-Amz-Content-Sha256")) != 64 {
			t.Errorf("%s with %v, want a plain PUT with two checksums", r.Method, r.Header)
		}
		w.WriteHeader(http.StatusServiceUnavailable)
	}))
	defer server.Close()
	store := open(t, "s3://lake?region=here", objects.S3Config{Endpoint: server.URL, AccessKey: "a", SecretKey: "b"})
	if err := store.Put(t.Context(), "x", strings.NewReader("abc"), 3); !errors.Is(err, objects.ErrUnavailable) {
		t.Errorf("got %v, want ErrUnavailable", err)
	}
}

func TestWrongPlacesAreRefusedWithoutShowingKeys(t *testing.T) {
	t.Parallel()
	for _, place := range []string{
		"", "gs://lake", "s3:/lake", "s3://", "s3://me:hush@lake", "s3://lake/a/../b", "s3://lake?secret=hush",
		"s3://lake?endpoint=", "s3://lake?endpoint=127.0.0.1", "s3://lake?endpoint=http://me:hush@127.0.0.1",
	} {
		_, err := objects.Open(place, objects.S3Config{Endpoint: "http://127.0.0.1", AccessKey: "a", SecretKey: "hush"})
		if err == nil || strings.Contains(err.Error(), "hush") {
			t.Errorf("%q: %v", place, err)
		}
	}
}
