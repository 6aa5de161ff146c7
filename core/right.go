package core

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
)

// Right is something that a caller must be allowed to do: a verb, and the object that it is
// done to.
type Right struct {
	Verb   Verb
	Object Object
	Name   string // of the object; a key's is BUCKET/KEY
	// Of is the thing by which the node found Name, such as "run o-1". Callers who may not read the
	// object are told this in the place of its name. Empty: the request has the name.
	Of string
	// Missing is the error for callers who may not read the object, if they have named it by
	// something that can be guessed, as a run's id. They must not learn that it exists, unless they may
	// read the cluster's status. Nil: they are told that they lack a right.
	Missing *event.Error
	// Event is the encoded event for whose append the right is asked; nil: none.
	Event []byte
	// Deferred: a caller without the right is not refused where the commit enters. Apply decides, see Granted.
	Deferred bool
	// Unseen: the node does not know the thing, so Name is *. If the caller lacks that right, the node
	// catches up and asks once more.
	Unseen bool
	// Delivered is an event's position. If the verb is Consume, the operation settles that event.
	// Otherwise the right is not needed after such an operation in the same transaction.
	Delivered event.Position
}

// String returns the grant of a role that would allow it.
func (r Right) String() string {
	return fmt.Sprintf("{may: [%s], %s: [%q]}", r.Verb, r.Object, r.Name)
}

// LackedBy is the error of a principal without the right, who has the rights that allows knows.
func (r Right) LackedBy(principal string, allows func(Right) bool) *event.Error {
	switch hidden := !allows(Right{Verb: Read, Object: r.Object, Name: r.Name}); {
	case hidden && r.Missing != nil && !allows(Right{Verb: Read, Object: Cluster, Name: PartStatus}):
		return r.Missing
	case hidden && r.Of != "":
		return event.Errorf(event.CodeDenied, "%s lacks the right {may: [%s], %s: [...]} for %s", principal, r.Verb, r.Object, r.Of)
	}
	return event.Errorf(event.CodeDenied, "%s lacks the right %s", principal, r)
}

// Verb is the part of a right that names an action.
type Verb string

// The verbs.
const (
	Append  Verb = "append"  // events to a stream, or of a source
	Read    Verb = "read"    // events of a stream, or a key
	Write   Verb = "write"   // a key
	Define  Verb = "define"  // make, change and delete the object itself
	Control Verb = "control" // pause it, move it, end it, begin it again
	Consume Verb = "consume" // be a member of a subscription
	Respond Verb = "respond" // to requests, without having received them
	Produce Verb = "produce" // under a producer's name
	Start   Verb = "start"   // runs of a workflow
	Signal  Verb = "signal"  // runs of a workflow
	Connect Verb = "connect" // be the other side of a link
	Work    Verb = "work"    // on runs of a workflow
	Push    Verb = "push"    // events to a URL
	Use     Verb = "use"     // a secret, by naming it in a link or a push; a queue, by naming it in code
)

// Object is a kind of thing that rights are about.
type Object string

// The kinds of objects.
const (
	Streams       Object = "streams"
	Sources       Object = "sources"
	Subscriptions Object = "subscriptions"
	Keys          Object = "keys"
	Schedules     Object = "schedules"
	Workflows     Object = "workflows"
	Queues        Object = "queues"
	Links         Object = "links"
	Producers     Object = "producers"
	EventTypes    Object = "types"   // of events
	URLs          Object = "urls"    // of receivers
	Secrets       Object = "secrets" // files in the secrets directories of the nodes
	Cluster       Object = "cluster" // one of its parts below
)

// The parts of the cluster, as names of rights to it. Reports need Read, changes need Control.
const (
	PartStatus    = "status"    // members, alarms, figures; to go on after a restore
	PartMembers   = "members"   // to replace and remove them
	PartRetention = "retention" // and purges and erasures
	PartBackup    = "backup"    // which has everything
	PartMetrics   = "metrics"
	PartProfiles  = "profiles" // memory and processor time of a node
	PartAccess    = "access"   // roles, tokens and revoked keys
)

// Needs declares the rights that the caller of an operation must have. Those of operations
// within it are among them. It is called after check.
func (o *Operation[T]) Needs(rights func(T) []Right) *Operation[T] {
	return o.NeedsIn(func(_ *View, message T) ([]Right, error) { return rights(message), nil })
}

// NeedsIn is Needs for an operation that names a thing whose right is another's, as a run's is
// its workflow's. The view is that of the node where the commit enters.
func (o *Operation[T]) NeedsIn(rights func(*View, T) ([]Right, error)) *Operation[T] {
	o.rights = rights
	return o
}

// NeedsAfter declares the rights of an operation whose thing NeedsIn does not find, because an earlier operation
// of the same commit creates it. rights is called with the number and body of each earlier operation, the last
// one first, until it returns some. They must include deferred rights, since apply may find another thing.
func (o *Operation[T]) NeedsAfter(rights func(v *View, message T, earlier uint32, body []byte) []Right) *Operation[T] {
	o.after = rights
	return o
}

func (o *Operation[T]) rightsAfter(v *View, body []byte, earlier []op) []Right {
	message, err := o.decode(body)
	if o.after == nil || err != nil {
		return nil
	}
	for _, e := range slices.Backward(earlier) {
		if rights := o.after(v, message, e.number, e.body); rights != nil {
			return rights
		}
	}
	return nil
}

func (o *Operation[T]) rightsOf(v *View, body []byte) ([]Right, error) {
	if o.rights == nil {
		return nil, nil
	}
	message, err := o.decode(body)
	if err != nil {
		return nil, err
	}
	return o.rights(v, message)
}

// Appends returns the rights to append an event to a stream; without a name it is the event's
// own.
func Appends(stream, encoded []byte) []Right {
	h, err := event.ScanHeader(encoded)
	if err != nil {
		return nil // refused by check
	}
	if len(stream) == 0 {
		stream = h.DefaultStream()
	}
	return []Right{{Verb: Append, Object: Streams, Name: string(stream), Event: encoded}, {Verb: Append, Object: Sources, Name: string(h.Source)}}
}

// Found returns the rights to a thing that apply finds again: the caller needs the right, and apply
// can ask for it.
func Found(r Right) []Right {
	deferred := r
	deferred.Deferred = true
	return []Right{r, deferred}
}

// DefersRights reports whether apply learns the deferred rights of callers.
func (v *View) DefersRights() bool { return v.Feature >= feature.DeferredRights }

// allOwnStreams stands for the streams that only administrators read.
const allOwnStreams = "edri/*"

// ownStreams begin the streams that edri itself writes.
var ownStreams = [...]string{event.KeyStreamPrefix, event.RunStreamPrefix, "edri/"}

// Selects returns the right to have events of a stream, or of all streams that begin with a prefix,
// given to somebody. own: events of edri itself are among them, which stand in streams of others too.
func Selects(stream, prefix string, own bool) Right {
	switch {
	case stream != "":
		return Right{Verb: Read, Object: Streams, Name: stream}
	case own && slices.ContainsFunc(ownStreams[:], func(s string) bool { return len(prefix) < len(s) && strings.HasPrefix(s, prefix) }):
		return Right{Verb: Read, Object: Streams, Name: allOwnStreams}
	}
	return Right{Verb: Read, Object: Streams, Name: prefix + "*"}
}

// Rights calls ask for each right that the caller of a commit must have, which CheckCommit accepted. A session of a named producer needs the right to
// produce under its name, others need none: they serve who opened them, which apply checks. unseen:
// the session may be a producer's, which this node does not know yet, see Seal. An error says that the
// rights of an operation are not known; those of the others were asked for.
func (m *Mux) Rights(v *View, b []byte, ask func(r Right)) (unseen bool, err error) {
	var few [4]op
	c := commit{ops: few[:0]}
	if _, err := c.decode(b, math.MaxInt); err != nil {
		return false, err
	}
	if c.session != 0 {
		producer, found, err := v.producerOf(c.session)
		if err != nil {
			return false, err
		}
		unseen = !found
		if producer != "" {
			ask(Right{Verb: Produce, Object: Producers, Name: producer})
		}
	}
	var settled []event.Position
	for i, o := range c.ops {
		rights, unknown := m.rightsOf(v, o)
		if unknown != nil && event.CodeOf(unknown) == event.CodeNotFound {
			if after := m.rightsAfter(v, o, c.ops[:i]); after != nil {
				rights, unknown = after, nil
			}
		}
		for _, r := range rights {
			if r.Delivered != 0 && !c.each {
				if r.Verb == Consume {
					settled = append(settled, r.Delivered)
				} else if slices.Contains(settled, r.Delivered) {
					continue
				}
			}
			ask(r)
		}
		if err == nil {
			err = unknown
		}
	}
	return unseen, err
}

func (m *Mux) rightsOf(v *View, o op) ([]Right, error) {
	switch o.number {
	case ops.Append:
		a, err := decodeAppend(o.body)
		return Appends(a.stream, a.event), err
	case ops.OpenProducer, ops.DeleteProducer:
		name, err := decodeProducer(o.body)
		return []Right{{Verb: Produce, Object: Producers, Name: string(name)}}, err
	}
	if e, ok := m.find(o.number); ok {
		return e.rightsOf(v, o.body)
	}
	return nil, nil
}

func (m *Mux) rightsAfter(v *View, o op, earlier []op) []Right {
	if e, ok := m.find(o.number); ok {
		return e.rightsAfter(v, o.body, slices.Clone(earlier)) // a copy, so that every commit's list stays on the stack
	}
	return nil
}
