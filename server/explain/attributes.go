package explain

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/workflows"
)

// DeclaredAttributes gives attributes the types that the workflow declares. A workflow that is
// not known, or an attribute, the start is refused for.
func DeclaredAttributes(ctx context.Context, c *client.Client, workflow string, texts map[string]string) (map[string]any, error) {
	if len(texts) == 0 {
		return nil, nil
	}
	definitions, err := c.Definitions(ctx)
	if err != nil {
		return nil, err
	}
	var declared map[string]workflows.AttributeType
	for _, d := range definitions {
		if d.Name == workflow {
			declared = d.Attributes
		}
	}
	attributes := map[string]any{}
	for _, name := range slices.Sorted(maps.Keys(texts)) {
		v, ok := AttributeValue(texts[name], declared[name])
		if !ok {
			return nil, event.Errorf(event.CodeInvalid, "attribute %s: must have the type %s in workflow %s, got %q", name, declared[name], workflow, texts[name])
		}
		attributes[name] = v
	}
	return attributes, nil
}

// AttributeValue reads a value of a type. A text may stand in quotation marks.
func AttributeValue(text string, typ workflows.AttributeType) (any, bool) {
	v, err := lossless.Attribute([]byte(text))
	if err != nil {
		v = text
	}
	switch typ {
	case workflows.TypeString:
		if quoted, ok := v.(string); ok {
			return quoted, true
		}
		return text, true
	case workflows.TypeNumber:
		_, ok := v.(float64)
		_, large := v.(json.Number)
		return v, ok || large || v == nil
	case workflows.TypeBool:
		_, ok := v.(bool)
		return v, ok || v == nil
	case workflows.TypeTime:
		quoted, ok := v.(string)
		t, err := event.ParseTime(quoted)
		return t.Format(time.RFC3339Nano), ok && err == nil
	}
	return v, true
}
