package importer

import (
	"path/filepath"
	"testing"
)

func TestOlderEventsBeyondTheMemoryLimitGoToAFile(t *testing.T) {
	const further = 500
	// All further events share a bucket of the first level, so they fill several levels.
	identity := func(i uint64) uint64 { return 1<<40 + i*firstBuckets }
	full := make(map[uint64]recorded, maxKnownInMemory)
	for i := range uint64(maxKnownInMemory) {
		full[i] = 1
	}
	dir := t.TempDir()
	for _, test := range []struct {
		tmpdir string
		growth int
	}{{dir, 0}, {filepath.Join(dir, "absent"), further}} {
		t.Setenv("TMPDIR", test.tmpdir)
		k := knownEvents{memory: full}
		t.Cleanup(k.close)
		for i := range uint64(further) {
			k.put(identity(i), 1)
			k.put(identity(i), recorded(i+2))
			k.put(i, recorded(i+2))
		}
		for i := range uint64(further) {
			got := [3]recorded{must(k.get(i)), must(k.get(identity(i))), must(k.get(identity(further + i)))}
			if want := [3]recorded{recorded(i + 2), recorded(i + 2), 0}; got != want {
				t.Fatalf("with %s, event %d gives %v, want %v", test.tmpdir, i, got, want)
			}
		}
		if got := len(k.memory) - maxKnownInMemory; got != test.growth {
			t.Errorf("with %s, memory has grown by %d events, want %d", test.tmpdir, got, test.growth)
		}
	}
}
