package files

import (
	"errors"
	"fmt"
	"io"
	"runtime/debug"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/core"
)

// fsm is the state machine to which Raft passes committed entries. Raft calls its methods from one goroutine. Only
// localSnapshot.Persist runs on another goroutine.
type fsm struct{ files *Files }

var _ raft.BatchingFSM = fsm{}

// ApplyBatch applies committed entries to the state. It implements raft.BatchingFSM, because Raft passes configuration
// entries only to that interface.
//
// After an error it stops the process. It must not panic, because Raft would still report that the entry succeeded.
func (m fsm) ApplyBatch(logs []*raft.Log) []any {
	f := m.files
	responses := make([]any, len(logs))
	last := logs[len(logs)-1]
	if err := f.Log.AwaitDurable(last.Index); err != nil { // a leader's entries may not be synced yet; see dispatchLog
		f.Fail(err)
		return responses
	}
	f.News.Committed(last.Index, last.Term)
	for len(logs) > 0 {
		f.awaitFlushRoom()
		n, err := m.applySome(logs)
		if err != nil {
			f.Fail(err)
			break
		}
		logs = logs[n:]
	}
	return responses
}

// applySome applies entries, gives the results to the waiting callers, and returns how many entries it applied. It
// stops early if the unflushed changes may have reached their memory limit.
func (m fsm) applySome(logs []*raft.Log) (n int, err error) {
	f := m.files
	n, outcomes, err := m.apply(logs)
	if err != nil {
		return 0, err
	}
	if err := m.notify(); err != nil {
		return 0, err
	}
	term := lastCommandTerm(logs[:n])
	// Wake the readers only after m.notify. That call updates the in-memory permissions and event types, which the
	// readers need.
	f.Progress.Advance(logs[n-1].Index, term)
	f.results.Resolve(outcomes, term)
	if f.Core.Load().DirtyBytes() > flushBytes {
		f.flushSoon()
	}
	return n, nil
}

// apply applies Raft entries to the state, and makes the changes visible to readers. It returns the number n of applied
// entries, which is at least one. It stops early if the unflushed changes may have reached their memory limit.
func (m fsm) apply(logs []*raft.Log) (n int, outcomes []core.Outcome, err error) {
	m.files.applying.Lock()
	defer m.files.applying.Unlock()
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("%w: %v\n%s", core.ErrPanic, r, debug.Stack())
		}
	}()
	state := m.files.Core.Load()
	var batchBytes int64
	for _, l := range logs {
		applied, err := applyLog(state, l)
		if err != nil {
			return 0, nil, err
		}
		if outcomes == nil {
			outcomes = applied // most batches have one entry
		} else {
			outcomes = append(outcomes, applied...)
		}
		n++
		batchBytes += int64(len(l.Data))
		if m.files.flushIsFull() || batchBytes > m.files.Config.MemoryBytes/memoryPerBatchByte {
			break
		}
	}
	state.Publish()
	return n, outcomes, nil
}

// notify tells the state's observers, such as in-memory caches, what the applied entries have changed. It turns an
// observer's panic into an error.
func (m fsm) notify() (err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("%w: an observer: %v\n%s", core.ErrPanic, r, debug.Stack())
		}
	}()
	m.files.Core.Load().Notify()
	return nil
}

// lastCommandTerm returns the Raft term of the last entry of type raft.LogCommand, or 0 if there is no such entry.
func lastCommandTerm(logs []*raft.Log) uint64 {
	for _, l := range slices.Backward(logs) {
		if l.Type == raft.LogCommand {
			return l.Term
		}
	}
	return 0
}

func applyLog(state *core.State, l *raft.Log) ([]core.Outcome, error) {
	switch l.Type {
	case raft.LogCommand:
		return state.Apply(l.Index, l.Term, l.Data)
	case raft.LogConfiguration:
		return nil, state.ApplyConfiguration(l.Index, l.Term, l.Data)
	}
	return nil, nil // Raft sends no other type
}

// Apply implements raft.FSM; Raft calls ApplyBatch in its place.
func (m fsm) Apply(l *raft.Log) any { return m.ApplyBatch([]*raft.Log{l})[0] }

// Snapshot implements raft.FSM. The state file is the snapshot, so nothing is copied. Persist only flushes the file up
// to the applied index.
func (m fsm) Snapshot() (raft.FSMSnapshot, error) {
	state := m.files.Core.Load()
	index, _ := state.AppliedIndex()
	return localSnapshot{files: m.files, core: state, index: index}, nil
}

// Restore implements raft.FSM: it switches to the snapshot that was just received. It does not use the reader, because
// ReceiveSnapshot has already written the files.
func (m fsm) Restore(snapshot io.ReadCloser) error {
	if err := m.files.switchToReceived(); err != nil {
		return err
	}
	return snapshot.Close()
}

// localSnapshot is a Raft snapshot that copies no data. It stands for this node's own state at one log index.
type localSnapshot struct {
	files *Files
	core  *core.State
	index uint64
}

// Persist implements raft.FSMSnapshot.
func (s localSnapshot) Persist(sink raft.SnapshotSink) error {
	if err := s.files.Flush(); err != nil {
		s.files.Fail(err)
		return err
	}
	if local, ok := sink.(*snapshotSink); ok {
		local.local = true
	}
	if s.files.Core.Load() != s.core || s.core.DurableIndex() < s.index {
		return errors.New("the state was replaced while the snapshot was taken")
	}
	return nil
}

// Release implements raft.FSMSnapshot.
func (localSnapshot) Release() {}
