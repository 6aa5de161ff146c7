package console

import (
	"maps"
	"slices"
)

// ActionNames returns the names of all actions.
func ActionNames() []string { return slices.Sorted(maps.Keys(newCatalog(nil).Actions)) }

// ShortenRounds ends each round of a search after one batch of the node.
func (h *Handler) ShortenRounds() { h.searches.RoundTime = 1 }
