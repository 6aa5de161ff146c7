package dedup

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"testing"

	"pgregory.net/rapid"

	"github.com/edri-io/edri/core/internal/codec"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
)

// fullSize is the default size of the window.
const fullSize = 1_000_000

// fingerprintOf makes identities that collide in the index when few is set.
func fingerprintOf(n uint64, few bool) event.Fingerprint {
	var f event.Fingerprint
	home := rand.New(rand.NewPCG(n, 1)).Uint64()
	if few {
		home = n % 7
	}
	binary.LittleEndian.PutUint64(f.Identity[:], home)
	binary.LittleEndian.PutUint64(f.Identity[8:], n)
	binary.LittleEndian.PutUint64(f.Content[:], n)
	return f
}

// known is a window whose fingerprints are in memory.
type known struct {
	window
	rows map[uint64]event.Fingerprint
}

func newKnown(size, first uint64) *known {
	k := &known{rows: map[uint64]event.Fingerprint{}}
	k.reset(size, first)
	k.read = func(position uint64) (event.Fingerprint, error) {
		if f, found := k.rows[position]; found && position >= k.floor {
			return f, nil
		}
		return event.Fingerprint{}, fmt.Errorf("%d is not in the window", position)
	}
	return k
}

func (k *known) find(t interface{ Fatal(...any) }, f event.Fingerprint) (uint64, event.Fingerprint) {
	at, found, err := k.window.find(codec.IDOf(&f))
	if err != nil {
		t.Fatal(err)
	}
	return at, found
}

func (k *known) add(t interface{ Fatal(...any) }, f event.Fingerprint) {
	earlier, _ := k.find(t, f)
	k.window.add(&f, earlier)
	k.rows[k.last] = f
}

func TestWindowHoldsExactlyTheLastEvents(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for _, test := range []struct {
		size  uint64
		first uint64
		few   bool
	}{
		{1, 1, false}, {5, 1, true}, {1000, 1, true}, {5000, 4090, false},
		{300, 1<<32 - 150, false}, {300, 1<<33 - 152, true}, {9000, 1<<32 - 2, false},
	} {
		t.Run(fmt.Sprintf("%d from %d", test.size, test.first), func(t *testing.T) {
			t.Parallel()
			w := newKnown(test.size, test.first)
			defer w.close()
			for p := test.first; p < test.first+2*test.size+20; p++ {
				f := fingerprintOf(p, test.few)
				if at, _ := w.find(t, f); at != 0 {
					t.Fatalf("found %d at %d before it was added", p, at)
				}
				w.add(t, f)
				lowest := max(test.first, p-min(p, test.size)+1)
				for _, q := range []uint64{p, (p + lowest) / 2, lowest} {
					f := fingerprintOf(q, test.few)
					if at, found := w.find(t, f); at != q || found.Content != f.Content {
						t.Fatalf("with %d..%d: found %d at %d", lowest, p, q, at)
					}
				}
				if lowest > test.first {
					f := fingerprintOf(lowest-1, test.few)
					if at, _ := w.find(t, f); at != 0 {
						t.Fatalf("with %d..%d: still found %d", lowest, p, lowest-1)
					}
				}
			}
		})
	}
}

// The window against a map, with changes of its size.
func TestWindowAgreesWithMap(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		few := rapid.Bool().Draw(t, "collide")
		size := rapid.Uint64Range(1, 40).Draw(t, "size")
		floor := rapid.Uint64Range(1, 5000).Draw(t, "floor")
		w := newKnown(size, floor)
		defer w.close()
		model := map[uint64]uint64{} // event to position
		last := floor - 1
		check := func() {
			for ; floor+size <= last; floor++ {
				for n, p := range model {
					if p == floor {
						delete(model, n)
					}
				}
			}
			if w.floor != floor || w.last != last {
				t.Fatalf("window is %d..%d, want %d..%d", w.floor, w.last, floor, last)
			}
			for n := range uint64(60) {
				f := fingerprintOf(n, few)
				if at, _ := w.find(t, f); at != model[n] {
					t.Fatalf("event %d is at %d, want %d", n, at, model[n])
				}
			}
		}
		for range rapid.IntRange(1, 60).Draw(t, "steps") {
			if rapid.IntRange(0, 9).Draw(t, "step") == 0 {
				size = rapid.Uint64Range(1, 40).Draw(t, "new size")
				w.setSize(size)
				check()
				continue
			}
			for range rapid.IntRange(1, 12).Draw(t, "commit") {
				n := rapid.Uint64Range(0, 59).Draw(t, "event")
				if _, ok := model[n]; ok && !rapid.Bool().Draw(t, "again after a purge") {
					continue
				}
				f := fingerprintOf(n, few)
				w.add(t, f)
				last++
				model[n] = last
			}
			check()
		}
	})
}

// The window against a map, with many events: the index and the queue grow and shrink.
func TestWindowAgreesWithMapWhileItGrows(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for seed := range uint64(8) {
		t.Run(fmt.Sprintf("seed %d", seed), func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(seed, 2))
			size := 1 + random.Uint64N(20_000)
			floor := 1 + random.Uint64N(1<<33)
			last := floor - 1
			w := newKnown(size, floor)
			defer w.close()
			model := map[uint64]uint64{} // event to its newest position, which may be out of the window
			check := func(n uint64) {
				f := fingerprintOf(n, false)
				want := model[n]
				if want < floor {
					want = 0
				}
				if at, found := w.find(t, f); at != want || at != 0 && found != f {
					t.Fatalf("with %d..%d: event %d is at %d, want %d", floor, last, n, at, want)
				}
			}
			for range 60_000 {
				if random.Uint64N(10_000) == 0 {
					size = 1 + random.Uint64N(20_000)
					w.setSize(size)
					floor = max(floor, last+1-min(last, size))
				}
				n := random.Uint64N(40_000)
				check(n)
				if at := model[n]; at < floor || random.Uint64N(8) == 0 { // again after a purge
					f := fingerprintOf(n, false)
					w.add(t, f)
					last++
					model[n] = last
				}
				floor = max(floor, last+1-min(last, size))
				if w.floor != floor || w.last != last {
					t.Fatalf("window is %d..%d, want %d..%d", w.floor, w.last, floor, last)
				}
			}
			for n := range uint64(40_000) {
				check(n)
			}
		})
	}
}

func TestAFullWindowTakesEighteenBytesAnEvent(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	var w window
	defer w.close()
	w.reset(fullSize, 1)
	for p := uint64(1); p <= 2*fullSize; p++ {
		var f event.Fingerprint
		binary.LittleEndian.PutUint64(f.Identity[:], p*0x9e3779b97f4a7c15)
		w.add(&f, 0)
	}
	bytes := (len(w.chunks)+1)*chunkEvents*4 + 8*len(w.index) // and the spare one
	if most := 18*fullSize + 2*chunkEvents*4; bytes > most {
		t.Errorf("the window takes %d bytes, more than %d", bytes, most)
	}
	w.setSize(10)
	if len(w.index) > 2*minIndex || len(w.chunks) > 2 {
		t.Errorf("a small window keeps %d slots and %d chunks", len(w.index), len(w.chunks))
	}
}

func BenchmarkWindow(b *testing.B) {
	w := window{read: readNone}
	defer w.close()
	w.reset(fullSize, 1)
	id := uint64(0)
	add := func() {
		var f event.Fingerprint
		id++
		x := id * 0x9e3779b97f4a7c15
		x ^= x >> 32
		binary.LittleEndian.PutUint64(f.Identity[:], x*0xd6e8feb86659fd93)
		if at, _, err := w.find(codec.IDOf(&f)); at != 0 || err != nil {
			b.Fatal("found")
		}
		w.add(&f, 0)
	}
	for range fullSize {
		add()
	}
	for b.Loop() {
		add()
	}
}

// readNone stands in for rows of events that are not appended again.
func readNone(uint64) (event.Fingerprint, error) { return event.Fingerprint{}, nil }

func TestAClosedIndexGivesItsMemoryBack(t *testing.T) {
	t.Parallel()
	var x Index
	x.window.reset(fullSize, 1)
	f := fingerprintOf(1, false)
	x.Stage(&f, 0)
	x.Merge()
	x.Close()
	if x.window.index != nil || x.window.chunks != nil {
		t.Error("the window is still there")
	}
}
