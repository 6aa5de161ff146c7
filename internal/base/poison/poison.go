package poison

import (
	"bytes"
	"os"
	"sync"
	"sync/atomic"
	"unsafe"
)

// filler overwrites bytes. It is not valid in UTF-8, and an endless varint.
const filler = 0xfe

var on atomic.Bool

func init() { on.Store(os.Getenv("EDRI_POISON") != "") }

// On reports whether borrowed memory is overwritten.
func On() bool { return on.Load() }

// Enable has borrowed memory overwritten in this process from now on. It is for tests.
func Enable() { on.Store(true) }

// Disable is for tests that count allocations.
func Disable() { on.Store(false) }

// Loans is memory that was handed out and becomes invalid at one moment. The zero value is ready,
// and any goroutine may use it.
type Loans struct {
	mu     sync.Mutex
	copies [][]byte
}

// Bytes returns b, or a copy that End overwrites.
func (l *Loans) Bytes(b []byte) []byte {
	if !On() {
		return b
	}
	return l.copy(b)
}

// String is Bytes for a string.
func (l *Loans) String(s string) string {
	b := l.Bytes(unsafe.Slice(unsafe.StringData(s), len(s)))
	return unsafe.String(unsafe.SliceData(b), len(b))
}

func (l *Loans) copy(b []byte) []byte {
	if len(b) == 0 {
		return b
	}
	b = bytes.Clone(b)[:len(b):len(b)]
	l.mu.Lock()
	defer l.mu.Unlock()
	l.copies = append(l.copies, b)
	return b
}

// End overwrites all copies.
func (l *Loans) End() {
	if On() {
		l.overwrite()
	}
}

func (l *Loans) overwrite() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, b := range l.copies {
		for i := range b {
			b[i] = filler
		}
	}
	l.copies = nil
}
