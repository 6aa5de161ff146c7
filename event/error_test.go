package event

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
)

func TestCodeOf(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		err  error
		want Code
	}{
		{nil, ""},
		{Errorf(CodeDenied, "no"), CodeDenied},
		{fmt.Errorf("append event: %w", TooLarge("x", 2, 1)), CodeTooLarge},
		{fmt.Errorf("wait: %w", context.DeadlineExceeded), CodeDeadlineExceeded},
		{context.Canceled, CodeUnavailable},
		{errors.New("disk"), CodeInternal},
	} {
		if got := CodeOf(test.err); got != test.want {
			t.Errorf("CodeOf(%v) = %q, want %q", test.err, got, test.want)
		}
	}
}

func TestErrorTellsWhatHappened(t *testing.T) {
	t.Parallel()
	failed := Errorf(CodeCheckFailed, "2 of 3 operations failed")
	failed.Violations = []Violation{
		{Op: 0, Err: RevisionConflict("orders", ExpectExists, 0)},
		{Op: 2, Err: IDConflict("/s", "7", 12)},
	}
	const want = `check_failed: 2 of 3 operations failed` +
		`; op 0: revision_conflict: stream "orders" is at revision 0, expected exists` +
		`; op 2: id_conflict: source "/s", id "7" is at position 12 with other content`
	if got := failed.Error(); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestCodesAreDistinct(t *testing.T) {
	t.Parallel()
	codes := Codes()
	slices.Sort(codes)
	if n := len(slices.Compact(codes)); n != 26 || len(codes) != 26 {
		t.Errorf("%d codes, %d distinct, want 26", len(codes), n)
	}
}

func TestExpected(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]Expected{
		"any": ExpectAny, "exists": ExpectExists, "0": 0, "17": 17, "9223372036854775807": 1<<63 - 1,
	} {
		got, err := ParseExpected(text)
		if err != nil || got != want || got.String() != text {
			t.Errorf("ParseExpected(%q) = %v, %v, want %v", text, got, err, want)
		}
	}
	for _, text := range []string{"", "-1", "+1", "1.0", "9223372036854775808", "none"} {
		if _, err := ParseExpected(text); CodeOf(err) != CodeInvalid {
			t.Errorf("ParseExpected(%q): %v", text, err)
		}
	}
	for _, test := range []struct {
		x      Expected
		actual Revision
		want   bool
	}{
		{ExpectAny, 0, true}, {ExpectAny, 5, true}, {ExpectExists, 0, false}, {ExpectExists, 1, true},
		{0, 0, true}, {0, 1, false}, {3, 3, true}, {3, 2, false}, {-3, 1<<64 - 3, false},
	} {
		if got := test.x.Allows(test.actual); got != test.want {
			t.Errorf("%v allows %v: %v, want %v", test.x, test.actual, got, test.want)
		}
	}
}

func TestEpoch(t *testing.T) {
	t.Parallel()
	e := Epoch(bytes.Repeat([]byte{0xa7}, 16))
	got, err := ParseEpoch(e.String())
	if err != nil || got != e || e.IsZero() || !(Epoch{}).IsZero() {
		t.Errorf("got %v, %v", got, err)
	}
	for _, text := range []string{"", "a7", e.String() + "00", e.String()[:31] + "g"} {
		if _, err := ParseEpoch(text); CodeOf(err) != CodeInvalid {
			t.Errorf("ParseEpoch(%q): %v", text, err)
		}
	}
}
