package workflows

import (
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/internal/machine"
)

// AttributeType is the type of an attribute's values.
type AttributeType = run.AttributeType

// The types of search attributes. A time is an RFC 3339 string.
const (
	TypeString = run.TypeString
	TypeNumber = run.TypeNumber
	TypeBool   = run.TypeBool
	TypeTime   = run.TypeTime
)

// Upsert sets search attributes of the run; a nil value removes one. They must be declared in
// Options.Attributes.
func Upsert(ctx Context, attributes map[string]any) { machine.Upsert(ctx, attributes) }
