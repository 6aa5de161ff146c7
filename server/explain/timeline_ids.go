package explain

import (
	"fmt"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
)

// stepCall names a step as the history's record of hashes does.
type stepCall struct {
	seq  uint64
	name uint32 // ids.NameSum
}

// readHashes keeps the hashes of calls that an event records. A call with two hashes gets the zero hash.
func (t *Timeline) readHashes(e *event.Recorded) {
	for call := range ids.CallsOf(&e.Event) {
		if t.hashes == nil {
			t.hashes = map[stepCall]ids.Hash{}
		}
		key := stepCall{call.Seq, call.Name}
		if earlier, ok := t.hashes[key]; ok && earlier != call.Hash {
			call.Hash = ids.Hash{}
		}
		t.hashes[key] = call.Hash
	}
}

// EffectID returns the effect id of a step of r, or "" if the history does not tell it for sure.
// After a retry or a reset, only a replay of the code knows which call has which id.
func (t *Timeline) EffectID(r client.Run, item *Item) string {
	if item.Kind != "step" || item.Seq == 0 || t.Restart != nil {
		return ""
	}
	if !r.HashedIDs {
		return fmt.Sprintf("%s/%d/%d", r.ID, r.Number, item.Seq)
	}
	hash := t.hashes[stepCall{item.Seq, ids.NameSum(item.Name)}]
	if hash.IsZero() {
		return ""
	}
	return ids.Step(r.ID, hash)
}
