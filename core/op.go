package core

import (
	"errors"
	"fmt"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
)

// Op returns the row of an operation in the table of a StateMachine: its number and name,
// which are those of edri.v1.Op, and how it is decoded, checked and executed.
//
// decode reads the message. Its result may alias the bytes, which nobody changes.
//
// check validates an operation where it enters the cluster. It is called by any goroutine and
// sees no state. Its errors are *event.Error. If it is nil, only nodes propose the operation
// (consensus.Node.Propose).
//
// apply executes an operation and returns the bytes of its edri.v1.OpResult, without `error`.
// It is as pure as apply itself: it decides from its arguments alone. An *event.Error fails
// the operation, whose changes are dropped; any other error stops the node. It must not keep
// tx.
func Op[T any](number uint32, name string, decode func([]byte) (T, error), check func(T) error, apply func(*Tx, T) ([]byte, error)) *Operation[T] {
	return &Operation[T]{row: row{number: number, name: name, level: feature.First}, decode: decode, check: check, apply: apply}
}

// Operation is a Row whose message decodes to a T. Its methods change it, and return it.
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

// Row is an operation in a table.
type Row interface {
	columns() *row
	checkBody(body []byte) error
	applyBody(tx *Tx, body []byte) ([]byte, error)
	levelOfBody(body []byte) uint32
	aloneWith(body []byte) *event.Error
	passedBody(tx *Tx, body []byte, first event.Position) error
	rightsOf(v *View, body []byte) ([]Right, error)
	rightsAfter(v *View, body []byte, earlier []op) []Right
}

// row has the columns that do not depend on the message's type.
type row struct {
	number   uint32
	name     string
	level    uint32
	weight   func(body []byte) int         // nil: 1
	prefetch func(p Prefetch, body []byte) // nil: none
	spares   bool
	guards   bool
	leads    bool // a guard that may stand alone
}

func (r *row) columns() *row { return r }

// Since sets the cluster's feature level from which on the operation may be proposed.
func (o *Operation[T]) Since(level uint32) *Operation[T] {
	o.level = level
	return o
}

// SinceFor is Since for an operation some of whose fields are newer than others. It is called
// after check.
func (o *Operation[T]) SinceFor(level func(T) uint32) *Operation[T] {
	o.levelOf = level
	return o
}

// Weighs says as how many operations one counts where a commit enters the cluster, by its
// size alone: it is called before check, with bodies that may be malformed.
func (o *Operation[T]) Weighs(weight func(body []byte) int) *Operation[T] {
	o.weight = weight
	return o
}

// Alone says why an operation may not be in a commit with others, unless each of them is for
// itself; nil: it may. It is called after check, where a commit enters the cluster, and not
// in apply, which executes such commits of older entries.
func (o *Operation[T]) Alone(why func(T) *event.Error) *Operation[T] {
	o.alone = why
	return o
}

// Spares lets the operation go on while disks are full, since it removes stored data, or
// stores no more than it replaces.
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
		// Not %w: an *event.Error in it would only fail the operation.
		return nil, fmt.Errorf("%w: %s: %v", ErrUndecodable, o.name, err)
	}
	return o.apply(tx, message)
}

func (o *Operation[T]) levelOfBody(body []byte) uint32 {
	if o.levelOf != nil {
		if message, err := o.decode(body); err == nil { // else check refuses it
			return max(o.level, o.levelOf(message))
		}
	}
	return o.level
}

func (o *Operation[T]) aloneWith(body []byte) *event.Error {
	if o.alone != nil {
		if message, err := o.decode(body); err == nil { // else check refuses it
			return o.alone(message)
		}
	}
	return nil
}
