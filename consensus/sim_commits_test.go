package consensus_test

import (
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// add is an append of event id to a stream, with any expectation.
func add(stream, id string) *edriv1.Op { return addContent(stream, id, "content of "+id) }

func addContent(stream, id, content string) *edriv1.Op {
	return &edriv1.Op{Op: &edriv1.Op_Append{Append: &edriv1.Append{
		Stream: stream,
		Event: &edriv1.CloudEvent{
			Id: id, Source: "tests", SpecVersion: "1.0", Type: "test",
			Data: &edriv1.CloudEvent_BinaryData{BinaryData: []byte(content)},
		},
	}}}
}

// in gives a commit of operations a place in a session.
func in(session, sequence uint64, ops ...*edriv1.Op) *edriv1.Commit {
	return &edriv1.Commit{Session: session, Sequence: sequence, Ops: ops}
}

func alone(ops ...*edriv1.Op) *edriv1.Commit { return &edriv1.Commit{Ops: ops} }

// registers is a small state machine: operation 16 puts a key, 17 does so and fails.
type registers struct{}

func (registers) Name() string               { return "registers" }
func (registers) Ops() (first, last uint32)  { return 16, 19 }
func (registers) Check(uint32, []byte) error { return nil }
func (registers) Apply(tx *core.Tx, op uint32, body []byte) ([]byte, error) {
	tx.Put(body, []byte(tx.Position().String()))
	if op == 17 {
		return nil, event.Errorf(event.CodeExists, "told to fail")
	}
	return nil, nil
}

// register is an operation of registers, or of another machine that takes any bytes.
func register(op protowire.Number, body string) *edriv1.Op {
	o := &edriv1.Op{}
	b := protowire.AppendTag(nil, op, protowire.BytesType)
	o.ProtoReflect().SetUnknown(protowire.AppendString(b, body))
	return o
}
