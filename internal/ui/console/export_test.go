package console

import (
	"maps"
	"slices"
)

// ActionNames returns the names of all actions.
func ActionNames() []string { return slices.Sorted(maps.Keys(actions)) }
