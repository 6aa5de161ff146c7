// Package lossless finds the parts of a value that encoding/json would lose or change without an error.
//
// It walks the value. It trusts a type's own MarshalJSON or MarshalText, and it
// skips fields with the tag `json:"-"`. Call it after json.Marshal has succeeded: that refuses cycles.
// Check finds a loss. Admit decides about it: it warns, and refuses with the defaults of 0.7 or EDRI_STRICT_VALUES=1.
//
// The type Attributes is for the other direction: it decodes large numbers without rounding them.
package lossless
