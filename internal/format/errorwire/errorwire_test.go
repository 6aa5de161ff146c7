package errorwire

import (
	"reflect"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
	"pgregory.net/rapid"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

var genError = rapid.Custom(func(t *rapid.T) *event.Error {
	return &event.Error{
		Code:       rapid.SampledFrom(event.Codes()).Draw(t, "code"),
		Message:    rapid.String().Draw(t, "message"),
		Stream:     rapid.String().Draw(t, "stream"),
		Expected:   event.Expected(rapid.Int64Min(-2).Draw(t, "expected")),
		Actual:     event.Revision(rapid.Uint64().Draw(t, "actual")),
		Position:   event.Position(rapid.Uint64().Draw(t, "position")),
		Size:       rapid.Int64Min(0).Draw(t, "size"),
		Max:        rapid.Int64Min(0).Draw(t, "max"),
		First:      event.Position(rapid.Uint64().Draw(t, "first")),
		Leader:     rapid.String().Draw(t, "leader"),
		RetryAfter: time.Duration(rapid.Int64Min(0).Draw(t, "retry after")),
	}
})

func TestErrorSurvivesItsBytes(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		e := genError.Draw(t, "error")
		for i := range rapid.IntRange(0, 3).Draw(t, "violations") {
			e.Violations = append(e.Violations, event.Violation{Op: i, Err: genError.Draw(t, "violation")})
		}
		encoded := Append([]byte("before"), e)
		decoded, err := Decode(encoded[len("before"):])
		if err != nil {
			t.Fatal(err)
		}
		if !reflect.DeepEqual(decoded, e) {
			t.Fatalf("got %#v\nwant %#v", decoded, e)
		}
	})
}

func TestDecodePassesOverWhatIsNewer(t *testing.T) {
	t.Parallel()
	encoded := Append(nil, event.Errorf(event.CodeDenied, "no"))
	encoded = wire.AppendMessage(encoded, 100, "new")
	encoded = wire.AppendUint(encoded, 101, 7)
	encoded = protowire.AppendFixed32(protowire.AppendTag(encoded, 102, protowire.Fixed32Type), 1)
	e, err := Decode(encoded)
	if err != nil || e.Code != event.CodeDenied || e.Message != "no" {
		t.Errorf("got %v, %v", e, err)
	}
}

func TestDecodeBoundsNesting(t *testing.T) {
	t.Parallel()
	encoded := []byte{}
	for range 10 {
		encoded = wire.AppendMessage(nil, errorViolations, wire.AppendMessage(nil, violationError, encoded))
	}
	if _, err := Decode(encoded); event.CodeOf(err) != event.CodeInvalid {
		t.Errorf("got %v", err)
	}
}

func FuzzDecode(f *testing.F) {
	e := event.TooLarge("x", 2, 1)
	e.Violations = []event.Violation{{Op: 3, Err: event.RevisionConflict("s", event.ExpectAny, 4)}}
	f.Add(Append(nil, e))
	f.Add([]byte{0x5a, 0x02, 0x08, 0x01})
	f.Fuzz(func(t *testing.T, b []byte) {
		e, err := Decode(b)
		if err != nil {
			return
		}
		again, err := Decode(Append(nil, e))
		if err != nil || !reflect.DeepEqual(again, e) {
			t.Errorf("got %#v, %v\nwant %#v", again, err, e)
		}
	})
}
