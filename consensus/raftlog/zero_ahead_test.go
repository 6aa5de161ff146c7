package raftlog

import (
	"testing"

	"github.com/edri-io/edri/internal/base/slow"
)

func TestOnlySmallBatchesGetZerosAhead(t *testing.T) {
	t.Parallel()
	const size = 32 << 20
	var r zeroAhead
	var offset int64
	// write returns how many zeros were written for batches of a size, up to an offset.
	write := func(batch, until int64) (zeros int64) {
		for ; offset < until; offset += batch {
			from, to := r.extend(offset, offset+batch, size)
			if from != offset+batch || to < from || to > max(size, from) {
				t.Fatalf("a batch from %d to %d has zeros from %d to %d", offset, offset+batch, from, to)
			}
			zeros += to - from
		}
		return zeros
	}
	if got := write(512<<10, 8<<20); got != 0 {
		t.Errorf("large batches got %d zeros", got)
	}
	if got := write(1000, 16<<20); got < 7<<20 || got > 9<<20 {
		t.Errorf("8 MiB of small batches after large ones got %d zeros", got)
	}
	if got := write(512<<10, 24<<20); got > zeroAheadBytes { // the mean takes some batches to rise
		t.Errorf("large batches after small ones got %d zeros", got)
	}
	write(1000, size+1)
}

func TestZerosAheadLeaveEntriesWhole(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	dir, cfg := t.TempDir(), Config{SegmentBytes: 3 * zeroAheadBytes}
	const entries, bytes = 50, 30_000
	for start := range uint64(3) { // a reopened tail does not know where its zeros end
		l := mustOpen(t, dir, cfg)
		for i := range uint64(entries) {
			mustStore(t, l, 1+start*entries+i, 1, bytes)
		}
		wantEntries(t, l, 1, (start+1)*entries, bytes)
		if err := l.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

func TestSegmentsAfterLargeBatchesAreOnlyAllocated(t *testing.T) {
	t.Parallel()
	dir, cfg := t.TempDir(), Config{SegmentBytes: 2 * zeroAheadBytes}
	l := mustOpen(t, dir, cfg)
	const entries, bytes = 12, 2 * largeBatchBytes
	for i := range uint64(entries) {
		mustStore(t, l, 1+i, 1, bytes)
	}
	l.filer.awaitRotation(l.broken)
	if n, zeros := len(l.meta.segments()), l.files.tail.zeroAhead.end; n != 2 || zeros != 0 {
		t.Errorf("got %d segments, the last with %d zeros; want 2, the last with none", n, zeros)
	}
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	wantEntries(t, mustOpen(t, dir, cfg), 1, entries, bytes)
}

func TestANewLogWritesZerosOnlyAheadOfItsEntries(t *testing.T) {
	t.Parallel()
	l := mustOpen(t, t.TempDir(), Config{SegmentBytes: 4 * zeroAheadBytes})
	mustStore(t, l, 1, 1, 100)
	if zeros := l.files.tail.zeroAhead.end; zeros < zeroAheadBytes || zeros > 2*zeroAheadBytes {
		t.Errorf("the first segment is written up to %d, want about %d", zeros, zeroAheadBytes)
	}
}
