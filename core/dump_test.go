package core

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"
	"testing"

	"github.com/edri-io/edri/core/internal/codec"
	"github.com/edri-io/edri/core/internal/rows"
	"github.com/edri-io/edri/core/internal/sessions"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
)

// Dump returns all that a core has published, a line for each row and event, so
// that two cores can be compared and a difference be read.
func Dump(t testing.TB, c *State) string {
	t.Helper()
	v := c.View()
	defer v.Close()
	var b strings.Builder
	names := append([]string(nil), rows.CoreTables...)
	if c.applier.mux != nil {
		for _, machine := range c.applier.mux.machines {
			names = append(names, machine.Name)
		}
	}
	for _, name := range names {
		it := v.state.Scan(c.db.Table(name), nil, nil, false)
		for it.Next() {
			fmt.Fprintf(&b, "%s %q %s\n", name, it.Key(), digest(it.Value()))
		}
		if err := it.Err(); err != nil {
			t.Fatalf("dump %s: %v", name, err)
		}
		it.Close()
	}
	fmt.Fprintf(&b, "%+v\n", v.Meta)
	for p := v.journal.First(); p <= v.Mark.Last; p++ {
		r, err := v.journal.Get(p)
		if event.CodeOf(err) == event.CodeCompacted {
			fmt.Fprintf(&b, "%d purged\n", p)
			continue
		}
		if err != nil {
			t.Fatalf("dump event %d: %v", p, err)
		}
		fmt.Fprintf(&b, "%d %s@%d %d %s\n", r.Position, r.Stream, r.Revision, r.Stamp, digest(r.Event))
	}
	return b.String()
}

func digest(b []byte) string {
	if len(b) <= 32 {
		return hex.EncodeToString(b)
	}
	sum := sha256.Sum256(b)
	return fmt.Sprintf("%d:%x", len(b), sum[:8])
}

// WindowBounds returns the positions of the deduplication window and how many
// fingerprint rows there are.
func WindowBounds(t testing.TB, c *State) (floor, last uint64, rows int) {
	t.Helper()
	it := c.applier.tx.Scan(c.applier.tables.Fingerprints, nil, nil, false)
	defer it.Close()
	for it.Next() {
		rows++
	}
	return c.applier.recent.Floor(), uint64(c.applier.meta.Mark.Last), rows
}

// The limits that tests run into.
const (
	MaxKeptResults = sessions.MaxKeptResults
	MaxKeptBytes   = sessions.MaxKeptBytes
)

// Operations returns the names of all operations, by number.
func (m *Mux) Operations() map[uint32]string {
	names := map[uint32]string{
		ops.Append: "append", ops.OpenSession: "open_session", ops.OpenProducer: "open_producer",
		ops.CloseSession: "close_session", ops.DeleteProducer: "delete_producer",
	}
	for number, e := range m.ops {
		if e.Row != nil {
			names[uint32(number)] = e.columns().name
		}
	}
	for i, o := range internalOps {
		names[ops.Lead+uint32(i)] = o.name
	}
	return names
}

// DeclaresRights reports whether the row of an operation says which rights it needs.
func (m *Mux) DeclaresRights(number uint32) bool {
	if e, ok := m.find(number); ok {
		return e.Row.(interface{ needs() bool }).needs()
	}
	return number == ops.Append || number == ops.OpenProducer || number == ops.DeleteProducer
}

// Decode reads the message of an operation.
func (m *Mux) Decode(number uint32, body []byte) (err error) {
	switch e, ok := m.find(number); {
	case ok:
		return e.Row.(interface{ decodes([]byte) error }).decodes(body)
	case number == ops.Append:
		_, err = codec.DecodeAppend(body)
	case number == ops.OpenProducer || number == ops.DeleteProducer:
		_, err = codec.DecodeProducer(body)
	case number == ops.OpenSession || number == ops.CloseSession:
		err = codec.DecodeEmpty(body)
	case isInternal(number):
		_, err = codec.DecodeClusterOp(body)
	default:
		err = rows.ErrCorrupt
	}
	return err
}

// Admits reports whether an operation that Decode has read also passes the checks for a client's operation.
func (m *Mux) Admits(number uint32, body []byte) bool {
	if e, ok := m.find(number); ok {
		return e.checkBody(body) == nil
	}
	if number == ops.Append {
		_, err := checkAppend(nil, body, event.DefaultLimits())
		return err == nil
	}
	return true
}

func (o *Operation[T]) needs() bool { return o.rights != nil }

func (o *Operation[T]) decodes(body []byte) error {
	_, err := o.decode(body)
	return err
}
