package importer

import (
	"fmt"
	"sync"
	"time"

	"github.com/edri-io/edri/event"
)

// meter hands the counts of a running import to the goroutine that shows them.
type meter struct {
	mu     sync.Mutex
	size   int64 // of the input in bytes; 0: not known
	total  Summary
	offset int64 // up to here the input was executed
	from   int64 // the offset at which this run began
}

func (m *meter) update(total Summary, offset int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.total.executed() == 0 && total.executed() > 0 && total.Skipped > 0 {
		m.from = offset // lines of earlier runs do not count for this run's speed
	}
	m.total, m.offset = total, offset
}

// forgetSize is for compressed or converted input, whose offsets are not those of the file.
func (m *meter) forgetSize() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.size = 0
}

// text returns one line about an import that has run for the given time.
func (m *meter) text(took time.Duration) string {
	m.mu.Lock()
	defer m.mu.Unlock()
	s, offset, from, size := m.total, m.offset, m.from, m.size
	rate := float64(s.executed()) / max(took.Seconds(), 0.001)
	text := fmt.Sprintf("line %d: stored %d, duplicates %d, skipped %d, bad %d, %.0f/s",
		s.Last, s.Stored, s.Duplicates, s.Skipped, s.Bad, rate)
	if size <= 0 {
		return text
	}
	text += fmt.Sprintf(", %d%%", 100*min(offset, size)/size)
	if here := offset - from; here > 0 && offset < size {
		left := time.Duration(float64(took) * float64(size-offset) / float64(here))
		text += fmt.Sprintf(", %s left", event.FormatDays(left.Round(time.Second)))
	}
	return text
}
