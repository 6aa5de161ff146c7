package raftlog

import (
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"github.com/edri-io/edri/internal/base/wakeup"
	"github.com/edri-io/edri/internal/fault"
	"github.com/edri-io/edri/store"
)

const (
	// sparePieceBytes are synced at a time. The log's own syncs wait behind them, and all nodes
	// prepare their files at the same moment: a whole segment would hold up every commit.
	sparePieceBytes = 1 << 20
	// spareSpeed is how many zeros are written for each byte in the second half of the tail.
	// The file is complete when five sixths of the tail are full.
	spareSpeed = 3
)

// spare prepares the next segment file while the tail fills, so that a rotation is a
// rename. One goroutine does that; a nil *spare prepares nothing.
type spare struct {
	path string
	size int64
	seam fault.Seam
	warn func(error)

	due  atomic.Int64  // how many bytes the file should have by now
	want chan struct{} // capacity 1: due has changed
	stop chan struct{}
	done chan struct{}

	mu     sync.Mutex // held while the file is written, so that take waits for it
	filled int64      // bytes of the file that are synced
}

func startSpare(dir string, size int64, seam fault.Seam, warn func(error)) *spare {
	s := &spare{
		path: store.TempPath(filepath.Join(dir, spareName)), size: size, seam: seam, warn: warn,
		want: make(chan struct{}, 1), stop: make(chan struct{}), done: make(chan struct{}),
	}
	go s.run()
	return s
}

// follow has the file grow in step with the tail, whose last batch ends at end. It never blocks.
func (s *spare) follow(end int64) {
	if s == nil || end <= s.size/2 {
		return
	}
	pieces := (end-s.size/2)*spareSpeed/sparePieceBytes + 1
	if due := min(pieces*sparePieceBytes, s.size); s.due.Swap(due) != due {
		wakeup.Send(s.want)
	}
}

// take completes the file and renames it to path. It reports false if it has no file of that size.
func (s *spare) take(path string, size int64) (bool, error) {
	if s == nil || size != s.size {
		return false, nil
	}
	s.due.Store(0)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.filled == 0 || s.filled < size && !s.growLocked(size) {
		return false, nil
	}
	s.filled = 0
	return true, store.Rename(s.seam, s.path, path)
}

func (s *spare) run() {
	defer close(s.done)
	for {
		select {
		case <-s.stop:
			return
		case <-s.want:
			for s.addPiece() {
			}
		}
	}
}

// addPiece reports whether a piece was due and is written.
func (s *spare) addPiece() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.filled < s.due.Load() && s.growLocked(min(s.filled+sparePieceBytes, s.size))
}

// growLocked reports whether the file has grown to a size. After a failure it begins anew, since
// nobody knows what the disk has of it.
func (s *spare) growLocked(size int64) bool {
	if err := growZeroFile(s.seam, s.path, s.filled, size); err != nil {
		s.filled = 0
		s.warn(err) // the rotation will make its own file, or fail loudly
		return false
	}
	s.filled = size
	return true
}

// close stops the goroutine and removes the file.
func (s *spare) close() {
	if s == nil {
		return
	}
	s.due.Store(0)
	close(s.stop)
	<-s.done
	_ = os.Remove(s.path)
}
