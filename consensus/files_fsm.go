package consensus

import (
	"errors"
	"fmt"
	"io"
	"runtime/debug"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/core"
)

// fsm is the node as Raft sees it. Raft calls it from one goroutine, except for
// Persist.
type fsm struct{ files *files }

var _ raft.BatchingFSM = fsm{}

// ApplyBatch implements raft.BatchingFSM, since only that interface gets the
// configuration entries. It never panics, for Raft would still answer that the entry
// succeeded; it ends the process instead.
func (m fsm) ApplyBatch(logs []*raft.Log) []any {
	f := m.files
	responses := make([]any, len(logs))
	last := logs[len(logs)-1]
	if err := f.log.AwaitDurable(last.Index); err != nil { // see dispatchLog
		f.fail(err)
		return responses
	}
	f.news.Committed(last.Index, last.Term)
	for len(logs) > 0 {
		f.awaitFlushRoom()
		n, err := m.applySome(logs)
		if err != nil {
			f.fail(err)
			break
		}
		logs = logs[n:]
	}
	return responses
}

// applySome applies and answers the first n entries: all, unless the next flush becomes full.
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
	f.progress.advance(logs[n-1].Index, term) // after the observers: a read that waited needs their rights and types
	f.results.resolve(outcomes, term)
	if f.core.Load().DirtyBytes() > flushBytes {
		f.flushSoon()
	}
	return n, nil
}

// apply changes the core by the first n entries, at least one, and publishes it.
func (m fsm) apply(logs []*raft.Log) (n int, outcomes []core.Outcome, err error) {
	m.files.applying.Lock()
	defer m.files.applying.Unlock()
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("%w: %v\n%s", core.ErrPanic, r, debug.Stack())
		}
	}()
	state := m.files.core.Load()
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
		if m.files.flushIsFull() {
			break
		}
	}
	state.Publish()
	return n, outcomes, nil
}

// notify gives the observers the notes of the batch.
func (m fsm) notify() (err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("%w: an observer: %v\n%s", core.ErrPanic, r, debug.Stack())
		}
	}()
	m.files.core.Load().Notify()
	return nil
}

// lastCommandTerm returns the term of the last command in a batch, 0 for none.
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

// Snapshot implements raft.FSM. The state file is the snapshot, so that there is
// nothing to take; Persist waits until the file has got as far.
func (m fsm) Snapshot() (raft.FSMSnapshot, error) {
	state := m.files.core.Load()
	index, _ := state.AppliedIndex()
	return localSnapshot{files: m.files, core: state, index: index}, nil
}

// Restore implements raft.FSM: it puts the snapshot that was just received in
// force. The reader is not used, since the sink has written the files already.
func (m fsm) Restore(snapshot io.ReadCloser) error {
	if err := m.files.putInForce(); err != nil {
		return err
	}
	return snapshot.Close()
}

// localSnapshot is the state of this node as of an index.
type localSnapshot struct {
	files *files
	core  *core.State
	index uint64
}

// Persist implements raft.FSMSnapshot.
func (s localSnapshot) Persist(sink raft.SnapshotSink) error {
	if err := s.files.flush(); err != nil {
		s.files.fail(err)
		return err
	}
	if local, ok := sink.(*snapshotSink); ok {
		local.local = true
	}
	if s.files.core.Load() != s.core || s.core.DurableIndex() < s.index {
		return errors.New("the state was replaced while the snapshot was taken")
	}
	return nil
}

// Release implements raft.FSMSnapshot.
func (localSnapshot) Release() {}
