package core_test

import (
	"bytes"
	"slices"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/ops"
)

// nodesOwn are the operations of state machines that only nodes propose: they have no message
// in the schema.
var nodesOwn = []uint32{
	ops.Fire, ops.Advance, ops.Fail, ops.Checkpoint, ops.Sweep, ops.Release, ops.Answer, ops.Forget, ops.EraseReasons,
	ops.AdvanceSchedules, ops.LoseRuns, ops.Looked, ops.ServeVersion, ops.MoveRuns, ops.SetRunRules,
	ops.SetRole, ops.BindRole, ops.AddToken, ops.DeleteToken, ops.RevokeKey, ops.ApplyTypes,
	ops.SetLink, ops.ControlLink, ops.JoinLink, ops.HoldForLink, ops.LoseTunnelEnd,
}

// The tables have the operations of the schema, under its names and numbers, and no others.
func TestTablesHaveTheOperationsOfTheSchema(t *testing.T) {
	t.Parallel()
	rows := golden(t).Operations()
	fields := (&edriv1.Op{}).ProtoReflect().Descriptor().Fields()
	for i := range fields.Len() {
		f := fields.Get(i)
		if got := rows[uint32(f.Number())]; got != string(f.Name()) {
			t.Errorf("operation %d is %q, in the schema %q", f.Number(), got, f.Name())
		}
	}
	for number, name := range rows {
		if fields.ByNumber(protoreflect.FieldNumber(number)) == nil && number < ops.Lead && !slices.Contains(nodesOwn, number) {
			t.Errorf("operation %d, %s, is not in the schema", number, name)
		}
	}
}

// Who sends an operation needs a right for it, but for those that serve its own session, and for a guard
// of others.
func TestEveryOperationDeclaresItsRights(t *testing.T) {
	t.Parallel()
	mux := golden(t)
	fields := (&edriv1.Op{}).ProtoReflect().Descriptor().Fields()
	for i := range fields.Len() {
		number := uint32(fields.Get(i).Number())
		if own := number == ops.OpenSession || number == ops.CloseSession || number == ops.Once; mux.DeclaresRights(number) == own {
			t.Errorf("operation %s declares rights: %v, want %v", fields.Get(i).Name(), own, !own)
		}
	}
}

// siblingsField lists the operations that share a decoder with another operation, and the one field that only the other
// operation has. Raft logs may contain these fields, so the decoders must go on reading them.
var siblingsField = map[uint32]protowire.Number{ops.DeleteQueue: 2, ops.DeleteRun: 3, ops.SetWorkflowVersion: 3, ops.CheckStream: 4}

// A node would misread a new field that has the number of a sibling's field.
func TestNoMessageReusesItsSiblingsField(t *testing.T) {
	t.Parallel()
	fields := (&edriv1.Op{}).ProtoReflect().Descriptor().Fields()
	for number, field := range siblingsField {
		if f := fields.ByNumber(protoreflect.FieldNumber(number)).Message().Fields().ByNumber(field); f != nil {
			t.Errorf("%s has number %d, which nodes read as another operation's field", f.FullName(), field)
		}
	}
}

// The checks refuse a sibling's field. DeleteRun is the exception: released nodes accept and ignore its field 3.
func TestChecksRefuseASiblingsField(t *testing.T) {
	t.Parallel()
	mux := golden(t)
	for number, c := range map[uint32]struct{ valid, field string }{
		ops.DeleteQueue:        {"\x0a\x01a", "\x10\x01"},
		ops.SetWorkflowVersion: {"\x0a\x01a", "\x18\x01"},
		ops.CheckStream:        {"\x0a\x01a\x10\x01", "\x22\x01a"},
	} {
		if without, with := mux.Admits(number, []byte(c.valid)), mux.Admits(number, []byte(c.valid+c.field)); !without || with {
			t.Errorf("operation %d is admitted without the field: %v, and with it: %v", number, without, with)
		}
	}
}

// FuzzOperations holds all decoders to the generated code: they take the messages that it takes,
// if nothing in them is unknown or repeated, and leave the bytes as they are. Its seeds are the
// operations that released versions have in their logs.
func FuzzOperations(f *testing.F) {
	seen := map[uint32]int{}
	for _, g := range readGolden(f, "testdata/entries-2fbab9f.gz") {
		for _, e := range g.Entries {
			for number, body := range operationsOf(f, e) {
				if seen[number]++; seen[number] <= 3 {
					f.Add(number, body)
				}
			}
		}
	}
	mux := golden(f)
	f.Fuzz(func(t *testing.T, number uint32, body []byte) {
		before := bytes.Clone(body)
		err := mux.Decode(number, body)
		if !bytes.Equal(before, body) {
			t.Fatalf("operation %d changed its message %x to %x", number, before, body)
		}
		var op edriv1.Op
		outer := protowire.AppendBytes(protowire.AppendTag(nil, protowire.Number(number&0xff), protowire.BytesType), body)
		known := proto.Unmarshal(outer, &op) == nil && op.Op != nil
		if err != nil || !known {
			return
		}
		whole := op.ProtoReflect()
		message := whole.Get(whole.Descriptor().Fields().ByNumber(protoreflect.FieldNumber(number))).Message()
		again, _ := proto.MarshalOptions{Deterministic: true}.Marshal(&op)
		dropUnknown(message, siblingsField[number])
		// A decoder must refuse unknown fields of its own message. It may leave nested messages to the operation's check.
		if len(message.GetUnknown()) > 0 || hasUnknown(message) && mux.Admits(number, body) {
			t.Errorf("operation %d takes %x, which has fields that the schema does not know", number, body)
		}
		_, _, n := protowire.ConsumeTag(again)
		inner, _ := protowire.ConsumeBytes(again[n:])
		if err := mux.Decode(number, inner); err != nil {
			t.Errorf("operation %d takes %x, and not what generated code makes of it, %x: %v", number, body, inner, err)
		}
	})
}

// dropUnknown drops the leading unknown fields of a message that have a given number.
func dropUnknown(m protoreflect.Message, number protowire.Number) {
	for {
		field, _, n := protowire.ConsumeField(m.GetUnknown())
		if n < 0 || field != number {
			return
		}
		m.SetUnknown(m.GetUnknown()[n:])
	}
}

func hasUnknown(m protoreflect.Message) (found bool) {
	if len(m.GetUnknown()) > 0 {
		return true
	}
	m.Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		switch {
		case f.Message() == nil || f.IsMap():
		case f.IsList():
			for i := range v.List().Len() {
				found = found || hasUnknown(v.List().Get(i).Message())
			}
		default:
			found = found || hasUnknown(v.Message())
		}
		return !found
	})
	return found
}

// operationsOf yields the operations of an entry's commits.
func operationsOf(t testing.TB, e goldenEntry) func(yield func(uint32, []byte) bool) {
	return func(yield func(uint32, []byte) bool) {
		if e.Configuration {
			return
		}
		entry, err := core.DecodeEntry(e.Data)
		if err != nil {
			t.Fatal(err)
		}
		for _, commit := range entry.Commits() {
			for len(commit) > 0 {
				number, kind, n := protowire.ConsumeTag(commit)
				size := protowire.ConsumeFieldValue(number, kind, commit[n:])
				if number == 7 {
					op, _ := protowire.ConsumeBytes(commit[n:])
					number, _, n := protowire.ConsumeTag(op)
					if body, _ := protowire.ConsumeBytes(op[n:]); !yield(uint32(number), body) {
						return
					}
				}
				commit = commit[n+size:]
			}
		}
	}
}
