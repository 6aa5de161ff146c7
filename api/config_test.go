package api

import (
	"reflect"
	"testing"
)

func TestTheInternalCopiesOfPublicNamesAgree(t *testing.T) {
	t.Parallel()
	if Anonymous != authAnonymous || Local != authLocal {
		t.Error("package auth has other names for the principals")
	}
	for field := range reflect.TypeFor[Config]().Fields() {
		if _, ok := reflect.TypeFor[backendConfig]().FieldByName(field.Name); !ok {
			t.Errorf("add the field %s to backend.Config and to forBackend", field.Name)
		}
	}
}
