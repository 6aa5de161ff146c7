package cron

import (
	"encoding/binary"
	"math"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
)

// markRestored marks the active schedules with a limit in a restored state. The lost cluster may have fired for the
// times that they now miss. So these times count toward the limit, until the schedule fires again.
func markRestored(tx *core.Tx) error {
	if tx.Feature() < feature.RestoredLimits {
		return nil
	}
	keys, err := keysOf(tx, []byte{kindState}, []byte{kindState + 1}, math.MaxInt)
	if err != nil {
		return err
	}
	for _, key := range keys {
		s, found, err := load(tx, binary.BigEndian.Uint64(key[1:]))
		if err != nil {
			return err
		}
		if found && s.left > 0 && !s.paused && !s.ended {
			s.restored = true
			s.put(tx)
		}
	}
	return nil
}
