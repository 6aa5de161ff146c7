package registry

import (
	"testing"

	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
)

func TestAChangeWaitsUntilAllNodesCanDecodeItsTypes(t *testing.T) {
	t.Parallel()
	n, machine := newNode(t), New().StateMachine()
	for schema, want := range map[string]uint32{
		`{anyOf: [{type: string}]}`:           3,
		`{$defs: {A: {}}, $ref: "#/$defs/A"}`: 4,
	} {
		p, err := n.plan("set: a\ntypes: {a: {kind: request, response: " + schema + "}, b: {data: {}}}")
		if err != nil {
			t.Fatal(err)
		}
		if got := machine.Level(ops.ApplyTypes, p.encode()); got != want {
			t.Errorf("%s needs feature level %d, want %d", schema, got, want)
		}
		// A node of level 3 stops at a field that it does not know.
		if has := p.encode()[len(p.encode())-2] == 8<<3; has != (want > feature.EventTypes) {
			t.Errorf("%s: the change has field 8: %v", schema, has)
		}
	}
}
