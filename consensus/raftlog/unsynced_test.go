package raftlog

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/fault"
)

// disk is a disk whose syncs can be held, and whose power can fail.
type disk struct {
	*fault.Power
	mu   sync.Mutex
	free sync.Cond
	held bool
}

func newDisk() *disk {
	d := &disk{Power: fault.NewPower("*.wal")}
	d.free.L = &d.mu
	return d
}

func (d *disk) hold(held bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.held = held
	d.free.Broadcast()
}

func (d *disk) seam(s fault.Step) error {
	d.mu.Lock()
	for d.held && s.Op == fault.OpSync && s.After {
		d.free.Wait()
	}
	d.mu.Unlock()
	return d.Seam(s)
}

// lose returns a copy of the directory as a loss of power may leave it.
func (d *disk) lose(t *testing.T, dir string, rnd *rand.Rand) string {
	t.Helper()
	to := copyDir(t, dir)
	for path, b := range d.Left(rnd.IntN) {
		if err := os.WriteFile(filepath.Join(to, filepath.Base(path)), b, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return to
}

// After a loss of power the log has every entry that was durable, and goes on without a gap.
func TestPowerLossAmongUnsyncedBatches(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	const size = 700
	most := uint64(0)
	for seed := range uint64(60) {
		rnd := rand.New(rand.NewPCG(seed, 5))
		dir, d, f := t.TempDir(), newDisk(), &fatals{}
		l := mustOpen(t, dir, Config{SegmentBytes: minSegmentBytes, Seam: d.seam, Fatal: f.record})
		t.Cleanup(func() { d.hold(false) })
		next := uint64(1)
		for range 10 + rnd.IntN(60) {
			n := 1 + rnd.IntN(4)
			if rnd.IntN(6) == 0 {
				mustStore(t, l, next, n, size)
			} else if err := l.Write(batch(next, n, size)); err != nil {
				t.Fatal(err)
			}
			next += uint64(n)
		}
		if err := l.AwaitDurable(next - 1); err != nil {
			t.Fatal(err)
		}
		d.hold(true)
		for range rnd.IntN(5) {
			if l.files.tailEnd() > minSegmentBytes-12<<10 {
				break // a batch that fills the segment waits for the disk
			}
			if err := l.Write(batch(next, 2, size)); err != nil {
				t.Fatal(err)
			}
			next += 2
		}
		durable := l.Durable(next - 1)
		after := mustOpen(t, d.lose(t, dir, rnd), Config{SegmentBytes: minSegmentBytes})
		last, err := after.LastIndex()
		if err != nil || last < durable || last >= next {
			t.Fatalf("seed %d: the log ends at %d, %v; written up to %d, durable up to %d", seed, last, err, next-1, durable)
		}
		wantEntries(t, after, 1, last, size)
		mustStore(t, after, last+1, 5, size)
		most = max(most, next-1-last)
		d.hold(false)
		f.none(t)
	}
	if most < 5 {
		t.Errorf("at most %d entries were lost: no two batches", most)
	}
}

// Damage before a batch that was written later than the sync is damage.
func TestDamageOfWhatWasSyncedIsNoTear(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	d := newDisk()
	l := mustOpen(t, dir, Config{SegmentBytes: minSegmentBytes, Seam: d.seam})
	mustStore(t, l, 1, 1, 2000)
	synced := l.files.tailEnd()
	d.hold(true)
	defer d.hold(false)
	for i := range uint64(3) {
		if err := l.Write(batch(2+i, 1, 2000)); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		at   int64
		want error
	}{{synced - 1500, ErrCorrupt}, {synced + 600, nil}, {synced + 2600, nil}} {
		damaged := copyDir(t, dir)
		files, err := filepath.Glob(filepath.Join(damaged, "*.wal"))
		if err != nil || len(files) != 1 {
			t.Fatal(files, err)
		}
		b, err := os.ReadFile(files[0])
		if err != nil {
			t.Fatal(err)
		}
		clear(b[c.at&^(lineBytes-1):][:lineBytes])
		if err := os.WriteFile(files[0], b, 0o600); err != nil {
			t.Fatal(err)
		}
		after, err := Open(damaged, Config{SegmentBytes: minSegmentBytes})
		if !errors.Is(err, c.want) {
			t.Errorf("a line is lost at %d, the first batch ends at %d: %v", c.at, synced, err)
		}
		if err == nil {
			_ = after.Close()
		}
	}
}

// What changes the log otherwise, or depends on its end, comes after the sync.
func TestAllElseWaitsForTheSync(t *testing.T) {
	for name, change := range map[string]func(l *Log) error{
		"await":  func(l *Log) error { return l.AwaitDurable(3) },
		"store":  func(l *Log) error { return l.StoreLogs(batch(4, 1, 10)) },
		"delete": func(l *Log) error { return l.DeleteRange(3, 3) },
		"close":  (*Log).Close,
	} {
		synctest.Test(t, func(t *testing.T) {
			d := newDisk()
			l := mustOpen(t, t.TempDir(), Config{SegmentBytes: minSegmentBytes, Seam: d.seam})
			mustStore(t, l, 1, 1, 10)
			d.hold(true)
			for i := range uint64(2) {
				if err := l.Write(batch(2+i, 1, 10)); err != nil {
					t.Fatal(err)
				}
			}
			if err := l.AwaitDurable(1); err != nil || l.Durable(1) != 1 || l.Durable(3) != 1 {
				t.Errorf("%v, durable up to %d and %d, want 1", err, l.Durable(1), l.Durable(3))
			}
			changed := make(chan error, 1)
			go func() { changed <- change(l) }()
			time.Sleep(time.Second)
			select {
			case err := <-changed:
				t.Errorf("%s does not wait: %v", name, err)
			default:
			}
			d.hold(false)
			if err := <-changed; err != nil || l.Durable(3) != 3 {
				t.Errorf("%s: %v, durable up to %d", name, err, l.Durable(3))
			}
		})
	}
}

// A sync that fails or hangs ends the node, though nobody waits for it.
func TestLateSyncsAreWatched(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, f, stall, release := stalling(t, func() bool { return true })
		mustStore(t, l, 1, 1, 10)
		stall.Store(true)
		if err := l.Write(batch(2, 1, 10)); err != nil {
			t.Fatal(err)
		}
		time.Sleep(2 * time.Second)
		f.none(t)
		if l.Stalled() != 2*time.Second {
			t.Errorf("stalled for %v", l.Stalled())
		}
		time.Sleep(2 * time.Second)
		if code, err := f.only(t); code != ExitStall || !errors.Is(err, ErrStalled) {
			t.Errorf("got code %d, %v", code, err)
		}
		if err := l.AwaitDurable(2); !errors.Is(err, ErrClosed) {
			t.Errorf("got %v", err)
		}
		close(release)
		if err := l.Close(); err != nil {
			t.Error(err)
		}
	})
	synctest.Test(t, func(t *testing.T) {
		var failing bool
		f := &fatals{}
		l := mustOpen(t, t.TempDir(), Config{SegmentBytes: minSegmentBytes, Fatal: f.record, Seam: func(s fault.Step) error {
			if failing && s.Op == fault.OpSync {
				return fmt.Errorf("%w", fault.ErrInjected)
			}
			return nil
		}})
		mustStore(t, l, 1, 1, 10)
		failing = true
		if err := l.Write(batch(2, 1, 10)); err != nil {
			t.Fatal(err)
		}
		if err := l.AwaitDurable(2); !errors.Is(err, ErrClosed) {
			t.Errorf("got %v", err)
		}
		synctest.Wait()
		if code, err := f.only(t); code != ExitStorage || !errors.Is(err, fault.ErrInjected) {
			t.Errorf("got code %d, %v", code, err)
		}
	})
}

// A process that was killed, or whose sync failed, leaves batches in memory that are not on the
// disk. Raft takes them for durable once the log is open. After a failed sync another one alone
// would write nothing.
func TestOpenWritesWhatWasNotSyncedAgain(t *testing.T) {
	t.Parallel()
	dir, d := t.TempDir(), newDisk()
	l := mustOpen(t, dir, Config{SegmentBytes: minSegmentBytes, Seam: d.seam})
	mustStore(t, l, 1, 1, 10)
	synced := l.files.tailEnd()
	d.hold(true)
	defer d.hold(false)
	for i := range uint64(2) {
		if err := l.Write(batch(2+i, 1, 10)); err != nil {
			t.Fatal(err)
		}
	}
	killed, end := copyDir(t, dir), l.files.tailEnd()
	tail := filepath.Join(killed, listDir(t, killed)[0])
	whole, err := os.ReadFile(tail)
	if err != nil {
		t.Fatal(err)
	}
	var last fault.Step
	lost := func(s fault.Step) error {
		if s.Path != tail {
			return nil
		}
		if s.Op == fault.OpWrite && !s.After { // the disk has only what was synced
			if err := os.WriteFile(tail, append(whole[:synced:synced], make([]byte, len(whole)-int(synced))...), 0o600); err != nil {
				return err
			}
		}
		last = s
		return nil
	}
	wantEntries(t, mustOpen(t, killed, Config{SegmentBytes: minSegmentBytes, Seam: lost}), 1, 3, 10)
	if got, err := os.ReadFile(tail); err != nil || !bytes.Equal(got[:end], whole[:end]) || last.Op != fault.OpSync {
		t.Errorf("the end of the log was not written again, or not synced: %v, last step %v", err, last)
	}
}

// A torn batch that was to fill the segment leaves a larger file. What fills it later must be
// synced before the next segment begins.
func TestTheBatchThatFillsALargerFileIsSynced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		mustStore(t, mustOpen(t, dir, Config{SegmentBytes: minSegmentBytes}), 1, 1, 1000)
		dir = copyDir(t, dir)
		if err := os.Truncate(filepath.Join(dir, listDir(t, dir)[0]), 2*minSegmentBytes); err != nil {
			t.Fatal(err)
		}
		d := newDisk()
		l := mustOpen(t, dir, Config{SegmentBytes: minSegmentBytes, Seam: d.seam})
		d.hold(true)
		next := uint64(2)
		for ; l.files.tailEnd() < minSegmentBytes-1500; next++ {
			if err := l.Write(batch(next, 1, 1000)); err != nil {
				t.Fatal(err)
			}
		}
		filled := make(chan error, 1)
		go func() { filled <- l.Write(batch(next, 1, 2000)) }()
		synctest.Wait()
		if len(filled) > 0 {
			t.Error("the segment is full before it is synced")
		}
		d.hold(false)
		if err := <-filled; err != nil || l.Durable(next) != next {
			t.Errorf("%v, durable up to %d, want %d", err, l.Durable(next), next)
		}
	})
}

// After a failed sync the next one may succeed, though the entries before are lost.
func TestNothingIsStoredBehindAFailedSync(t *testing.T) {
	for name, change := range map[string]func(l *Log) error{
		"store":  func(l *Log) error { return l.StoreLogs(batch(3, 1, 10)) },
		"fill":   func(l *Log) error { return l.Write(batch(3, 1, minSegmentBytes)) },
		"delete": func(l *Log) error { return l.DeleteRange(2, 2) },
	} {
		synctest.Test(t, func(t *testing.T) {
			fails := make(chan error)
			var failing atomic.Bool
			l := mustOpen(t, t.TempDir(), Config{SegmentBytes: minSegmentBytes, Seam: func(s fault.Step) error {
				if s.Op == fault.OpSync && failing.CompareAndSwap(true, false) {
					return <-fails
				}
				return nil
			}})
			mustStore(t, l, 1, 1, 10)
			failing.Store(true)
			if err := l.Write(batch(2, 1, 10)); err != nil {
				t.Fatal(err)
			}
			synctest.Wait()
			changed := make(chan error, 1)
			go func() { changed <- change(l) }()
			synctest.Wait()
			fails <- fault.ErrInjected
			if err := <-changed; !errors.Is(err, ErrClosed) {
				t.Errorf("%s: got %v, want %v", name, err, ErrClosed)
			}
		})
	}
}

// While the process ends since a late sync hangs, Raft is told of no error.
func TestNobodyHearsOfAFailureBeforeFatalReturns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d, ends := newDisk(), make(chan struct{})
		l := mustOpen(t, t.TempDir(), Config{
			SegmentBytes: minSegmentBytes, Seam: d.seam, Leading: func() bool { return true }, Fatal: func(int, error) { <-ends },
		})
		d.hold(true)
		if err := l.Write(batch(1, 1, 10)); err != nil {
			t.Fatal(err)
		}
		time.Sleep(4 * time.Second)
		told := make(chan error, 3)
		go func() { told <- l.AwaitDurable(1) }()
		go func() { told <- l.StoreLogs(batch(2, 1, 10)) }()
		go func() { told <- l.Stable().SetUint64([]byte("CurrentTerm"), 2) }()
		synctest.Wait()
		if len(told) > 0 {
			t.Errorf("got %v", <-told)
		}
		close(ends)
		synctest.Wait()
		d.hold(false)
	})
}
