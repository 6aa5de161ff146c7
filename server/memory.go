package server

import (
	"runtime/debug"
	"runtime/metrics"
	"time"
)

const (
	// A node rests if it has allocated less than restBytes in restInterval.
	restInterval = 10 * time.Second
	restBytes    = 4 << 20
	// A node that has allocated less than this since it gave memory back has none to give.
	workBytes = 32 << 20
)

// memoryReleaser gives memory back to the system when a node rests after work. Go's collector keeps
// a reserve for work to come.
type memoryReleaser struct {
	allocated func() uint64 // bytes since the process began
	release   func()

	looked         time.Time
	last, released uint64 // allocated at the last look, and at the last release
}

func newMemoryReleaser() *memoryReleaser {
	return &memoryReleaser{allocated: allocatedBytes, release: debug.FreeOSMemory, looked: time.Now()}
}

// look is to be called about once a second.
func (m *memoryReleaser) look(now time.Time) {
	if now.Sub(m.looked) < restInterval {
		return
	}
	total := m.allocated()
	if total-m.last < restBytes && total-m.released > workBytes {
		m.release()
		m.released = total
	}
	m.looked, m.last = now, total
}

func allocatedBytes() uint64 {
	sample := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}
