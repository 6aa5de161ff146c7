package store

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/fault"
)

const secretRows = 600

func rowKey(i int, word string) []byte { return fmt.Appendf(nil, "%04d-%s", i, word) }

// putSecrets writes rows with the word SECRET in keys and values between rows that stay. They fill
// branch pages, overflow pages and a table that is inline.
func putSecrets(t *testing.T, db *DB) {
	t.Helper()
	sizes := rand.New(rand.NewPCG(1, 2))
	for i := range secretRows {
		db.Begin().Put(0, rowKey(i, "SECRET"), bytes.Repeat([]byte("SECRET"), 1+sizes.IntN(1+i%10*300)))
		db.Begin().Put(0, rowKey(i, "stays"), []byte("public"))
		if i%200 == 0 {
			flush(t, db)
		}
	}
	db.Begin().Put(1, []byte("replaced"), []byte("SECRET"))
	flush(t, db)
}

func deleteSecrets(t *testing.T, db *DB) {
	t.Helper()
	for i := range secretRows {
		db.Begin().Delete(0, rowKey(i, "SECRET"))
	}
	db.Begin().Put(1, []byte("replaced"), []byte("public"))
	flush(t, db)
	db.Freeze() // as an idle node does
}

func secretsIn(t *testing.T, path string) int {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return bytes.Count(b, []byte("SECRET"))
}

func wantPublicRows(t *testing.T, db *DB) {
	t.Helper()
	v := db.View()
	defer v.Close()
	for i := range secretRows {
		wantRow(t, v, 0, string(rowKey(i, "stays")), "public")
	}
}

func TestACopyHasNothingOfDeletedRows(t *testing.T) {
	t.Parallel()
	db := openTest(t)
	putSecrets(t, db)
	deleteSecrets(t, db)
	var copied bytes.Buffer
	if _, err := db.Copy(&copied); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "copy.db")
	if err := os.WriteFile(path, copied.Bytes(), fileMode); err != nil {
		t.Fatal(err)
	}
	if got, source := secretsIn(t, path), secretsIn(t, db.path); got != 0 || source == 0 {
		t.Errorf("the copy has %d secrets, the file %d", got, source)
	}
	wantPublicRows(t, openAt(t, path, nil))
}

func TestWipeLeavesNothingOfDeletedRows(t *testing.T) {
	t.Parallel()
	db := openTest(t)
	putSecrets(t, db)
	deleteSecrets(t, db)
	// A commit that a crash cut off leaves pages behind the end.
	file, err := os.OpenFile(db.path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		t.Fatal(err)
	}
	_, err = file.WriteString(strings.Repeat("SECRET..", maxPageSize/8))
	if err := errors.Join(err, file.Close(), db.Wipe(t.Context(), nil)); err != nil {
		t.Fatal(err)
	}
	if got := secretsIn(t, db.path); got != 0 {
		t.Errorf("%d secrets are left", got)
	}
	wantPublicRows(t, db)
}

func TestWipeWaitsForReadersOfDeletedRows(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		db := openTest(t)
		putSecrets(t, db)
		old := db.View()
		deleteSecrets(t, db)
		done := make(chan error, 1)
		go func() { done <- db.Wipe(t.Context(), nil) }()
		synctest.Wait()
		if len(done) > 0 {
			t.Error("Wipe has returned while a view has the rows")
		}
		wantRow(t, old, 1, "replaced", "SECRET")
		old.Close()
		if err := <-done; err != nil || secretsIn(t, db.path) != 0 {
			t.Errorf("got %v and %d secrets", err, secretsIn(t, db.path))
		}
	})
}

// Between its pieces, flushes take free pages, and free them again while views read them.
func TestWipeSparesPagesThatFlushesHaveTaken(t *testing.T) {
	t.Parallel()
	db := openTest(t)
	putSecrets(t, db)
	deleteSecrets(t, db)
	value := func(round int) string { return strings.Repeat(fmt.Sprint(round, " "), 300_000) }
	var views []*View
	err := db.Wipe(t.Context(), func(_ context.Context, bytes int) error {
		for i := 0; i < 2 && bytes == wipeBytes; i++ {
			db.Begin().Put(2, []byte("large"), []byte(value(len(views))))
			flush(t, db)
			views = append(views, db.View())
		}
		return nil
	})
	if err != nil || len(views) < 4 || secretsIn(t, db.path) != 0 {
		t.Errorf("got %v and %d secrets after %d flushes", err, secretsIn(t, db.path), len(views))
	}
	for round, v := range views {
		if got, err := v.Get(2, []byte("large")); err != nil || string(got) != value(round) {
			t.Errorf("view %d: got %d bytes, %v", round, len(got), err)
		}
		v.Close()
	}
}

func TestWipeGoesOnAfterACrashAtEveryStep(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	source := openTest(t)
	putSecrets(t, source)
	deleteSecrets(t, source)
	content, err := os.ReadFile(source.path)
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "state.db")
	for step, crashed := 1, true; crashed; step++ {
		if err := os.WriteFile(path, content, fileMode); err != nil {
			t.Fatal(err)
		}
		db := openAt(t, path, nil)
		db.cfg.Seam = fault.CrashAt(step).Seam()
		err := db.Wipe(t.Context(), nil)
		if crashed = errors.Is(err, ErrIO); !crashed && (err != nil || step < 6) {
			t.Fatalf("step %d: got %v", step, err)
		}
		closeTest(t, db)
		db = openAt(t, path, nil)
		wantPublicRows(t, db)
		if err := db.Wipe(t.Context(), nil); err != nil || secretsIn(t, path) != 0 {
			t.Fatalf("after step %d: got %v and %d secrets", step, err, secretsIn(t, path))
		}
		closeTest(t, db)
	}
}

func TestWipeTrustsNoDamagedFreelist(t *testing.T) {
	t.Parallel()
	db, err := Open(filepath.Join(t.TempDir(), "state.db"), testConfig(nil))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = db.Close() }()
	putSecrets(t, db)
	deleteSecrets(t, db)
	file, err := os.OpenFile(db.path, os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	f := db.current.file
	_, err = file.WriteAt(native.AppendUint64(nil, f.roots[0].id), int64(f.pages.free*f.pages.pageSize+pageHeader))
	if err := errors.Join(err, file.Close()); err != nil {
		t.Fatal(err)
	}
	if err := db.Wipe(t.Context(), nil); !errors.Is(err, ErrCorrupt) {
		t.Errorf("got %v, want ErrCorrupt", err)
	}
	wantPublicRows(t, db)
}
