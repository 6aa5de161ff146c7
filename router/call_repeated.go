package router

import (
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
)

// Only a response stops the retries of a request. So a subscription that acknowledges without responding gets every
// attempt, and commits its effects each time. A handler may rely on getting the next attempt, so the leader still
// delivers it, and raises an alarm.

// effectOps are the operations that do their work twice if a handler commits them for two attempts.
var effectOps = []uint32{ops.Append, ops.AppendLater, ops.SendRequest, ops.PutKey, ops.KeyTransaction, ops.StartRun, ops.SignalRun}

// noteRepeated tells the leader that a subscription has acknowledged a request's retry with effects, but no response.
type noteRepeated struct {
	generation   uint64
	first, retry event.Position
}

// noteRepeatedEffects emits noteRepeated if it applies to the settlement. It changes no state.
func noteRepeatedEffects(tx *core.Tx, o *settleOp, generation uint64) error {
	inCommit := func(op uint32) bool { return tx.Beside(op) != nil }
	if o.verb != verbAck || inCommit(ops.Respond) || !slices.ContainsFunc(effectOps, inCommit) {
		return nil
	}
	c, err := getCall(tx, o.position)
	if c != nil && c.first != o.position {
		tx.Note(noteRepeated{generation, c.first, o.position})
	}
	return err
}
