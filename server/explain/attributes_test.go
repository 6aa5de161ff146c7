package explain

import (
	"encoding/json"
	"testing"

	"github.com/edri-io/edri/workflows"
)

func TestAttributesHaveTheDeclaredType(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		text string
		typ  workflows.AttributeType
		want any
		ok   bool
	}{
		{"17", workflows.TypeString, "17", true},
		{`"17"`, workflows.TypeString, "17", true},
		{"true", workflows.TypeString, "true", true},
		{"null", workflows.TypeString, "null", true},
		{`{"a":1}`, workflows.TypeString, `{"a":1}`, true},
		{"c-17", workflows.TypeString, "c-17", true},
		{"17", workflows.TypeNumber, 17.0, true},
		{"1541815603606036481", workflows.TypeNumber, json.Number("1541815603606036481"), true},
		{"many", workflows.TypeNumber, nil, false},
		{"true", workflows.TypeBool, true, true},
		{"1", workflows.TypeBool, nil, false},
		{"2026-12-18", workflows.TypeTime, "2026-12-18T00:00:00Z", true},
		{`"2026-12-18T10:00:00+01:00"`, workflows.TypeTime, "2026-12-18T10:00:00+01:00", true},
		{"7", workflows.TypeTime, nil, false},
		{"17", "", 17.0, true}, // not declared
	} {
		got, ok := AttributeValue(c.text, c.typ)
		if ok != c.ok || ok && got != c.want {
			t.Errorf("%s as %q: %#v, %v, want %#v", c.text, c.typ, got, ok, c.want)
		}
	}
}
