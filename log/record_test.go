package log

import (
	"reflect"
	"testing"
)

// A field that is added to Record and not to copiedBy would point into a reader's memory.
func TestACloneSharesNoMemory(t *testing.T) {
	t.Parallel()
	var r Record
	fields := reflect.ValueOf(&r).Elem()
	var pointing []int
	for i := range fields.NumField() {
		switch f := fields.Field(i); f.Kind() {
		case reflect.String:
			f.SetString("some text")
		case reflect.Slice:
			f.SetBytes([]byte("some bytes"))
		case reflect.Bool, reflect.Int64, reflect.Uint64:
			continue
		default:
			t.Fatalf("this test does not know the kind of field %s", fields.Type().Field(i).Name)
		}
		pointing = append(pointing, i)
	}
	clone := r.Clone()
	if !reflect.DeepEqual(clone, r) {
		t.Errorf("got %+v, want %+v", clone, r)
	}
	for _, i := range pointing {
		if reflect.ValueOf(clone).Field(i).UnsafePointer() == fields.Field(i).UnsafePointer() {
			t.Errorf("field %s is shared", fields.Type().Field(i).Name)
		}
	}
}
