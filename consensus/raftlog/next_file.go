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
	// sparePieceBytes is how much of the next segment file is written and synced at a time. Syncing a whole segment
	// would delay every commit: the log's syncs wait for it, and all nodes prepare their files at the same moment.
	sparePieceBytes = 1 << 20
	// spareSpeed sets how fast the next log file is filled with zeros. The filling starts when the current file is half
	// full, and writes spareSpeed zeros for each appended byte. So the next file is ready when the current file is five
	// sixths full.
	spareSpeed = 3
)

// spare fills the next log file with zeros in a background goroutine, while the current file is in use. Switching to
// the next file then needs only a rename. A nil *spare prepares nothing.
type spare struct {
	path string
	size int64
	seam fault.Seam
	warn func(error)

	due  atomic.Int64  // how many bytes the file should have by now
	want chan struct{} // signals a change of spare.due; capacity 1
	stop chan struct{}
	done chan struct{}

	mu     sync.Mutex // held while the file is written, so that spare.take waits for the write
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

// follow asks the background goroutine to grow the next log file in step with the current file. The caller passes the
// offset up to which the current file is filled. The call never blocks.
func (s *spare) follow(end int64) {
	if s == nil || end <= s.size/2 {
		return
	}
	pieces := (end-s.size/2)*spareSpeed/sparePieceBytes + 1
	if due := min(pieces*sparePieceBytes, s.size); s.due.Swap(due) != due {
		wakeup.Send(s.want)
	}
}

// take finishes preparing the next log file, and renames it to path. It reports false if no file of the given size was
// prepared.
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

// addPiece writes more zeros to the next log file if that file is shorter than s.due. It reports whether it wrote any.
func (s *spare) addPiece() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.filled < s.due.Load() && s.growLocked(min(s.filled+sparePieceBytes, s.size))
}

// growLocked extends the next log file to the given size, and reports success. After a failure the file is rewritten
// from its beginning, because its content on disk is unknown.
func (s *spare) growLocked(size int64) bool {
	if err := growZeroFile(s.seam, s.path, s.filled, size); err != nil {
		s.filled = 0
		s.warn(err) // files.Create will make the file itself, or return an error
		return false
	}
	s.filled = size
	return true
}

// close stops the background goroutine, and removes the log file that it was preparing.
func (s *spare) close() {
	if s == nil {
		return
	}
	s.due.Store(0)
	close(s.stop)
	<-s.done
	_ = os.Remove(s.path)
}
