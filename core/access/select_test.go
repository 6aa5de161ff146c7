package access

import (
	"testing"

	"github.com/edri-io/edri/core"
)

// A selection is allowed if all that it may give is.
func TestASelectionNeedsAllItsStreams(t *testing.T) {
	t.Parallel()
	rights := &Rights{roles: []matcher{compile([]Grant{{May: []core.Verb{core.Read}, Names: map[core.Object][]string{
		core.Streams: {"orders/*", "log"}, core.Keys: {"prices/*"},
	}}})}}
	everyStream := &Rights{roles: []matcher{compile(readyMade[Reader])}}
	for _, c := range []struct {
		stream, prefix string
		own            bool
		some, reader   bool
	}{
		{stream: "orders/1", some: true, reader: true},
		{stream: "log", some: true, reader: true},
		{stream: "invoices/1", reader: true},
		{prefix: "orders/", some: true, reader: true},
		{prefix: "orders/2", some: true, reader: true},
		{prefix: "orders", reader: true},
		{reader: true},
		{own: true},
		{prefix: "k", own: true},
		{prefix: "k", reader: true},
		{stream: "kv/prices", own: true, some: true, reader: true},
		{stream: "kv/people", own: true, reader: true},
		{stream: "run/7", own: true, reader: true},
		{stream: "edri/audit", own: true},
		{prefix: "edri/", own: true},
	} {
		r := core.Selects(c.stream, c.prefix, c.own)
		if got := rights.Allows(r); got != c.some {
			t.Errorf("%+v: somebody with some streams: %v", c, got)
		}
		if got := everyStream.Allows(r); got != c.reader {
			t.Errorf("%+v: a reader: %v", c, got)
		}
	}
}
