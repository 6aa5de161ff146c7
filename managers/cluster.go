package managers

import (
	"context"
	"fmt"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/effect"
	"github.com/edri-io/edri/internal/worker/nodeconsumer"
)

// Cluster is the part of a cluster that a manager uses. Package client implements it for a
// remote cluster, package server within the node.
type Cluster interface {
	// Subscribe creates a subscription that begins at start, or updates the config of the existing
	// one. It retries as Consume does. The error is exists if the existing subscription has a newer
	// Version than s. It is not_found only if the subscription was deleted during the call.
	Subscribe(ctx context.Context, s event.Subscription, start Start) error
	// Consume joins a subscription as a member until ctx ends. It calls c.Handle for each delivery,
	// on up to c.Concurrency goroutines. It extends the lease during the call, and then commits the
	// settlement. A change of leader does not interrupt it.
	//
	// Before it returns, it waits for all calls of Handle and sends their settlements. It gives
	// back deliveries that arrived too late; they do not count as attempts. A client
	// does not wait for a call that hangs, which means that it has run for twice c.Timeout.
	//
	// It returns nil when ctx ends. It returns an *event.Error only if a retry cannot help:
	//
	//   - not_found, invalid or denied
	//   - exists: the subscription has a newer definition than c.Version
	//   - epoch_changed: the cluster's epoch is not c.Epoch
	//   - deadline_exceeded: c.Concurrency calls of Handle hang
	Consume(ctx context.Context, subscription string, c Consumer) error
}

// EpochReader is a Cluster that reports its epoch. The epoch changes after a restore, or if a new
// cluster takes over the address. A program's definitions may then be gone.
type EpochReader interface {
	// Epoch returns the cluster's epoch. It retries until ctx ends.
	Epoch(ctx context.Context) (event.Epoch, error)
}

// Start says where a new subscription begins. It never moves an existing one. The zero Start means First, but
// Now for seeks and links. A new subscription with a target needs a Start if it matches stored events.
type Start struct {
	First    bool           // with the oldest event that is kept
	Position event.Position // with the event at this position, or the next; 0: not set
	Time     time.Time      // with the first event committed at or after this time; not in the future
	Now      bool           // with the events that are appended from now on
}

// IsZero reports whether no field is set.
func (s Start) IsZero() bool { return !s.First && s.Position == 0 && s.Time.IsZero() && !s.Now }

// Consumer has the handler and the settings of a member.
type Consumer struct {
	// Member is the member's name, for logs and people.
	Member string
	// Version is the member's version of the definition; see event.Subscription. With 0, the member
	// accepts any version.
	Version uint32
	// Epoch is the cluster epoch in which the subscription was created. If the epoch changes,
	// Consume fails with epoch_changed. With zero, Consume continues if the subscription still
	// exists.
	Epoch event.Epoch
	// Answers are the types of unrecorded requests that the member answers. They arrive as
	// deliveries: see Delivery.IsRecorded.
	Answers []string
	// Concurrency is how many deliveries the member handles at a time; default 1.
	Concurrency int
	// Await, if set, is called before each Handle, so that a delivery can wait for the
	// resources of Handle. The context that it returns is the parent of Handle's. The wait
	// is not part of Timeout; the lease is extended meanwhile.
	Await func(ctx context.Context, d Delivery) context.Context
	// Handle executes a delivery. Its context ends when the lease is lost, when Timeout has passed,
	// or Grace after the context of Consume has ended.
	Handle func(ctx context.Context, d Delivery) Settlement
	// Timeout limits each call of Handle; default 30 s. The lease is extended until then. Each
	// read of an uploaded file starts the time anew.
	Timeout time.Duration
	// Grace is how long calls of Handle may continue after the context of Consume ends; default
	// 5 s.
	Grace time.Duration
	// Refused, if set, is called when the cluster refuses a settlement, for example for conflicting
	// effects or a lost lease. Unless the error is already_acked, the event is redelivered to this
	// or another member. If the member still has the lease, Consume sends a Nak with the error as
	// its reason. It sends a Park instead if a retry could do work twice, which the errors exists and id_conflict
	// prevent only for a while. After a conflict on a decider's stream, Consume instead calls Handle again, until
	// Timeout has passed since the first call.
	Refused func(d Delivery, err error)
}

// Delivery is an event that a member has a lease on.
type Delivery struct {
	event.Recorded
	Subscription string
	Generation   uint64
	// Attempt counts from 1. Last is true for the final attempt: if it fails, the event goes to the
	// dead letters.
	Attempt int
	Last    bool
	// Lease is when the lease expires. Consume extends it.
	Lease time.Time
	// Deadline is when the caller stops waiting, by the cluster's time. It is zero if the event is not a
	// request. A handler's late successful response to a recorded request is still stored.
	Deadline time.Time
	// EffectKey is EffectID without the subscription's name: at most 40 bytes, for systems that take only
	// short keys.
	EffectKey string
	// EventKey begins the default ids of the handler's events; empty: EffectKey does. All requests of one
	// call have one EffectKey, but each has its own EventKey.
	EventKey string
}

// EffectID is the idempotency key of a delivery for systems outside the cluster. It is the same for
// every attempt and after a redrive. Other work has another id, also at other sites and after a restore.
func (d *Delivery) EffectID() string {
	return d.Subscription + "/" + d.key()
}

// key is EffectKey, or a substitute if the delivery has none.
func (d *Delivery) key() string {
	if d.EffectKey != "" {
		return d.EffectKey
	}
	return d.counter()
}

// counter tells the deliveries of one epoch apart.
func (d *Delivery) counter() string { return fmt.Sprintf("%d/%d", d.Generation, d.Position) }

// IsRecorded reports whether the event is in the history. A request of a type that is not recorded
// has a number instead of a position, from event.FirstUnrecorded on. Its only effect may be a response.
func (d *Delivery) IsRecorded() bool { return d.Position < event.FirstUnrecorded }

// isRequest reports whether somebody may wait for a response.
func (d *Delivery) isRequest() bool {
	kind := d.Extensions[event.AttrKind]
	return kind.String() == event.KindRequest
}

// Verb says how a delivery ends.
type Verb int

// The verbs.
const (
	Ack  Verb = iota // done, with effects
	Nak              // redeliver later
	Park             // to the dead letters now
	Skip             // done, without effect
)

// Settlement ends a delivery.
type Settlement struct {
	Verb Verb
	// Effects of an Ack, committed with it or not at all.
	Effects Effects
	// Reason of a Nak or Park.
	Reason string
	// Delay of a Nak; 0: use the subscription's backoff.
	Delay time.Duration
	// InNode is set only by the members within a node. Programs leave it zero.
	InNode nodeconsumer.Settlement
}

// Effects are the changes of a handler, all in one commit with the acknowledgement.
// Several goroutines may call the methods at once. Direct use of the fields is not synchronized.
type Effects = effect.Effects

// Append appends an event.
type Append = effect.Append
