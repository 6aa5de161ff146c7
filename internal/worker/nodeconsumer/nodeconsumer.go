package nodeconsumer

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"sync"
)

// Settlement refines the verb of a managers.Settlement. The zero Settlement changes nothing.
type Settlement struct {
	givesBack bool
	ops       []byte
}

// GiveBack makes a Nak hand the delivery back without counting an attempt. The leader delivers
// the event again at once, so the member must stop taking deliveries, or wait first.
func GiveBack() Settlement { return Settlement{givesBack: true} }

// Commit makes an Ack commit any operations as its effects. They are encoded as the field ops of a commit.
func Commit(ops []byte) Settlement { return Settlement{ops: ops} }

// GivesBack reports whether GiveBack has made s.
func (s Settlement) GivesBack() bool { return s.givesBack }

// Ops returns the operations of Commit, or nil.
func (s Settlement) Ops() []byte { return s.ops }

type joinedKey struct{}

// WithJoined returns a context for client.Consume, which then calls joined once the leader has taken the member,
// and maybe again later.
func WithJoined(ctx context.Context, joined func()) context.Context {
	return context.WithValue(ctx, joinedKey{}, joined)
}

// Joined returns the function of WithJoined, or nil.
func Joined(ctx context.Context) func() {
	joined, _ := ctx.Value(joinedKey{}).(func())
	return joined
}

type instanceKey struct{}

var thisProcess = sync.OnceValue(rand.Text)

// WithInstance returns a context for client.Consume, which then joins on behalf of another process.
func WithInstance(ctx context.Context, instance string) context.Context {
	return context.WithValue(ctx, instanceKey{}, hex.EncodeToString([]byte(instance)))
}

// Instance returns the value of a header that names the process of WithInstance, or else this one.
func Instance(ctx context.Context) string {
	if instance, ok := ctx.Value(instanceKey{}).(string); ok {
		return instance
	}
	return thisProcess()
}
