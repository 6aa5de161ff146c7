package core

import (
	"encoding/binary"
	"fmt"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/wire"
)

// The node that receives a commit checks the caller's permissions. They may change before the commit is applied. So the
// permissions have an edition: a version number that rises with each change that forbids something. The node writes the
// edition that it knew into the commit (it "seals" the commit). Apply does not execute a commit with an older edition,
// and uses up no sequence number for it. The commit is then checked again.
//
//	node that checks         log                              apply
//	edition 4: allowed  ──▶  role loses a right (edition 5)
//	                         commit (edition 4)          ──▶  Outdated: not executed
//	edition 5: denied   ◀──  its answer
//
// This needs no clock and no agreement of the nodes. A node that lags, that crashes between check
// and answer, or whose entry a later leader commits, can only seal an edition that is too low.
//
// The cluster's internal commits are exempt. No permissions are checked for them, and their proposers could not resend
// them in the original order.
//
// Below feature level 3, seals have no editions and apply does not check them. A commit that was sealed below level 3
// and is applied at level 3 or higher has edition 0.

// Checked names something that commits are checked against: permissions or event types. Each has its own version
// number, called an edition.
type Checked int

// Commits are checked against the callers' permissions (Rights) and against the event types (Types).
const (
	Rights Checked = iota
	Types          // event types, see refusal.go
	checkedKinds
)

// Editions has the version numbers of the permissions and of the event types, indexed by Checked.
type Editions [checkedKinds]uint64

// This method reports whether any version number is lower than the corresponding number in the other list.
func (e *Editions) before(other *Editions) bool {
	for i := range e {
		if e[i] < other[i] {
			return true
		}
	}
	return false
}

// Seal is the information that the receiving node adds to a commit before replication, such as the sender. Every node
// uses it to apply the commit.
type Seal struct {
	Waiter    uint64 // id of the call that waits for the result, or 0
	Principal string // the commit's sender; empty if anonymous
	Editions  Editions
	// Unseen means that the receiving node did not know the commit's client session yet. A named session (a producer)
	// needs the permission Produce, which the node therefore could not check. If the session turns out to be named, the
	// commit must be checked again.
	Unseen bool
	// Refused lists the commit's events that have failed validation against their event types.
	Refused []Refusal
	// Granted has the caller's permissions that can be checked only when the commit is applied.
	Granted Granted
}

// Append appends an encoded commit to dst, followed by the fields of the seal. Pass the CommitInfo that CheckCommit
// returned for this commit.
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

// append appends each version number to dst as a uvarint.
func (e *Editions) append(dst []byte) []byte {
	for _, v := range e {
		dst = binary.AppendUvarint(dst, v)
	}
	return dst
}

// parseEditions decodes the version numbers that Editions.append wrote. It also accepts the shorter lists that older
// versions write.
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

// outdated returns an error if a commit must be checked again. That is the case if the receiving node used old
// permissions or event types, or did not know the commit's named session. The given client session is nil if the commit
// has none.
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

// editionsKey is the key of a row in the table "meta". The row holds the version numbers of the permissions and event
// types, as Editions.append encodes them. The row is absent until a number first rises.
var editionsKey = []byte("editions")

// Forbid increments the version number of the permissions or of the event types, so that commits in flight are checked
// again. Call it if the operation forbids something that was allowed, such as by revoking a permission.
func (t *Tx) Forbid(kind Checked) {
	e := &t.core.meta.Editions
	e[kind]++
	row := e.append(nil)
	t.core.hashRow(t.core.tables.meta, editionsKey, row, false)
	t.tx.Put(t.core.tables.meta, editionsKey, row)
}

// Edition returns the current version number of the permissions or of the event types, including the
// changes of this operation.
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
