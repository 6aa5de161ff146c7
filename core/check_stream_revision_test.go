package core_test

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

func checking(stream string, expected event.Expected) *edriv1.Op {
	m := &edriv1.CheckStream{Stream: stream}
	switch {
	case expected == event.ExpectExists:
		m.Expected = &edriv1.CheckStream_Exists{Exists: true}
	case expected >= 0:
		m.Expected = &edriv1.CheckStream_Revision{Revision: uint64(expected)}
	}
	return &edriv1.Op{Op: &edriv1.Op_CheckStream{CheckStream: m}}
}

func TestAStreamCheckDecidesItsCommit(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.rise()
	first := in(h.openSession(), 1, checking("a", 0), add("b", "1"))
	for _, step := range []struct {
		name   string
		commit *edriv1.Commit
		want   string
	}{
		{"it holds", first, "1: ok 1@1"},
		{"it has made no stream", alone(checking("a", event.ExpectExists)), "error revision_conflict a expected -2 actual 0"},
		{"it sees earlier operations", alone(checking("a", 0), add("a", "2"), checking("a", 1)), "2: ok 2@1 ok"},
		{"it fails last", alone(add("b", "3"), checking("a", 0)), "error check_failed; 1 revision_conflict a expected 0 actual 1"},
		{"the failed commit has left nothing", alone(checking("b", 1)), "2: ok"},
		{"a session's repeat keeps its result", first, "1: ok 1@1"},
	} {
		if got := brief(h.one(step.commit)); got != step.want {
			t.Errorf("%s: got %q, want %q", step.name, got, step.want)
		}
	}
}

func TestAStreamCheckAgreesWithAnAppend(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.rise()
	for _, stream := range []string{"retained", "purged", "shortened", "whole"} {
		h.one(alone(add(stream, stream+"1"), add(stream, stream+"2")))
	}
	h.raw(core.RetainCommit(3, 0))
	h.purge("purged", 3, 4)
	h.purge("shortened", 2, 5)
	h.reopen(true)
	undo := exists(add("missing", "undo")) // fails each commit, so that the streams stay as they are
	for _, stream := range []string{"retained", "purged", "shortened", "whole", "new"} {
		for _, expected := range []event.Expected{event.ExpectExists, 0, 1, 2, 3} {
			appending := exists(add(stream, "next"))
			if expected >= 0 {
				appending = at(uint64(expected), appending)
			}
			got := brief(h.one(alone(checking(stream, expected), undo)))
			want := brief(h.one(alone(appending, undo)))
			if got != want {
				t.Errorf("%s at %s: got %q, want %q", stream, expected, got, want)
			}
		}
	}
}

func TestAnInvalidStreamCheckIsRefused(t *testing.T) {
	t.Parallel()
	absent := checking("a", 0)
	absent.GetCheckStream().Expected = &edriv1.CheckStream_Exists{}
	withEvent := checking("a", 0)
	withEvent.GetCheckStream().ProtoReflect().SetUnknown([]byte{4<<3 | 2, 0})
	for _, op := range []*edriv1.Op{checking("a", event.ExpectAny), checking("", 0), checking("a\n", 0), absent, withEvent} {
		b, err := proto.Marshal(alone(op))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := golden(t).CheckCommit(b, event.DefaultLimits()); event.CodeOf(err) != event.CodeInvalid {
			t.Errorf("%v: got %v, want invalid", op, err)
		}
	}
}
