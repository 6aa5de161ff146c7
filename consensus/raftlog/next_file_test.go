package raftlog

import (
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/fault"
)

// await waits until the file has what is due.
func (s *spare) await() {
	for s.addPiece() {
	}
}

// storeSmallBatches adds so many bytes to the log, in batches that get a spare segment.
func storeSmallBatches(t *testing.T, l *Log, bytes int) {
	t.Helper()
	const each = largeBatchBytes / 2
	last, err := l.LastIndex()
	if err != nil {
		t.Fatal(err)
	}
	for i := range uint64(bytes / each) {
		mustStore(t, l, last+1+i, 1, each)
	}
}

func TestSpareSegmentIsUsedAndRemoved(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	cfg := Config{SegmentBytes: spareFromBytes}
	l := mustOpen(t, dir, cfg)
	path := l.files.spare.path
	for i := range uint64(12) { // beyond half of a segment
		mustStore(t, l, 1+i, 1, 60_000)
	}
	l.files.spare.await()
	if info, err := os.Stat(path); err != nil || info.Size() != spareFromBytes {
		t.Fatalf("no next segment was prepared: %v", err)
	}
	for i := range uint64(12) {
		mustStore(t, l, 13+i, 1, 60_000)
	}
	l.filer.awaitRotation(l.broken)
	if got := len(l.meta.segments()); got != 2 {
		t.Fatalf("got %d segments, want 2", got)
	}
	wantEntries(t, l, 1, 24, 60_000)
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(path); !os.IsNotExist(err) {
		t.Fatalf("the prepared file is still there: %v", err)
	}
	wantEntries(t, mustOpen(t, dir, cfg), 1, 24, 60_000)
}

func TestSpareSegmentGrowsInPiecesWhileTheTailFills(t *testing.T) {
	t.Parallel()
	const segmentBytes = 8 * sparePieceBytes
	var mu sync.Mutex
	var synced int64
	seam := func(s fault.Step) error {
		if info, err := os.Stat(s.Path); err == nil && s.After && strings.Contains(s.Path, spareName) {
			mu.Lock()
			defer mu.Unlock()
			if info.Size() > synced+sparePieceBytes {
				t.Errorf("one sync took the file from %d to %d bytes", synced, info.Size())
			}
			synced = info.Size()
		}
		return nil
	}
	l := mustOpen(t, t.TempDir(), Config{SegmentBytes: segmentBytes, Seam: seam})
	// Each round fills a sixteenth of the tail.
	for i, pieces := range []int64{0, 0, 0, 0, 0, 0, 0, 1, 2, 4, 5, 7, 8, 8} {
		storeSmallBatches(t, l, segmentBytes/16)
		l.files.spare.await()
		mu.Lock()
		if synced != pieces*sparePieceBytes {
			t.Errorf("after %d rounds: got %d bytes, want %d pieces", 1+i, synced, pieces)
		}
		mu.Unlock()
	}
}

// The rotation comes when some pieces are missing, and a piece may fail before or after its sync.
func TestRotationNeverTakesAnIncompleteSpare(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	const segmentBytes = 4 * sparePieceBytes
	for failAt := range 7 {
		dir, failing := t.TempDir(), fault.FailAt(failAt).Seam()
		cfg := Config{SegmentBytes: segmentBytes, Seam: func(s fault.Step) error {
			if s.Op != fault.OpCreate || !strings.Contains(s.Path, spareName) {
				return nil
			}
			return failing(s)
		}}
		l := mustOpen(t, dir, cfg)
		storeSmallBatches(t, l, 5*segmentBytes/8)
		l.files.spare.await()
		next := filepath.Join(dir, "next")
		file, err := l.files.Create(dir, filepath.Base(next), segmentBytes)
		if err != nil {
			t.Fatalf("fault at step %d: %v", failAt, err)
		}
		if err := file.Close(); err != nil {
			t.Fatal(err)
		}
		if b, err := os.ReadFile(next); err != nil || len(b) != segmentBytes || !allZero(b) {
			t.Errorf("fault at step %d: got %d bytes and %v, want %d zeros", failAt, len(b), err, segmentBytes)
		}
	}
}
