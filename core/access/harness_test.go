package access

import (
	"context"
	"testing"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// node is a state with the rights, which proposes to itself.
type node struct {
	testing.TB
	core   *core.State
	rights *Access
	dir    string
	index  uint64
	asker  string // principal who proposes
}

var testEpoch = event.Epoch{1}

func newNode(t testing.TB) *node {
	t.Helper()
	n := &node{TB: t, dir: t.TempDir()}
	n.open()
	t.Cleanup(func() { _ = n.core.Close() })
	n.apply(core.LeadCommit("n1", testEpoch, 0))
	n.apply(core.FeatureCommit(core.FeatureLevel, 0))
	return n
}

func (n *node) open() {
	n.Helper()
	n.rights = New()
	mux, err := core.NewMux(n.rights)
	if err != nil {
		n.Fatal(err)
	}
	if n.core, err = core.Open(n.dir, core.Config{Machines: mux, InitialMmap: 1 << 24}); err != nil {
		n.Fatal(err)
	}
	if err := n.core.Announce(); err != nil {
		n.Fatal(err)
	}
}

// reopen starts the node again, which knows its rights from its disk alone.
func (n *node) reopen() {
	n.Helper()
	if f := n.core.Freeze(); f != nil { // something is not on the disk
		if err := f.Run(); err != nil {
			n.Fatal(err)
		}
	}
	if err := n.core.Close(); err != nil {
		n.Fatal(err)
	}
	n.open()
}

// apply executes an entry of one commit and returns the error in its result.
func (n *node) apply(commit []byte) *event.Error {
	n.Helper()
	outcomes := n.entry(commit)
	n.core.Notify()
	failed, err := core.DecodeResultError(outcomes[0].Result)
	if err != nil {
		n.Fatal(err)
	}
	return failed
}

// entry executes and publishes an entry.
func (n *node) entry(commits ...[]byte) []core.Outcome {
	n.Helper()
	n.index++
	header := core.EntryHeader{Feature: core.FeatureLevel, Epoch: testEpoch, Now: int64(n.index), Stamp: int64(n.index)}
	outcomes, err := n.core.Apply(n.index, 1, core.EncodeEntry(header, commits))
	if err != nil {
		n.Fatalf("apply: %v", err)
	}
	n.core.Publish()
	return outcomes
}

// Propose implements Proposer.
func (n *node) Propose(_ context.Context, op uint32, body []byte) error {
	if err := n.apply(core.AskedBy(n.asker, core.InternalCommit(op, body, 0))); err != nil {
		return err
	}
	return nil
}

// must fails the test for an error.
func (n *node) must(err error) {
	n.Helper()
	if err != nil {
		n.Fatal(err)
	}
}

// wantCode fails the test unless err has the code.
func (n *node) wantCode(err error, want event.Code) {
	n.Helper()
	if got := event.CodeOf(err); got != want {
		n.Errorf("error is %v, want one of code %s", err, want)
	}
}
