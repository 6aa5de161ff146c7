package store

import (
	"errors"
	"math/bits"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

func TestOpenMapsLessIfTheSystemRefuses(t *testing.T) {
	t.Parallel()
	if bits.UintSize < 64 {
		t.Skip("needs a size that bbolt allows and the system refuses")
	}
	cfg := testConfig(nil)
	cfg.InitialMmap = 1 << 47
	db, err := Open(filepath.Join(t.TempDir(), "state.db"), cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer closeTest(t, db)
	db.Begin().Put(db.Table("alpha"), []byte("key"), []byte("value"))
	flush(t, db)
}

func TestALimitOfTheProcessDoesNotBlameTheDisk(t *testing.T) {
	t.Parallel()
	for cause, advice := range map[error]string{syscall.ENOMEM: "ulimit -v", syscall.EMFILE: "ulimit -n"} {
		err := ioError("open", "state.db", cause)
		if !errors.Is(err, ErrIO) || !IsLimit(err) || !strings.Contains(err.Error(), advice) || strings.Contains(err.Error(), ErrIO.Error()) {
			t.Errorf("got %q, want only the advice %q", err, advice)
		}
	}
}
