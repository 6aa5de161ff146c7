package core

import (
	"errors"
	"testing"

	"github.com/edri-io/edri/core/internal/codec"
	"github.com/edri-io/edri/core/internal/heads"
	"github.com/edri-io/edri/core/internal/rows"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/store"
)

// damaged returns a core with two events and a session, after harm was done to
// its rows by one who keeps the checksums right.
func damaged(t *testing.T, harm func(c *State)) (dir string, c *State) {
	t.Helper()
	dir = t.TempDir()
	c, err := Open(dir, Config{InitialMmap: 1 << 24})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	epoch := event.Epoch{1}
	commits := [][]byte{LeadCommit("n1", epoch, 0), InternalCommit(ops.OpenProducer, wire.AppendBytes(nil, 1, []byte("p")), 0)}
	for _, id := range []string{"1", "2"} {
		commits = append(commits, sealed(t, id))
	}
	if _, err := c.Apply(1, 1, EncodeEntry(EntryHeader{Feature: 1, Epoch: epoch}, commits)); err != nil {
		t.Fatal(err)
	}
	c.Publish()
	harm(c)
	c.db.Publish()
	return dir, c
}

// sealed is an append to the stream "a", without a session.
func sealed(t *testing.T, id string) []byte {
	t.Helper()
	e := event.Event{ID: id, Source: "tests", Type: "test"}
	a := wire.AppendBytes(nil, 1, []byte("a"))
	a = wire.AppendBytes(a, 4, event.AppendEvent(nil, &e))
	b := wire.AppendBytes(nil, codec.FieldOps, wire.AppendBytes(nil, ops.Append, a))
	info, err := CheckCommit(b, event.DefaultLimits())
	if err != nil {
		t.Fatal(err)
	}
	return SealCommit(nil, b, info, 0)
}

func TestOpeningRefusesRowsThatMakeNoSense(t *testing.T) {
	t.Parallel()
	for name, harm := range map[string]func(c *State){
		"meta": func(c *State) { c.applier.tx.Put(c.applier.tables.Meta, rows.MetaKey, []byte{1, 2}) },
		"meta's version": func(c *State) {
			c.applier.tx.Put(c.applier.tables.Meta, rows.MetaKey, append([]byte{9}, rows.AppendMeta(nil, &c.applier.meta)[1:]...))
		},
		"meta's mark": func(c *State) {
			b := rows.AppendMeta(nil, &c.applier.meta)
			c.applier.tx.Put(c.applier.tables.Meta, rows.MetaKey, b[:len(b)-1])
		},
		"a session's key":        func(c *State) { c.applier.tx.Put(c.applier.tables.Sessions, []byte("short"), nil) },
		"a session":              func(c *State) { c.applier.tx.Put(c.applier.tables.Sessions, rows.BE8(1), []byte{1}) },
		"no fingerprints":        func(c *State) { c.applier.tx.Delete(c.applier.tables.Fingerprints, rows.BE8(1)) },
		"a hole in fingerprints": func(c *State) { c.applier.tx.Put(c.applier.tables.Fingerprints, rows.BE8(4), make([]byte, 24)) },
		"half a fingerprint":     func(c *State) { c.applier.tx.Put(c.applier.tables.Fingerprints, rows.BE8(1), make([]byte, 47)) },
		"too many fingerprints":  func(c *State) { c.applier.tx.Put(c.applier.tables.Fingerprints, rows.BE8(3), make([]byte, 24)) },
		"the window's setting":   func(c *State) { c.applier.tx.Put(c.applier.tables.Settings, []byte(SettingWindow), rows.BE8(0)) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir, c := damaged(t, harm)
			if err := c.Freeze().Run(); err != nil {
				t.Fatal(err)
			}
			if err := c.Close(); err != nil {
				t.Fatal(err)
			}
			if _, err := Open(dir, Config{InitialMmap: 1 << 24}); !errors.Is(err, store.ErrCorrupt) {
				t.Errorf("got error %v", err)
			}
		})
	}
}

func TestApplyingOnRowsThatMakeNoSenseStopsTheCore(t *testing.T) {
	t.Parallel()
	producer := InternalCommit(ops.OpenProducer, wire.AppendBytes(nil, 1, []byte("p")), 0)
	for name, test := range map[string]struct {
		harm   func(c *State)
		commit []byte
	}{
		"a stream": {func(c *State) {
			c.applier.heads = heads.NewCache(c.applier.table(c.applier.tables.Streams))
			c.applier.tx.Put(c.applier.tables.Streams, []byte("a"), []byte("x"))
		}, sealed(t, "3")},
		"a producer": {func(c *State) { c.applier.tx.Put(c.applier.tables.Producers, []byte("p"), rows.BE8(77)) }, producer},
		"the fingerprint of an event that comes again": {func(c *State) { c.applier.tx.Delete(c.applier.tables.Fingerprints, rows.BE8(1)) }, sealed(t, "1")},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, c := damaged(t, test.harm)
			entry := EncodeEntry(EntryHeader{Feature: 1, Epoch: event.Epoch{1}}, [][]byte{test.commit})
			if _, err := c.Apply(2, 1, entry); !errors.Is(err, store.ErrCorrupt) {
				t.Errorf("got error %v", err)
			}
			if index, _ := c.AppliedIndex(); index != 1 {
				t.Errorf("applied index is %d", index)
			}
		})
	}
}

func TestAClosedCoreGivesTheMemoryOfItsWindowBack(t *testing.T) {
	t.Parallel()
	c, err := Open(t.TempDir(), Config{InitialMmap: 1 << 20})
	if err != nil {
		t.Fatal(err)
	}
	f := event.Fingerprint{Identity: [16]byte{1}}
	c.applier.recent.Stage(&f, 0)
	c.applier.recent.Merge()
	if err := c.Close(); err != nil {
		t.Fatal(err)
	}
	if at, _, err := c.applier.recent.Find(codec.IDOf(&f)); at != 0 || err != nil {
		t.Errorf("the window is still there, and has the event at %d (error %v)", at, err)
	}
}
