package engine

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/failures"
)

// These public types are copied field by field from internal types, so the compiler does not notice a missing field.
func TestPublicCopiesHaveEveryField(t *testing.T) {
	failure := failures.Unresolved{
		ID: "a", Number: 1, Workflow: "order", State: run.FailurePaused, Error: "declined", Step: "charge",
		Unfinished: "refund", Time: 2, ErrorType: "CardError", Blamed: true, OnlyInterrupted: true,
	}
	public := publicFailure(failure)
	checkFieldsCopied(t, failure, public)
	equal(t, "group", public.Group(), failure.Group()) // Group copies the fields back
}

// checkFieldsCopied checks that two structs have the same fields and values. It ignores the case of field names.
func checkFieldsCopied(t *testing.T, internal, public any) {
	t.Helper()
	from, to := reflect.ValueOf(internal), reflect.ValueOf(public)
	if from.NumField() != to.NumField() {
		t.Errorf("%T has %d fields, but %T has %d", internal, from.NumField(), public, to.NumField())
	}
	for i := range from.NumField() {
		name, want := from.Type().Field(i).Name, from.Field(i)
		got := to.FieldByNameFunc(func(other string) bool { return strings.EqualFold(name, other) })
		switch {
		case want.IsZero():
			t.Errorf("%T.%s needs a value in this test", internal, name)
		case !got.IsValid():
			t.Errorf("%T has no field %s", public, name)
		case want.Comparable() && got.Equal(want):
		case fmt.Sprint(got) != fmt.Sprint(want): // also compares values whose types differ
			t.Errorf("%T.%s is %v, want %v", public, name, got, want)
		}
	}
}
