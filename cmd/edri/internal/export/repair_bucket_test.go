package export

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/edri-io/edri/internal/base/objects"
	"github.com/edri-io/edri/internal/base/objects/objectstest"
)

// inBucket returns a lake that reaches a store through the S3 protocol.
func (l lake) inBucket(store objects.Store) lake {
	server := httptest.NewServer(objectstest.Handler(store))
	l.Cleanup(server.Close)
	l.Store = must(objects.Open(objectstest.Place(server.URL), objects.S3Config{AccessKey: "test", SecretKey: "test"}))
	return l
}

// afterRows is a store that calls then after each read of a file's rows.
type afterRows struct {
	objects.Store
	then func()
}

func (s afterRows) Get(ctx context.Context, name string, offset, length int64) ([]byte, error) {
	if offset == 0 && length > int64(len(Magic)) && isDataFile(objects.Object{Name: name}) {
		defer s.then()
	}
	return s.Store.Get(ctx, name, offset, length)
}

func TestARepairOfABucketContinuesAfterAFileInColdStorage(t *testing.T) {
	t.Parallel()
	const warm, cold = "day=1/a.parquet", "day=2/b.parquet"
	old := variedFile(900, true)
	l := lake{T: t, ctx: t.Context()}.empty()
	l.put(warm, old)
	l.put(cold, old)
	store := objectstest.Wrap(l.Store)
	store.Freeze(cold)
	for _, want := range [][]string{{cold, warm}, {cold}} {
		if reported, err := l.inBucket(store).repair(); err == nil || !slices.Equal(reported, want) {
			t.Errorf("the repair reports %v, %v, want %v and an error", reported, err, want)
		}
	}
	if !bytes.Equal(l.get(warm), variedFile(900, false)) || !bytes.Equal(l.get(cold), old) {
		t.Error("the files have other bytes")
	}
}

func TestAnExportRunsDuringARepairOfItsBucket(t *testing.T) {
	l := setup(t)
	l = l.inBucket(l.Store)
	l.append("a", 3, 1)
	l.wantExport(Config{}, nil)
	check(os.WriteFile(l.files()[0], variedFile(3, true), 0o600))
	repairing := l
	repairing.Store = afterRows{l.Store, func() {
		l.append("a", 1, 1)
		l.wantExport(Config{}, nil)
	}}
	must(repairing.repair())
	l.wantExport(Config{Warn: func(warning string) { t.Error(warning) }}, nil)
	l.want(1, 2, 3, 4)
}

func TestARepairDoesNotBringBackRowsThatAreErasedDuringItsDownload(t *testing.T) {
	t.Parallel()
	const name = "day=1/a.parquet"
	l := lake{T: t, ctx: t.Context()}.empty()
	repairDuring := func(change func()) {
		l.put(name, variedFile(9, true))
		if _, err := l.inBucket(afterRows{l.Store, change}).repair(); err == nil {
			t.Error("the repair reports no error")
		}
	}
	rewritten := variedFile(6, false)
	repairDuring(func() { l.put(name, rewritten) })
	if !bytes.Equal(l.get(name), rewritten) {
		t.Error("the repair has replaced a rewritten file")
	}
	repairDuring(func() { check(l.Store.Delete(l.ctx, name)) })
	if _, err := os.Stat(filepath.Join(l.dir, name)); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the repair has brought back a deleted file: %v", err)
	}
}
