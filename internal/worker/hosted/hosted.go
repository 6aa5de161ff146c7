package hosted

import (
	"context"

	"github.com/edri-io/edri/managers"
)

const (
	// GiveBack is the verb that hands a delivery back without counting an attempt. The leader delivers
	// the event again at once, so the member must stop taking deliveries, or wait first.
	GiveBack managers.Verb = -1 - iota
	ackWith
)

// AckWith returns an acknowledgement whose effects are any operations, encoded as the field ops of a commit.
func AckWith(ops []byte) managers.Settlement {
	return managers.Settlement{Verb: ackWith, Reason: string(ops)}
}

// Ops returns the operations of a settlement that AckWith made, and false for any other settlement.
func Ops(s managers.Settlement) ([]byte, bool) {
	if s.Verb != ackWith {
		return nil, false
	}
	return []byte(s.Reason), true
}

type joinedKey struct{}

// WithJoined returns a context for client.Consume, which then calls joined once the leader has taken the member,
// and maybe again later. An older leader does not say so.
func WithJoined(ctx context.Context, joined func()) context.Context {
	return context.WithValue(ctx, joinedKey{}, joined)
}

// Joined returns the function of WithJoined, or nil.
func Joined(ctx context.Context) func() {
	joined, _ := ctx.Value(joinedKey{}).(func())
	return joined
}
