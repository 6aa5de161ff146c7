package check

import (
	"errors"
	"strings"
	"testing"

	"github.com/edri-io/edri/event"
)

// compileText compiles a schema and those that it may refer to, both as JSON.
func compileText(t testing.TB, schema, schemas string) *part {
	t.Helper()
	p, err := tryCompile(schema, schemas)
	if err != nil {
		t.Fatalf("compile %s: %v", cut(schema, 500), err)
	}
	return p
}

func tryCompile(schema, schemas string) (*part, error) {
	v, err := decode([]byte(schema), maxFileLevels)
	if err != nil {
		return nil, err
	}
	named := map[string]any{}
	if schemas != "" {
		all, err := decode([]byte(schemas), maxFileLevels)
		if err != nil {
			return nil, err
		}
		named = all.(map[string]any)
	}
	return compileValues(v, named)
}

func compileValues(schema any, schemas map[string]any) (*part, error) {
	all, err := readShared(schemas)
	if err != nil {
		return nil, err
	}
	return compilePart("", "data", schema, all)
}

// typeOfValues returns an event type with a schema of its data.
func typeOfValues(schema any, schemas map[string]any) (*Type, error) {
	all, err := readShared(schemas)
	if err != nil {
		return nil, err
	}
	return newType("", "a", map[string]any{"data": schema}, all)
}

// parse reads a types file whose lines are given.
func parse(t *testing.T, lines ...string) *File {
	t.Helper()
	f, err := Parse("types.yaml", []byte(strings.Join(lines, "\n")))
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func checkCode(t *testing.T, err error, want event.Code) {
	t.Helper()
	var own *event.Error
	if !errors.As(err, &own) || own.Code != want {
		t.Errorf("got error %v, want one of code %s", cut(errorText(err), 500), want)
	}
	if len(errorText(err)) > 5000 {
		t.Errorf("the error has %d bytes", len(errorText(err)))
	}
}

func errorText(err error) string {
	if err == nil {
		return "none"
	}
	return err.Error()
}
