package objects_test

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/internal/base/objects"
	"github.com/edri-io/edri/internal/base/objects/objectstest"
)

var anyKeys = objects.S3Config{AccessKey: "a", SecretKey: "b"}

func existing(t *testing.T, dir string) objects.Store {
	t.Helper()
	store, err := objects.OpenExisting(dir, objects.S3Config{})
	if err != nil {
		t.Fatal(err)
	}
	return store
}

func wantUnavailable(t *testing.T, store objects.Store) {
	t.Helper()
	ctx := t.Context()
	_, get := store.Get(ctx, "a/b", 0, 9)
	_, list := store.List(ctx, ".")
	for call, err := range map[string]error{"get": get, "list": list, "delete": store.Delete(ctx, "a/b"), "put": store.Put(ctx, "a/b", strings.NewReader("x"), 1)} {
		if !errors.Is(err, objects.ErrUnavailable) || errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%s: %v, want ErrUnavailable", call, err)
		}
	}
}

func TestAFolderThatIsNotMountedIsNeitherCreatedNorEmpty(t *testing.T) {
	t.Parallel()
	mountPoint := t.TempDir()
	wantUnavailable(t, existing(t, filepath.Join(mountPoint, "edri")))
	unmounted := existing(t, mountPoint)
	objects.RememberMountPoint(unmounted)
	wantUnavailable(t, unmounted)
	if files, err := os.ReadDir(mountPoint); err != nil || len(files) > 0 {
		t.Errorf("the local disk has %v, %v", files, err)
	}
}

// Opening a pipe blocks in the kernel, as a lost NFS server does.
func TestAHangingFolderDoesNotHoldTheCaller(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := syscall.Mkfifo(filepath.Join(dir, "x"), 0o600); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if _, err := existing(t, dir).Get(ctx, "x", 0, 1); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("got %v, want the context's error", err)
	}
	if writer, err := os.OpenFile(filepath.Join(dir, "x"), os.O_RDWR, 0); err == nil {
		writer.Close() // ends the blocked call
	}
}

func TestAHangingServerDoesNotHoldTheCaller(t *testing.T) {
	t.Parallel()
	for name, serve := range map[string]func(net.Conn){
		"reads nothing": func(net.Conn) {},
		"never answers": func(c net.Conn) { io.Copy(io.Discard, c) },
		"stops within its answer": func(c net.Conn) {
			request := make([]byte, 4096)
			c.Read(request)
			if strings.HasPrefix(string(request), "GET") {
				io.WriteString(c, "HTTP/1.1 200 OK\r\nLast-Modified: Mon, 01 Jan 2001 00:00:00 GMT\r\nContent-Length: 9\r\n\r\n<")
			}
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			store := open(t, objectstest.Place("http://127.0.0.1"), anyKeys)
			objects.SetDial(store, func(string) (net.Conn, error) {
				client, server := net.Pipe()
				go serve(server)
				return client, nil
			})
			began := time.Now()
			wantUnavailable(t, store)
			if took := time.Since(began); took > 9*time.Minute {
				t.Errorf("the server %s: four calls took %v, want about two minutes each", name, took)
			}
		})
	}
}

func TestAListTellsOfColdStorage(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		io.WriteString(w, `<ListBucketResult>
<Contents><Key>a</Key><Size>1</Size><StorageClass>GLACIER_IR</StorageClass></Contents>
<Contents><Key>b</Key><StorageClass>DEEP_ARCHIVE</StorageClass></Contents>
<Contents><Key>c</Key><StorageClass>GLACIER</StorageClass><RestoreStatus><IsRestoreInProgress>true</IsRestoreInProgress></RestoreStatus></Contents>
<Contents><Key>d</Key><StorageClass>GLACIER</StorageClass><RestoreStatus><IsRestoreInProgress>false</IsRestoreInProgress></RestoreStatus></Contents>
</ListBucketResult>`)
	}))
	defer server.Close()
	want := []objects.Object{{Name: "a", Size: 1}, {Name: "b", Frozen: true}, {Name: "c", Frozen: true}, {Name: "d"}}
	if got, err := open(t, objectstest.Place(server.URL), anyKeys).List(t.Context(), "."); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
}

func TestTheDoubleIsABucketUntilItGetsAFault(t *testing.T) {
	t.Parallel()
	ctx, faulty := t.Context(), objectstest.Wrap(existing(t, t.TempDir()))
	server := httptest.NewServer(objectstest.Handler(faulty))
	defer server.Close()
	testStore(t, "s3://archive/events", objects.S3Config{Endpoint: server.URL, Region: "test", AccessKey: "a", SecretKey: "b"})

	store := open(t, objectstest.Place(server.URL), anyKeys)
	faulty.Freeze("x")
	if _, err := store.Get(ctx, "x", 0, 1); !errors.Is(err, objects.ErrFrozen) {
		t.Errorf("got %v, want ErrFrozen", err)
	}
	for fault, want := range map[objectstest.Fault]string{objectstest.Full: "Insufficient Storage", objectstest.Refuses: "Forbidden"} {
		faulty.Set(fault)
		if err := store.Put(ctx, "x", strings.NewReader("x"), 1); err == nil || !strings.Contains(err.Error(), want) || faulty.Hit() == 0 {
			t.Errorf("got %v after %d hits, want %q", err, faulty.Hit(), want)
		}
	}
	faulty.Set(objectstest.Away)
	wantUnavailable(t, faulty)
}

func TestAnUnsortedListIsNotCutIntoPages(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		io.WriteString(w, `<ListBucketResult>
<Contents><Key>c</Key></Contents><Contents><Key>a</Key></Contents><Contents><Key>b</Key></Contents>
</ListBucketResult>`)
	}))
	defer server.Close()
	store := open(t, objectstest.Place(server.URL), anyKeys)
	if page, err := store.ListAfter(t.Context(), ".", "", 2); err == nil {
		t.Errorf("got the page %v, which skips b", page)
	}
	if list, err := store.List(t.Context(), "."); err != nil || len(list) != 3 || list[0].Name != "a" {
		t.Errorf("got %v, %v", list, err)
	}
}
