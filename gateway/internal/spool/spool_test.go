package spool

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"
)

func create(t *testing.T, s *Spool) *File {
	t.Helper()
	f, err := s.Create(0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(f.Close)
	return f
}

func wantWrite(t *testing.T, f *File, size int, want error) {
	t.Helper()
	if _, err := f.Write(make([]byte, size)); !errors.Is(err, want) {
		t.Errorf("write %d bytes: got %v, want %v", size, err, want)
	}
}

func TestFilesShareTheQuotaAndLeaveNoName(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "new")
	s := New(dir, 100, 0)
	s.Patience = 0
	s.space = func(string) (int64, int64, error) { return 0, 0, nil }
	first, second := create(t, s), create(t, s)
	wantWrite(t, first, 60, nil)
	wantWrite(t, second, 41, ErrFull)
	wantWrite(t, second, 40, nil)
	if _, err := s.Create(1); !errors.Is(err, ErrFull) {
		t.Errorf("a full spool made a file: %v", err)
	}
	if names, err := os.ReadDir(dir); err != nil || len(names) > 0 {
		t.Errorf("the folder has %v, %v", names, err)
	}
	first.Close()
	first.Close()
	if got := s.Used(); got != 40 {
		t.Errorf("%d bytes are in use, want 40", got)
	}
}

func TestAFullSpoolWaitsForOtherFiles(t *testing.T) {
	const soon, late = defaultPatience / 2, 5 * time.Second
	for name, c := range map[string]struct {
		size   int
		freed  time.Duration // when the other file's space is free
		isSlow bool          // it is being closed until then
		want   error
		waits  time.Duration
	}{
		"it fits":             {40, late, false, nil, 0},
		"room comes soon":     {100, soon, false, nil, soon},
		"room comes too late": {41, late, false, ErrFull, defaultPatience},
		"freeing is slow":     {41, late, true, nil, late},
		"it can never fit":    {101, soon, false, ErrFull, 0},
	} {
		for _, isAnnounced := range []bool{false, true} {
			synctest.Test(t, func(t *testing.T) {
				s := New(t.TempDir(), 100, 0)
				s.space = func(string) (int64, int64, error) { return 0, 0, nil }
				other, start := create(t, s), time.Now()
				wantWrite(t, other, 60, nil)
				if c.isSlow {
					s.closing.Add(1)
				}
				defer time.AfterFunc(c.freed, other.Close).Stop()
				var err error
				if isAnnounced {
					var f *File
					if f, err = s.Create(int64(c.size)); err == nil {
						f.Close()
					}
				} else {
					_, err = create(t, s).Write(make([]byte, c.size))
				}
				if waited := time.Since(start); !errors.Is(err, c.want) || waited < c.waits || waited > c.waits+checkInterval {
					t.Errorf("%s, announced %v: got %v after %v, want %v after %v", name, isAnnounced, err, waited, c.want, c.waits)
				}
			})
		}
	}
}

// fullSpool returns a spool of 100 bytes with two files of 30 bytes and one of 40.
func fullSpool(t *testing.T) (s *Spool, first, second, growing *File) {
	t.Helper()
	s = New(t.TempDir(), 100, 0)
	s.space = func(string) (int64, int64, error) { return 0, 0, nil }
	first, second, growing = create(t, s), create(t, s), create(t, s)
	wantWrite(t, first, 30, nil)
	wantWrite(t, second, 30, nil)
	wantWrite(t, growing, 40, nil)
	return s, first, second, growing
}

func TestTheWritesOfAFileShareItsPatience(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, first, second, growing := fullSpool(t)
		time.AfterFunc(defaultPatience*3/4, first.Close)
		defer time.AfterFunc(defaultPatience*5/4, second.Close).Stop()
		wantWrite(t, growing, 30, nil)
		wantWrite(t, growing, 30, ErrFull)
	})
}

func TestAWaitingFileMakesWayForANewOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, _, _, growing := fullSpool(t)
		go func() {
			wantWrite(t, growing, 1, ErrFull)
			growing.Close()
		}()
		synctest.Wait()
		start := time.Now()
		wantWrite(t, create(t, s), 40, nil)
		if waited := time.Since(start); waited > 2*checkInterval {
			t.Errorf("the new file has waited %v", waited)
		}
	})
}

func TestTheDiskKeepsItsReserve(t *testing.T) {
	for _, c := range []struct{ total, asked, want int64 }{{1000, 0, 100}, {1000, 300, 300}, {1 << 40, 0, 2 << 30}} {
		s := New(t.TempDir(), 1<<40, c.asked)
		s.space = func(string) (int64, int64, error) { return c.want + 50 - s.Used(), c.total, nil }
		f := create(t, s)
		wantWrite(t, f, 51, ErrFull)
		wantWrite(t, f, 20, nil)
	}
}
