package backend

import (
	"container/list"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/event"
)

const (
	// readerBudget is the size of all batches that readers may keep waiting.
	readerBudget = 64 << 20
	// readerPatience is how long a reader may always take to accept a batch.
	readerPatience = time.Second
	// SmallBatch is a size in bytes that the budget does not count. The reader's connection needs as much.
	SmallBatch = 16 << 10
)

// ReaderBudget limits the memory of the batches that a node is sending to readers.
//
// No reader ever waits for the budget, so a stalled reader cannot stop another one. While half of the budget is used,
// new batches are small. While it is exceeded, the node ends the streams that have waited longest. Their readers
// continue from their cursors. The node ends no stream that has waited for less than Patience.
type ReaderBudget struct {
	Bytes    int64         // readerBudget, except in tests
	Patience time.Duration // readerPatience, except in tests

	held    atomic.Int64 // changes under mu
	mu      sync.Mutex
	sending list.List   // of *sending, the oldest first
	timer   *time.Timer // calls trim again; nil if no call is due
}

type sending struct {
	bytes   int64
	began   time.Time
	stream  WriteDeadliner
	isEnded bool
}

// WriteDeadliner is a connection or an http.ResponseController. A deadline in the past makes its write fail.
type WriteDeadliner interface{ SetWriteDeadline(time.Time) error }

var _ WriteDeadliner = (*http.ResponseController)(nil)

// Held returns the size of the batches that are being sent.
func (b *ReaderBudget) Held() int64 { return b.held.Load() }

// IsTight reports whether new batches must be small. That begins well before streams are ended, so that slow readers
// do not keep ending each other.
func (b *ReaderBudget) IsTight() bool { return b.Held() > b.Bytes/2 }

// IsExceeded reports whether streams must be ended.
func (b *ReaderBudget) IsExceeded() bool { return b.Held() > b.Bytes }

// Send calls write, which keeps some bytes in memory until the stream has accepted them.
func (b *ReaderBudget) Send(stream WriteDeadliner, bytes int, write func() error) (err error) {
	if bytes <= SmallBatch {
		return write()
	}
	s := &sending{bytes: int64(bytes), began: time.Now(), stream: stream}
	b.mu.Lock()
	place := b.sending.PushBack(s)
	b.held.Add(s.bytes)
	b.trimLocked()
	b.mu.Unlock()
	defer func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		if s.isEnded {
			err = event.Errorf(event.CodeUnavailable, "the reader has stalled, and the node needs its memory; continue from the last cursor")
			return
		}
		b.sending.Remove(place)
		b.held.Add(-s.bytes)
	}()
	return write()
}

// trimLocked ends streams until the rest fit into the budget. It holds mu meanwhile, because a response must not be
// used after its handler has returned.
func (b *ReaderBudget) trimLocked() {
	for b.IsExceeded() && b.timer == nil {
		oldest := b.sending.Front().Value.(*sending)
		if left := b.Patience - time.Since(oldest.began); left > 0 {
			b.timer = time.AfterFunc(left, b.trim)
			return
		}
		b.sending.Remove(b.sending.Front())
		b.held.Add(-oldest.bytes)
		oldest.isEnded = true
		_ = oldest.stream.SetWriteDeadline(time.Unix(1, 0)) // if the stream is closed, its write fails anyway
	}
}

func (b *ReaderBudget) trim() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.timer = nil
	b.trimLocked()
}
