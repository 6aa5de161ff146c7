// Package lossless finds the parts of a value that encoding/json would lose or change without an error.
//
// It walks the value. It trusts a type's own MarshalJSON or MarshalText, and it
// skips fields with the tag `json:"-"`. Call it after json.Marshal has succeeded: that refuses cycles.
// Check finds a loss, and the sender refuses the value. Only runs with older rules call Tolerate, which warns instead.
//
// The type Attributes is for the other direction: it decodes large numbers without rounding them.
package lossless
