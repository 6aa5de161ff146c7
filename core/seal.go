package core

import (
	"encoding/binary"
	"fmt"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/wire"
)

// The node where a commit enters checks whether its caller may execute it. The
// rights may change before the commit is applied. So they have an edition: a number that
// rises with each change that forbids something. The node seals into the commit the edition that
// it knew. Apply executes nothing that was checked under an earlier one, and consumes no sequence
// for it: the commit is checked again.
//
//	node that checks         log                              apply
//	edition 4: allowed  ──▶  role loses a right (edition 5)
//	                         commit (edition 4)          ──▶  Outdated: not executed
//	edition 5: denied   ◀──  its answer
//
// This needs no clock and no agreement of the nodes. A node that lags, that crashes between check
// and answer, or whose entry a later leader commits, can only seal an edition that is too low.
//
// The cluster's internal commits are exempt. No rights are checked for them, and their proposers could not resend them
// in the original order.
//
// Below feature level 3, seals have no editions and apply does not check them. A commit that was sealed below level 3
// and is applied at level 3 or higher has edition 0.

// Checked is a kind of rules that commits are checked against. Each kind has its own edition.
type Checked int

// The kinds of Checked.
const (
	Rights Checked = iota
	Types          // event types, see refusal.go
	checkedKinds
)

// Editions has an edition for each Checked.
type Editions [checkedKinds]uint64

// before reports whether any edition in e is lower than the same edition in other.
func (e *Editions) before(other *Editions) bool {
	for i := range e {
		if e[i] < other[i] {
			return true
		}
	}
	return false
}

// Seal is the information that the receiving node adds to a commit for apply.
type Seal struct {
	Waiter    uint64 // id of the call that waits for the result, or 0
	Principal string // the commit's sender; empty if anonymous
	Editions  Editions
	// Unseen means that the node did not know the commit's session, and so could not check the right Produce. If the
	// session belongs to a named producer, the commit must be checked again.
	Unseen bool
	// Refused are events of the commit that do not fit their types.
	Refused []Refusal
	// Granted are the deferred rights that the caller has.
	Granted Granted
}

// Within returns the part of the seal that every node of a feature level understands.
func (s Seal) Within(level uint32) Seal {
	if level < feature.PrincipalsInSeals {
		return Seal{Waiter: s.Waiter}
	}
	if level < feature.DeferredRights {
		s.Granted = nil
	}
	return s
}

// Append appends to dst the commit b, which CheckCommit accepted with info, and its seal.
func (s *Seal) Append(dst, b []byte, info CommitInfo) []byte {
	dst = append(dst, b...)
	dst = wire.AppendBytes(dst, fieldFingerprints, info.fingerprints)
	dst = wire.AppendUint(dst, fieldWaiter, s.Waiter)
	dst = wire.AppendBytes(dst, fieldPrincipal, s.Principal)
	if s.Editions != (Editions{}) {
		var b [binary.MaxVarintLen64 * checkedKinds]byte
		dst = wire.AppendBytes(dst, fieldEditions, s.Editions.append(b[:0]))
	}
	dst = wire.AppendBool(dst, fieldUnseen, s.Unseen)
	if len(s.Refused) > 0 {
		dst = wire.AppendBytes(dst, fieldRefused, appendRefusals(nil, s.Refused))
	}
	return wire.AppendBytes(dst, fieldGranted, s.Granted)
}

// append appends the editions as uvarints.
func (e *Editions) append(dst []byte) []byte {
	for _, v := range e {
		dst = binary.AppendUvarint(dst, v)
	}
	return dst
}

// parseEditions is the inverse of append. It also accepts the shorter lists that older versions write.
func parseEditions(b []byte) (e Editions, err error) {
	r := wire.ReadRow(b)
	for i := 0; r.More(); i++ {
		if i == len(e) {
			return e, fmt.Errorf("%w: more than %d editions", wire.ErrMalformed, len(e))
		}
		e[i] = r.Uvarint()
	}
	return e, r.Done(wire.ErrMalformed, "editions")
}

// outdated returns an error if a commit must be checked again, or nil if it may be executed. s is the commit's session,
// or nil.
func (c *State) outdated(m *commit, s *session) *event.Error {
	switch {
	case m.own || c.meta.Feature < feature.PrincipalsInSeals:
		return nil
	case m.editions.before(&c.meta.Editions):
		return event.Errorf(event.CodeUnavailable, "rights or event types have changed since the commit was checked; send it again")
	case m.unseen && s != nil && s.producer != "":
		return event.Errorf(event.CodeUnavailable, "the node did not know the session yet; send the commit again")
	}
	return nil
}

// editionsKey is the key in the table meta under which the editions are stored, encoded by Editions.append. The row is
// absent until an edition first rises.
var editionsKey = []byte("editions")

// Forbid increments an edition. Call it if the operation forbids something that was allowed, such as by revoking a
// right.
func (t *Tx) Forbid(kind Checked) {
	e := &t.core.meta.Editions
	e[kind]++
	row := e.append(nil)
	t.core.hashRow(t.core.tables.meta, editionsKey, row, false)
	t.tx.Put(t.core.tables.meta, editionsKey, row)
}

// Edition returns the current edition of a kind, including the changes of this operation.
func (t *Tx) Edition(kind Checked) uint64 { return t.core.meta.Editions[kind] }

func (c *State) loadEditions() error {
	row, err := c.tx.Get(c.tables.meta, editionsKey)
	if err != nil {
		return fmt.Errorf("read editions: %w", err)
	}
	if c.meta.Editions, err = parseEditions(row); err != nil {
		return fmt.Errorf("%w: %w", errRow, err)
	}
	return nil
}
