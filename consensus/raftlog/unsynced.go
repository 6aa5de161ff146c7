package raftlog

import (
	"math"
	"sync"
	"time"

	"github.com/armon/go-metrics"
	"github.com/hashicorp/raft"
)

// Write is like StoreLogs, but returns before the entries are synced. A background goroutine syncs them. So a leader
// can send the entries to the followers while its own disk syncs:
//
//	StoreLogs    write  sync ─────▶ send ──▶ the follower's sync ─────▶ committed
//	Write        write  send ──▶ the follower's sync ─────▶ committed
//	                    sync ─────▶
//
// A power loss may lose these entries until AwaitDurable has returned. Until then the caller must not apply them,
// report them as committed, or acknowledge them to another leader. All other changes of the log first wait until the
// whole log is durable.
func (l *Log) Write(entries []*raft.Log) error { return l.store(entries, true) }

// AwaitDurable waits until the entries up to the given Raft index are durable. An error says that they may never be:
// the log has failed or is closed.
func (l *Log) AwaitDurable(index uint64) error { return l.unsynced.await(index) }

// Durable returns the index of the last entry that is known to be synced to disk. The result is at most the given
// index.
func (l *Log) Durable(index uint64) uint64 {
	l.unsynced.mu.Lock()
	defer l.unsynced.mu.Unlock()
	if first := l.unsynced.first; first != 0 && index >= first {
		return first - 1
	}
	return index
}

// unsynced tracks the entries that Write has written but that are not durable yet. One goroutine syncs them.
type unsynced struct {
	stall *stallWatch
	fail  func(error) error
	done  chan struct{} // closed when the goroutine has ended

	mu          sync.Mutex
	changed     sync.Cond
	first, last uint64       // index range of the unsynced entries; first is 0 if there are none
	file        *segmentFile // the file that holds these entries
	writing     [2]uint64    // index range that Write is writing now, or zeros
	ended       bool         // the log has failed or is closed
}

func startUnsynced(stall *stallWatch, fail func(error) error) *unsynced {
	u := &unsynced{stall: stall, fail: fail, done: make(chan struct{})}
	u.changed.L = &u.mu
	go u.run()
	return u
}

// before returns how many entries below the given Raft index are not known to be durable.
func (u *unsynced) before(index uint64) uint64 {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.first == 0 {
		return 0
	}
	return index - u.first
}

// write records the index range of the entries that the caller is about to write. This allows the background goroutine
// to sync them.
func (u *unsynced) write(first, last uint64) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.writing = [2]uint64{first, last}
}

// takes asks the background goroutine to sync the file, and returns true. If no Log.Write is in progress, it returns
// false, and the caller must sync the file itself.
func (u *unsynced) takes(f *segmentFile) bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.writing[0] == 0 {
		return false
	}
	if u.first == 0 {
		u.first = u.writing[0]
	}
	u.last, u.file = u.writing[1], f
	u.changed.Broadcast()
	return true
}

// settle waits until all entries are durable, so that the background goroutine uses no file. After an error the caller
// must not sync again, because that sync could falsely succeed.
func (u *unsynced) settle() error { return u.await(math.MaxUint64) }

func (u *unsynced) await(index uint64) error {
	u.mu.Lock()
	defer u.mu.Unlock()
	for !u.ended && u.first != 0 && index >= u.first {
		u.changed.Wait()
	}
	if u.first != 0 && index >= u.first {
		return ErrClosed
	}
	return nil
}

func (u *unsynced) run() {
	defer close(u.done)
	u.mu.Lock()
	defer u.mu.Unlock()
	for {
		for u.first == 0 && !u.ended {
			u.changed.Wait()
		}
		if u.ended {
			return
		}
		last, file := u.last, u.file
		u.mu.Unlock()
		begun := time.Now()
		u.stall.begin(syncing)
		err := file.sync()
		u.stall.end(syncing)
		metrics.MeasureSince([]string{"raft", "leader", "syncLog"}, begun) // complements Raft's metric dispatchLog
		if err != nil {
			err = u.fail(err)
		}
		u.mu.Lock()
		switch {
		case err != nil:
			u.ended = true
		case u.last == last:
			u.first, u.file = 0, nil
		default:
			u.first = last + 1
		}
		u.changed.Broadcast()
	}
}

// end wakes all waiters, and tells the background goroutine to stop.
func (u *unsynced) end() {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.ended = true
	u.changed.Broadcast()
}

// close ends the goroutine and waits for it.
func (u *unsynced) close() {
	u.end()
	<-u.done
}
