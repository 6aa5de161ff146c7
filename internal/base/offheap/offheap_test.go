package offheap_test

import (
	"runtime"
	"runtime/debug"
	"testing"

	"github.com/edri-io/edri/internal/base/offheap"
)

type row struct {
	key   uint32
	value [7]byte
}

func TestMemoryIsZeroAndHoldsWhatIsWritten(t *testing.T) {
	t.Parallel()
	for _, n := range []int{0, 1, 5000, 1 << 18} {
		for range 2 { // the second may get the pages of the first
			s := offheap.Make[row](n)
			if len(s) != n || cap(s) != n {
				t.Fatalf("got %d values of %d, want %d", len(s), cap(s), n)
			}
			for i := range s {
				if s[i] != (row{}) {
					t.Fatalf("value %d of %d is %v at first", i, n, s[i])
				}
				s[i] = row{key: uint32(i), value: [7]byte{6: byte(i)}}
			}
			runtime.GC()
			for i := range s {
				if want := (row{key: uint32(i), value: [7]byte{6: byte(i)}}); s[i] != want {
					t.Fatalf("value %d of %d is %v, want %v", i, n, s[i], want)
				}
			}
			offheap.Free(s)
		}
	}
}

// Memory that the system refuses to give comes from the heap, and Free leaves it there.
func TestFreeLeavesTheHeapAlone(t *testing.T) {
	t.Parallel()
	s := make([]uint64, 1<<17)
	offheap.Free(s)
	for i := range s {
		s[i]++
	}
}

func TestTheCollectorDoesNotCountTheMemory(t *testing.T) {
	if runtime.GOOS == "windows" || runtime.GOOS == "js" || runtime.GOOS == "wasip1" || runtime.GOOS == "plan9" {
		t.Skip("the memory is the heap's here")
	}
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	const bytes = 64 << 20
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	s := offheap.Make[byte](bytes)
	runtime.ReadMemStats(&after)
	offheap.Free(s)
	if grown := int64(after.HeapAlloc) - int64(before.HeapAlloc); grown > bytes/2 {
		t.Errorf("the heap grew by %d bytes for %d", grown, bytes)
	}
}
