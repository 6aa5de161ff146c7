package requests

import (
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/router/internal/note"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
)

// Only a response stops the retries of a request. So a subscription that acknowledges without responding gets every
// attempt, and commits its effects each time. A handler may rely on getting the next attempt, so the leader still
// delivers it, and raises an alarm.

// effectOps are the operations that do their work twice if a handler commits them for two attempts.
var effectOps = []uint32{ops.Append, ops.AppendLater, ops.SendRequest, ops.PutKey, ops.KeyTransaction, ops.StartRun, ops.SignalRun}

// NoteRepeatedEffects emits note.Repeated if it applies to the settlement. It also marks the request, so that a
// repeat of its idempotency key does not cause the effects again. If such a repeat came first, the effects are refused,
// because the handler gets the new attempt too.
func NoteRepeatedEffects(tx *core.Tx, o *routerop.Settle, generation uint64) error {
	inCommit := func(op uint32) bool { return tx.Beside(op) != nil }
	if o.Verb != routerop.VerbAck || inCommit(ops.Respond) || !slices.ContainsFunc(effectOps, inCommit) {
		return nil
	}
	c, err := rows.GetCall(tx, o.Position)
	isRepeatable := c != nil && c.Owner == rows.OwnerTimer && tx.Feature() >= feature.ExpiredRepeats
	if isRepeatable && c.Last != o.Position && c.Holder.IsZero() {
		return event.Errorf(event.CodeStaleToken, "request %d has expired, and its caller has repeated it as request %d", o.Position, c.Last)
	}
	if c != nil && c.First != o.Position && (!isRepeatable || c.HasEffects) {
		tx.Note(note.Repeated{Generation: generation, First: c.First, Retry: o.Position})
	}
	if isRepeatable && !c.HasEffects {
		c.HasEffects = true
		rows.PutCall(tx, c)
	}
	return err
}
