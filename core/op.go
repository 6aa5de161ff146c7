package core

import (
	"errors"
	"fmt"

	"github.com/edri-io/edri/core/internal/codec"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
)

// Op defines an operation for StateMachine.Ops. Its number and name must match the operation's field in edri.v1.Op.
//
// The decode callback parses the operation's message. Its result may point into the input, which never changes.
//
// The check callback validates the operation on the node that receives it. Any goroutine may call it, and it sees no
// state. Its errors are *event.Error. If check is nil, only nodes may submit the operation (consensus.Node.Propose).
//
// The apply callback executes the operation and returns the bytes of its edri.v1.OpResult, without the field `error`.
// It must be deterministic, and depend only on its arguments. An *event.Error fails the operation, whose changes are
// dropped; any other error stops the node. The callback must not keep the Tx.
func Op[T any](number uint32, name string, decode func([]byte) (T, error), check func(T) error, apply func(*Tx, T) ([]byte, error)) *Operation[T] {
	return &Operation[T]{row: row{number: number, name: name, level: feature.First}, decode: decode, check: check, apply: apply}
}

// Operation defines one kind of operation, whose message decodes to a T. It implements Row. Its exported methods set an
// option and return the Operation, so that calls can be chained.
type Operation[T any] struct {
	row
	decode  func([]byte) (T, error)
	check   func(T) error
	apply   func(*Tx, T) ([]byte, error)
	levelOf func(T) uint32
	alone   func(T) *event.Error
	passed  func(*Tx, T, event.Position) error
	rights  func(*View, T) ([]Right, error)
	after   func(v *View, message T, earlier uint32, body []byte) []Right
}

// Row is the definition of an operation, as listed in StateMachine.Ops.
type Row interface {
	columns() *row
	checkBody(body []byte) error
	applyBody(tx *Tx, body []byte) ([]byte, error)
	levelOfBody(body []byte) uint32
	aloneWith(body []byte) *event.Error
	passedBody(tx *Tx, body []byte, first event.Position) error
	rightsOf(v *View, body []byte) ([]Right, error)
	rightsAfter(v *View, body []byte, earlier []codec.Op) []Right
}

// row has the fields of an Operation that do not depend on the message's type.
type row struct {
	number   uint32
	name     string
	level    uint32
	weight   func(body []byte) int         // how many operations this one counts as; nil means 1
	prefetch func(p Prefetch, body []byte) // starts to read the operation's rows early; may be nil
	spares   bool
	guards   bool
	leads    bool // the operation must come first in its commit, and may be alone; see Leads
}

func (r *row) columns() *row { return r }

// Since sets the lowest feature level at which the operation may be proposed. Only operations of a level
// above feature.Floor need it.
func (o *Operation[T]) Since(level uint32) *Operation[T] {
	o.level = level
	return o
}

// SinceFor sets a callback that returns the lowest feature level that allows a given message. Use it instead of Since
// if the level depends on the message's fields. The callback gets only validated messages.
func (o *Operation[T]) SinceFor(level func(T) uint32) *Operation[T] {
	o.levelOf = level
	return o
}

// Weighs sets a function that says how much the operation counts toward the limit on operations in a commit. The
// function must use only sizes, because it is called before validation, and the body may be malformed.
func (o *Operation[T]) Weighs(weight func(body []byte) int) *Operation[T] {
	o.weight = weight
	return o
}

// Alone can forbid the operation to share a commit with other operations. The given function returns an error if the
// operation must be alone. Commits whose operations succeed or fail separately (the flag `each`) are exempt.
//
// The node that receives the commit calls the function after validation. Apply does not call it, because older Raft
// entries may contain such commits.
func (o *Operation[T]) Alone(why func(T) *event.Error) *Operation[T] {
	o.alone = why
	return o
}

// Spares allows the operation while disks are full. Use it for operations that remove stored data, or store no more
// than they replace.
func (o *Operation[T]) Spares() *Operation[T] {
	o.spares = true
	return o
}

func (o *Operation[T]) checkBody(body []byte) error {
	if o.check == nil {
		return event.Errorf(event.CodeInvalid, "operation %d is the cluster's own", o.number)
	}
	message, err := o.decode(body)
	if err != nil {
		if known := (*event.Error)(nil); errors.As(err, &known) {
			return known
		}
		return event.Errorf(event.CodeInvalid, "decode operation: %v", err)
	}
	return o.check(message)
}

func (o *Operation[T]) applyBody(tx *Tx, body []byte) ([]byte, error) {
	message, err := o.decode(body)
	if err != nil {
		// Use %v for err. A wrapped *event.Error would only fail the operation, but the node must stop.
		return nil, fmt.Errorf("%w: %s: %v", ErrUndecodable, o.name, err)
	}
	return o.apply(tx, message)
}

func (o *Operation[T]) levelOfBody(body []byte) uint32 {
	if o.levelOf != nil {
		if message, err := o.decode(body); err == nil { // checkBody reports decoding errors
			return max(o.level, o.levelOf(message))
		}
	}
	return o.level
}

func (o *Operation[T]) aloneWith(body []byte) *event.Error {
	if o.alone != nil {
		if message, err := o.decode(body); err == nil { // checkBody reports decoding errors
			return o.alone(message)
		}
	}
	return nil
}
