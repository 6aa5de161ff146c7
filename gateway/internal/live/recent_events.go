package live

import (
	"slices"
	"sort"
	"sync"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/sse"
)

// entry is an event in memory, or a reset, which says that events before it may be missing.
type entry struct {
	id       ID
	path     string
	reset    event.Code // empty: an event
	recorded event.Recorded

	encode  sync.Once
	encoded []byte
}

// entryBytes is about how much memory an entry takes beside its event's data.
const entryBytes = 1 << 10

// bytes counts the data twice, since it is kept encoded too.
func (e *entry) bytes() int { return entryBytes + 2*len(e.recorded.Data) }

// message returns the entry as clients get it. All of them share the bytes.
func (e *entry) message() []byte {
	e.encode.Do(func() {
		if e.reset != "" {
			e.encoded = sse.AppendReset(nil, sse.ID(e.id), e.reset)
		} else {
			e.encoded = sse.AppendEvent(nil, sse.ID(e.id), &e.recorded)
		}
	})
	return e.encoded
}

// memory has all events after one position, up to another. Hub.mu guards it.
type memory struct {
	most, bytes int
	entries     []*entry
	from, to    event.Position // after from, up to to
}

func (m *memory) restart(at event.Position) {
	*m = memory{most: m.most, from: at, to: at}
}

func (m *memory) add(e *entry) {
	m.entries = append(m.entries, e)
	m.bytes += e.bytes()
	for m.bytes > m.most {
		m.from = m.entries[0].id.Position
		m.bytes -= m.entries[0].bytes()
		m.entries[0] = nil // the array stays for a while
		m.entries = m.entries[1:]
	}
}

// after returns the entries after a position; false: some of them are gone. They are
// the memory's own: clone them before the lock is given up.
func (m *memory) after(at event.Position) ([]*entry, bool) {
	first := sort.Search(len(m.entries), func(i int) bool { return m.entries[i].id.Position > at })
	return m.entries[first:], at >= m.from
}

// lastChange returns the last event after a position that some channel has, 0 if there is none;
// false: the memory does not reach back.
func (m *memory) lastChange(at event.Position, channels []Channel) (event.Position, bool) {
	entries, ok := m.after(at)
	for _, e := range slices.Backward(entries) {
		if selected(channels, e.path) {
			return e.id.Position, ok
		}
	}
	return 0, ok
}
