package api

import (
	"reflect"
	"testing"

	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
)

func TestTheInternalCopiesOfPublicNamesAgree(t *testing.T) {
	t.Parallel()
	if Anonymous != auth.Anonymous || Local != auth.Local {
		t.Error("package auth has other names for the principals")
	}
	for field := range reflect.TypeFor[Config]().Fields() {
		if _, ok := reflect.TypeFor[backend.Config]().FieldByName(field.Name); !ok {
			t.Errorf("add the field %s to backend.Config and to forBackend", field.Name)
		}
	}
}
