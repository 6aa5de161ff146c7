package registry

import (
	"context"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/schema/check"
)

// node is a state with event types, which proposes to itself.
type node struct {
	testing.TB
	core  *core.State
	mux   *core.Mux
	dir   string
	index uint64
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
	var err error
	if n.mux, err = core.NewMux(New()); err != nil {
		n.Fatal(err)
	}
	if n.core, err = core.Open(n.dir, core.Config{Machines: n.mux, InitialMmap: 1 << 24}); err != nil {
		n.Fatal(err)
	}
	if err := n.core.Announce(); err != nil {
		n.Fatal(err)
	}
}

// reopen starts the node again, which knows the types from its disk alone.
func (n *node) reopen() {
	n.Helper()
	if f := n.core.Freeze(); f != nil {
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
	n.index++
	header := core.EntryHeader{Feature: core.FeatureLevel, Epoch: testEpoch, Now: int64(n.index), Stamp: int64(n.index)}
	outcomes, err := n.core.Apply(n.index, 1, core.EncodeEntry(header, [][]byte{commit}))
	if err != nil {
		n.Fatalf("apply: %v", err)
	}
	n.core.Publish()
	n.core.Notify()
	failed, err := core.DecodeResultError(outcomes[0].Result)
	if err != nil {
		n.Fatal(err)
	}
	return failed
}

// Propose implements Proposer.
func (n *node) Propose(_ context.Context, op uint32, body []byte) error {
	if err := n.apply(core.InternalCommit(op, body, 0)); err != nil {
		return err
	}
	return nil
}

// plan compares a file with the present types.
func (n *node) plan(text string) (*Plan, error) {
	n.Helper()
	f, err := check.Parse("types.yaml", []byte(text))
	if err != nil {
		n.Fatal(err)
	}
	v := n.core.View()
	defer v.Close()
	return NewPlan(n.Context(), v, f)
}

// types applies a file, whatever it breaks.
func (n *node) types(text string) *Plan {
	n.Helper()
	p, err := n.plan(text)
	if err == nil {
		err = Apply(n.Context(), n, p.Change)
	}
	if err != nil {
		n.Fatal(err)
	}
	return p
}

// sealed checks a commit as the node does where it enters.
func (n *node) sealed(ops ...*edriv1.Op) []byte {
	n.Helper()
	return n.sealedCommit(&edriv1.Commit{Ops: ops})
}

func (n *node) sealedCommit(c *edriv1.Commit) []byte {
	n.Helper()
	b, err := proto.Marshal(c)
	if err != nil {
		n.Fatal(err)
	}
	info, err := n.mux.CheckCommit(b, event.DefaultLimits())
	if err != nil {
		n.Fatal(err)
	}
	rules, _ := n.mux.EventRules()
	seal := core.Seal{Editions: core.Editions{core.Types: rules.Edition}}
	v := n.core.View()
	defer v.Close()
	err = n.mux.Events(v, b, func(op int, encoded []byte) {
		if rules.Check == nil {
			return
		}
		if why := rules.Check(encoded); why != nil {
			seal.Refused = append(seal.Refused, core.Refuse(op, encoded, why))
		}
	})
	if err != nil {
		n.Fatal(err)
	}
	return seal.Append(nil, b, info)
}
