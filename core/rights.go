package core

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/edri-io/edri/core/internal/codec"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
)

// Right is a permission that a caller needs: an action (the verb), and the object of that action.
type Right struct {
	Verb   Verb
	Object Object
	Name   string // the object's name; for a key it is BUCKET/KEY
	// This field keeps errors from revealing the object's name to callers who may not read the object. Errors show this
	// description instead, such as "run o-1". It describes the item from which the node looked up Name, and is empty if
	// the request itself contains Name.
	Of string
	// Missing is the error that hides the object's existence from callers who may not read the object. It is set if the
	// request uses an identifier that can be guessed, such as a run's id. These callers must not learn that the object
	// exists, unless they may read the cluster's status. If Missing is nil, they are told that they lack a permission.
	Missing *event.Error
	// Event is the encoded event that the caller wants to append, or nil.
	Event []byte
	// Deferred means that the permission is enforced when the commit is applied, instead of by the node that receives
	// the commit. See Granted.
	Deferred bool
	// Unseen means that the node has not found the object that the operation refers to, so Name is "*". If the caller
	// lacks the permission for all names, the node catches up with the leader and checks once more.
	Unseen bool
	// Delivered is the position of an event that was delivered to the caller. If Verb is Consume, the operation ends
	// that delivery, for example by acknowledging it.
	//
	// With any other verb, the permission is not required if an earlier operation of the same transaction ends that
	// delivery.
	Delivered event.Position
}

// String formats the permission as it would be written in the definition of a role.
func (r Right) String() string {
	return fmt.Sprintf("{may: [%s], %s: [%q]}", r.Verb, r.Object, r.Name)
}

// LackedBy returns the error for a principal that lacks this permission. The callback reports which permissions the
// principal has. They decide how much the error reveals.
func (r Right) LackedBy(principal string, allows func(Right) bool) *event.Error {
	switch hidden := !allows(Right{Verb: Read, Object: r.Object, Name: r.Name}); {
	case hidden && r.Missing != nil && !allows(Right{Verb: Read, Object: Cluster, Name: PartStatus}):
		return r.Missing
	case hidden && r.Of != "":
		return event.Errorf(event.CodeDenied, "%s lacks the right {may: [%s], %s: [...]} for %s", principal, r.Verb, r.Object, r.Of)
	}
	return event.Errorf(event.CodeDenied, "%s lacks the right %s", principal, r)
}

// Verb is the part of a permission that names an action.
type Verb string

// The actions that a permission can allow.
const (
	Append  Verb = "append"  // append events to a stream, or with a source
	Read    Verb = "read"    // read a key, or the events of a stream
	Write   Verb = "write"   // write a key
	Define  Verb = "define"  // make, change and delete the object itself
	Control Verb = "control" // pause, move, stop or restart the object
	Consume Verb = "consume" // be a member of a subscription
	Respond Verb = "respond" // respond to requests without having received them
	Produce Verb = "produce" // commit in a named session (a producer), as imports do
	Start   Verb = "start"   // start runs of a workflow
	Signal  Verb = "signal"  // send signals to runs of a workflow
	Connect Verb = "connect" // be the other side of a link
	Work    Verb = "work"    // execute runs of a workflow
	Push    Verb = "push"    // push events to a URL
	Use     Verb = "use"     // use a secret in a link or a push, or use a queue in code
	Erase   Verb = "erase"   // erase streams together with their owner
)

// Object is a kind of resource to which permissions apply, such as streams.
type Object string

// The kinds of objects.
const (
	Streams       Object = "streams"
	Sources       Object = "sources"
	Subscriptions Object = "subscriptions"
	Keys          Object = "keys"
	Blobs         Object = "blobs" // Right.Name is a blob's id, or NAME/ for a put
	Schedules     Object = "schedules"
	Workflows     Object = "workflows"
	Queues        Object = "queues"
	Links         Object = "links"
	Producers     Object = "producers"
	EventTypes    Object = "types"
	URLs          Object = "urls"    // URLs that receive events
	Secrets       Object = "secrets" // files in the secrets directories of the nodes
	Cluster       Object = "cluster" // Right.Name is one of the Part constants below
)

// The parts of the cluster, used as Right.Name with the object Cluster. Viewing a part needs the verb Read, and
// changing it needs Control.
const (
	PartStatus    = "status"    // view members, alarms and statistics; resume after a restore
	PartMembers   = "members"   // replace and remove members
	PartRetention = "retention" // retention, purges and erasures
	PartBackup    = "backup"    // backups, which contain all data
	PartMetrics   = "metrics"
	PartProfiles  = "profiles" // memory and processor time of a node
	PartAccess    = "access"   // roles, tokens and revoked keys
)

// Needs declares the permissions that the caller of an operation must have, including the permissions for nested
// operations. The rights callback gets only validated messages.
func (o *Operation[T]) Needs(rights func(T) []Right) *Operation[T] {
	return o.NeedsIn(func(_ *View, message T) ([]Right, error) { return rights(message), nil })
}

// NeedsIn is like Needs, for permissions that must be looked up in the state. For example, access to a run requires a
// permission for the run's workflow. The view comes from the node that receives the commit.
func (o *Operation[T]) NeedsIn(rights func(*View, T) ([]Right, error)) *Operation[T] {
	o.rights = rights
	return o
}

// NeedsAfter declares the permissions for an operation on an object that an earlier operation of the same commit
// creates. NeedsIn cannot find such an object in the state.
//
// The rights callback gets the number and body of each earlier operation, in reverse order, until it returns a non-nil
// result. That result must include permissions with Right.Deferred set, because the operation may find a different
// object when it is applied.
func (o *Operation[T]) NeedsAfter(rights func(v *View, message T, earlier uint32, body []byte) []Right) *Operation[T] {
	o.after = rights
	return o
}

func (o *Operation[T]) rightsAfter(v *View, body []byte, earlier []codec.Op) []Right {
	message, err := o.decode(body)
	if o.after == nil || err != nil {
		return nil
	}
	for _, e := range slices.Backward(earlier) {
		if rights := o.after(v, message, e.Number, e.Body); rights != nil {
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

// Appends returns the permissions needed to append an event to a stream. An empty stream means the event's
// default stream.
func Appends(stream, encoded []byte) []Right {
	h, err := event.ScanHeader(encoded)
	if err != nil {
		return nil // the operation's check rejects a malformed event
	}
	if len(stream) == 0 {
		stream = h.DefaultStream()
	}
	return []Right{{Verb: Append, Object: Streams, Name: string(stream), Event: encoded}, {Verb: Append, Object: Sources, Name: string(h.Source)}}
}

// Found returns two copies of a permission, so that it is checked twice. Use it for an object that may change before
// the commit is applied. The receiving node checks the first copy. The second copy has Deferred set, so that the
// operation can check it when it looks the object up again.
func Found(r Right) []Right {
	deferred := r
	deferred.Deferred = true
	return []Right{r, deferred}
}

// allOwnStreams is the name pattern in the permission to read edri's own streams, which only administrators may read.
const allOwnStreams = "edri/*"

// ownStreams are the prefixes of the streams that edri itself writes.
var ownStreams = [...]string{event.KeyStreamPrefix, event.RunStreamPrefix, "edri/"}

// Selects returns the permission needed to have events delivered from a stream, or from all streams with a prefix. The
// flag (own) says that the selection includes edri's own events, which can also be in users' streams.
func Selects(stream, prefix string, own bool) Right {
	switch {
	case stream != "":
		return Right{Verb: Read, Object: Streams, Name: stream}
	case own && slices.ContainsFunc(ownStreams[:], func(s string) bool { return len(prefix) < len(s) && strings.HasPrefix(s, prefix) }):
		return Right{Verb: Read, Object: Streams, Name: allOwnStreams}
	}
	return Right{Verb: Read, Object: Streams, Name: prefix + "*"}
}

// Rights calls the callback for each permission that the caller of a commit must have. The commit must have passed
// CheckCommit. A commit in a named session (a producer) needs the permission Produce. Other sessions need no
// permission, because Apply checks that the caller opened them.
//
// The boolean result is true if this node does not know the session yet. The session may then belong to a producer (see
// Seal). An error means that the permissions of some operation are unknown. The callback was still called for the other
// operations.
func (m *Mux) Rights(v *View, b []byte, ask func(r Right)) (unseen bool, err error) {
	var few [4]codec.Op
	c := codec.Commit{Ops: few[:0]}
	if _, err := c.Decode(b, math.MaxInt); err != nil {
		return false, err
	}
	if c.Session != 0 {
		producer, found, err := v.ProducerOf(c.Session)
		if err != nil {
			return false, err
		}
		unseen = !found
		if producer != "" {
			ask(Right{Verb: Produce, Object: Producers, Name: producer})
		}
	}
	var settled []event.Position
	for i, o := range c.Ops {
		rights, unknown := m.rightsOf(v, o)
		if unknown != nil && event.CodeOf(unknown) == event.CodeNotFound {
			if after := m.rightsAfter(v, o, c.Ops[:i]); after != nil {
				rights, unknown = after, nil
			}
		}
		for _, r := range rights {
			if r.Delivered != 0 && !c.Each {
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

func (m *Mux) rightsOf(v *View, o codec.Op) ([]Right, error) {
	switch o.Number {
	case ops.Append:
		a, err := codec.DecodeAppend(o.Body)
		return Appends(a.Stream, a.Event), err
	case ops.OpenProducer, ops.DeleteProducer:
		name, err := codec.DecodeProducer(o.Body)
		return []Right{{Verb: Produce, Object: Producers, Name: string(name)}}, err
	}
	if e, ok := m.find(o.Number); ok {
		return e.rightsOf(v, o.Body)
	}
	return nil, nil
}

func (m *Mux) rightsAfter(v *View, o codec.Op, earlier []codec.Op) []Right {
	if e, ok := m.find(o.Number); ok {
		// The copy keeps the caller's slice from escaping to the heap for every commit.
		return e.rightsAfter(v, o.Body, slices.Clone(earlier))
	}
	return nil
}
