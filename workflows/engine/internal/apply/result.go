package apply

import (
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// These functions encode the results of operations, as fields of edri.v1.OpResult.

func defined(version uint32, keptQueue []byte) []byte {
	return wire.AppendMessage(nil, 40, wire.AppendBytes(wire.AppendUint(nil, 1, uint64(version)), 2, keptQueue))
}

func started(number uint64, byThis bool) []byte {
	return wire.AppendMessage(make([]byte, 0, 16), 41, wire.AppendBool(wire.AppendUint(make([]byte, 0, 16), 1, number), 2, byThis))
}

func startedWithWarning(number uint64, byThis bool, warning string) []byte {
	body := wire.AppendBool(wire.AppendUint(nil, 1, number), 2, byThis)
	return wire.AppendMessage(nil, 41, wire.AppendBytes(body, 10, []byte(warning)))
}

func changed(r *rows.Run) []byte {
	if r == nil {
		return nil // The operation has failed.
	}
	return wire.AppendMessage(nil, 42, wire.AppendUint(nil, 1, r.Number))
}

func advanced(r *rows.Run) []byte {
	over := r.Status != rows.StatusRunning || r.Is(rows.FlagPaused)
	body := wire.AppendBool(wire.AppendUint(make([]byte, 0, 32), 1, r.Advance), 2, over)
	return wire.AppendMessage(make([]byte, 0, 16), 43, wire.AppendUint(body, 3, uint64(r.History[len(r.History)-1].To)))
}
