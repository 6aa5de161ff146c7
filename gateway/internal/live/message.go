package live

import (
	"maps"
	"slices"

	"github.com/edri-io/edri/event"
)

// beat is a comment by which both ends notice that the other is gone.
const beat = ":\n\n"

// appendBlocks appends the HTML of blocks by their names; nothing if there are none.
func appendBlocks(b []byte, at ID, blocks map[string]string) []byte {
	if len(blocks) == 0 {
		return b
	}
	b = append(append(b, "event: blocks\nid: "...), at.String()...)
	b = append(b, "\ndata: "...)
	before := byte('{')
	for _, name := range slices.Sorted(maps.Keys(blocks)) {
		b = event.AppendQuoted(append(b, before), name)
		b = event.AppendQuoted(append(b, ':'), blocks[name])
		before = ','
	}
	return append(b, "}\n\n"...)
}
