package requests

import (
	"fmt"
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
// attempt. Its handler may respond to a later attempt, so the leader still delivers them. But the subscription commits
// effects without a response only once.

// effectOps are the operations that do their work twice if a handler commits them for two attempts.
var effectOps = []uint32{ops.Append, ops.AppendLater, ops.SendRequest, ops.PutKey, ops.KeyTransaction, ops.StartRun, ops.SignalRun}

// CheckEffectsOnce refuses an acknowledgement with effects and no response if the subscription has committed such an
// acknowledgement for another attempt of the request. The leader then skips the attempt.
//
// Otherwise it marks the request, so that a repeat of its idempotency key sends no new attempt. If such a repeat came
// first, the effects are refused, because the handler gets the new attempt too.
func CheckEffectsOnce(tx *core.Tx, o *routerop.Settle, generation uint64) error {
	if o.Verb != routerop.VerbAck || !hasEffectsWithoutResponse(tx) {
		return nil
	}
	c, err := rows.GetCall(tx, o.Position)
	switch {
	case c == nil || err != nil || c.Owner == rows.OwnerSingle:
		return err
	case tx.Feature() < feature.EffectsOncePerCall:
		if c.First != o.Position {
			tx.Note(note.Repeated{Generation: generation, First: c.First, Retry: o.Position})
		}
		return nil
	case slices.Contains(c.Acted, generation):
		tx.NoteRefusal(note.Superseded{Generation: generation, Attempts: []event.Position{o.Position}})
		return event.Errorf(event.CodeAlreadyAcked, "request %d repeats request %d, and the subscription has committed its effects already", o.Position, c.First)
	case c.Owner == rows.OwnerTimer && c.Last != o.Position && c.Holder.IsZero():
		return event.Errorf(event.CodeStaleToken, "request %d has expired, and its caller has repeated it as request %d", o.Position, c.Last)
	}
	c.HasEffects, c.Acted = true, append(c.Acted, generation)
	rows.PutCall(tx, c)
	return nil
}

func hasEffectsWithoutResponse(tx *core.Tx) bool {
	has := func(op uint32) bool { return tx.InGroup(ops.Settle, op) != nil }
	return slices.ContainsFunc(effectOps, has) && !has(ops.Respond)
}

// allowEffectsAgain is called for an error response. If the response does not come from a handler of the request, then
// work that a handler had begun by its effects has failed. The next attempt must be able to begin that work again.
func allowEffectsAgain(tx *core.Tx, c *rows.Call, request event.Position) error {
	if len(c.Acted) == 0 {
		return nil
	}
	if body := tx.InGroup(ops.Settle, ops.Settle); body != nil {
		settle, err := routerop.DecodeSettle(body)
		if err != nil {
			return fmt.Errorf("%w: settle: %v", core.ErrUndecodable, err)
		}
		if settle.Position == request {
			return nil
		}
	}
	c.Acted = nil
	rows.PutCall(tx, c)
	return nil
}
