package core

import (
	"slices"
	"testing"

	"github.com/edri-io/edri/core/internal/codec"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
)

func TestAPrefetchReadsItsMachinesRowsAndChangesNothing(t *testing.T) {
	t.Parallel()
	var found []string
	same := func(key []byte) ([]byte, error) { return key, nil }
	valid := func([]byte) error { return nil }
	put := func(tx *Tx, key []byte) ([]byte, error) {
		tx.Put(key, []byte("stored"))
		return nil, nil
	}
	mux, err := NewMux(StateMachine{Name: "toy", Ops: []Row{
		Op(ops.PutKey, "named", same, valid, put).Prefetches(func(p Prefetch, key []byte) {
			p.Row(key)
			p.Stream(key)
			found = append(found, string(p.Get(key)))
		}),
		Op(ops.DeleteKey, "unnamed", same, valid, put),
	}})
	if err != nil {
		t.Fatal(err)
	}
	c, err := Open(t.TempDir(), Config{Machines: mux})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	l := load{epoch: event.Epoch{1}}
	if _, err := c.Apply(1, 1, l.entry([][]byte{LeadCommit("n1", l.epoch, 0), InternalCommit(ops.PutKey, []byte("a"), 0)})); err != nil {
		t.Fatal(err)
	}
	c.Publish()
	if err := c.Freeze().Run(); err != nil {
		t.Fatal(err)
	}

	c.applier.prefetchRows([]codec.Commit{
		{Ops: []codec.Op{{Number: ops.PutKey, Body: []byte("a")}, {Number: ops.DeleteKey, Body: []byte("a")}, {Number: ops.StartRun, Body: nil}}},
		{Ops: []codec.Op{{Number: ops.Append, Body: []byte("malformed")}, {Number: ops.PutKey, Body: []byte("b")}}},
	})
	if want := []string{"stored", ""}; !slices.Equal(found, want) {
		t.Errorf("the prefetches found %q, want %q", found, want)
	}
	c.Publish()
	if dirty := c.DirtyBytes(); dirty != 0 {
		t.Errorf("the prefetches have changed %d bytes", dirty)
	}
}
