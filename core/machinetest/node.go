package machinetest

import (
	"bytes"
	"sync"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
)

// T has the common methods of *testing.T and *rapid.T.
type T interface {
	Helper()
	Errorf(string, ...any)
	Fatalf(string, ...any)
}

// Node is the state of a cluster with one node. Several goroutines may apply commits at once. A test
// may change the fields while no commit is being applied.
type Node struct {
	T
	Core *core.State
	// Machines and Dir are the arguments with which Reopen opens the state.
	Machines *core.Mux
	Dir      string
	// Epoch, Term and Clock stamp each entry. Clock returns nanoseconds since 1970.
	Epoch event.Epoch
	Term  uint64
	Clock func() int64
	// Index is the index of the last entry.
	Index uint64
	// OnEntry, if not nil, receives each encoded entry before it is applied.
	OnEntry func(entry []byte)

	applying sync.Mutex
}

// Open opens a state with the given machines in dir. It applies nothing, so a test usually begins with
// [core.LeadCommit]. The caller closes Core.
func Open(t T, dir string, epoch event.Epoch, clock func() int64, machines ...core.Machine) *Node {
	t.Helper()
	mux, err := core.NewMux(machines...)
	if err != nil {
		t.Fatalf("combine the state machines: %v", err)
	}
	n := &Node{T: t, Machines: mux, Dir: dir, Epoch: epoch, Term: 1, Clock: clock}
	n.open()
	return n
}

func (n *Node) open() {
	n.Helper()
	state, err := core.Open(n.Dir, core.Config{Machines: n.Machines, InitialMmap: 1 << 24})
	if err != nil {
		n.Fatalf("open core: %v", err)
	}
	n.Core = state
}

// Reopen writes the state to disk, closes it and opens it again.
func (n *Node) Reopen() {
	n.Helper()
	if f := n.Core.Freeze(); f != nil {
		if err := f.Run(); err != nil {
			n.Fatalf("flush: %v", err)
		}
	}
	n.Crash()
}

// Crash closes the state and opens it again. Entries that were not written to disk are lost.
func (n *Node) Crash() {
	n.Helper()
	if err := n.Core.Close(); err != nil {
		n.Fatalf("close core: %v", err)
	}
	n.open()
}

// ApplyEntry applies sealed commits as one entry. If it returns an error, a real node would stop.
func (n *Node) ApplyEntry(commits ...[]byte) ([]*edriv1.CommitResult, error) {
	n.Helper()
	n.applying.Lock()
	defer n.applying.Unlock()
	n.Index++
	now := n.Clock()
	entry := core.EncodeEntry(core.EntryHeader{Feature: feature.First, Epoch: n.Epoch, Now: now, Stamp: now}, commits)
	if n.OnEntry != nil {
		n.OnEntry(entry)
	}
	outcomes, err := n.Core.Apply(n.Index, n.Term, entry)
	if err != nil {
		return nil, err
	}
	n.Core.Publish()
	n.Core.Notify()
	results := make([]*edriv1.CommitResult, len(outcomes))
	for i, o := range outcomes {
		results[i] = n.decodeResult(o.Result)
	}
	return results, nil
}

func (n *Node) decodeResult(encoded []byte) *edriv1.CommitResult {
	n.Helper()
	r := &edriv1.CommitResult{}
	if err := proto.Unmarshal(encoded, r); err != nil {
		n.Fatalf("decode result: %v", err)
	}
	again, err := proto.MarshalOptions{Deterministic: true}.Marshal(r)
	if err != nil || !bytes.Equal(again, encoded) {
		n.Fatalf("result is %x, generated code writes %x", encoded, again)
	}
	return r
}

// Apply applies one sealed commit and returns its result.
func (n *Node) Apply(commit []byte) *edriv1.CommitResult {
	n.Helper()
	results, err := n.ApplyEntry(commit)
	if err != nil {
		n.Fatalf("apply: %v", err)
	}
	return results[0]
}

// Check encodes a client's commit and validates it, as the node that receives it does.
func (n *Node) Check(ops ...*edriv1.Op) ([]byte, core.CommitInfo, error) {
	n.Helper()
	commit, err := proto.Marshal(&edriv1.Commit{Ops: ops})
	if err != nil {
		n.Fatalf("encode: %v", err)
	}
	info, err := n.Machines.CheckCommit(commit, event.DefaultLimits())
	return commit, info, err
}

// Seal returns a client's commit, ready for Apply. The test fails if the commit is not valid.
func (n *Node) Seal(ops ...*edriv1.Op) []byte {
	n.Helper()
	commit, info, err := n.Check(ops...)
	if err != nil {
		n.Fatalf("check commit: %v", err)
	}
	return core.SealCommit(nil, commit, info, 0)
}

// Do seals and applies a client's commit.
func (n *Node) Do(ops ...*edriv1.Op) *edriv1.CommitResult {
	n.Helper()
	return n.Apply(n.Seal(ops...))
}

// Must commits one operation. The test fails if the operation is refused.
func (n *Node) Must(op *edriv1.Op) *edriv1.OpResult {
	n.Helper()
	r := n.Do(op)
	if r.Error != nil {
		n.Fatalf("%v: %v", op, r.Error)
	}
	return r.Results[0]
}

// Code commits one operation and returns the code of its error, or "" if it succeeds.
func (n *Node) Code(op *edriv1.Op) string {
	n.Helper()
	return n.Do(op).GetError().GetCode()
}

// LeaderCommit returns the sealed commit of one operation that the leader proposes.
func LeaderCommit(op uint32, body []byte) []byte { return core.InternalCommit(op, body, 0) }
