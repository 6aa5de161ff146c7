package core

import (
	"encoding/binary"
	"fmt"

	"github.com/edri-io/edri/core/internal/codec"
	"github.com/edri-io/edri/core/internal/rows"
	"github.com/edri-io/edri/core/internal/sessions"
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
	dst = wire.AppendBytes(dst, codec.FieldFingerprints, info.fingerprints)
	dst = wire.AppendUint(dst, codec.FieldWaiter, s.Waiter)
	dst = wire.AppendBytes(dst, codec.FieldPrincipal, s.Principal)
	if s.Editions != (Editions{}) {
		var b [binary.MaxVarintLen64 * len(Editions{})]byte
		dst = wire.AppendBytes(dst, codec.FieldEditions, s.Editions.Append(b[:0]))
	}
	dst = wire.AppendBool(dst, codec.FieldUnseen, s.Unseen)
	if len(s.Refused) > 0 {
		dst = wire.AppendBytes(dst, codec.FieldRefused, codec.AppendRefusals(nil, s.Refused))
	}
	return wire.AppendBytes(dst, codec.FieldGranted, s.Granted)
}

// outdated returns an error if a commit must be checked again. That is the case if the receiving node used old
// permissions or event types, or did not know the commit's named session. The given client session is nil if the commit
// has none.
func (c *applier) outdated(m *codec.Commit, s *sessions.Session) *event.Error {
	switch {
	case m.Own || c.meta.Feature < feature.PrincipalsInSeals:
		return nil
	case m.Editions.Before(&c.meta.Editions):
		return event.Errorf(event.CodeUnavailable, "rights or event types have changed since the commit was checked; send it again")
	case m.Unseen && s != nil && s.IsProducer():
		return event.Errorf(event.CodeUnavailable, "the node did not know the session yet; send the commit again")
	}
	return nil
}

// editionsKey is the key of a row in the table "meta". The row holds the version numbers of the permissions and event
// types, as Editions.Append encodes them. The row is absent until a number first rises.
var editionsKey = []byte("editions")

// Forbid increments the version number of the permissions or of the event types, so that commits in flight are checked
// again. Call it if the operation forbids something that was allowed, such as by revoking a permission.
func (t *Tx) Forbid(kind Checked) {
	e := &t.applier.meta.Editions
	e[kind]++
	row := e.Append(nil)
	t.applier.hash.Row(t.applier.tables.Meta, editionsKey, row, false)
	t.tx.Put(t.applier.tables.Meta, editionsKey, row)
}

// Edition returns the current version number of the permissions or of the event types, including the
// changes of this operation.
func (t *Tx) Edition(kind Checked) uint64 { return t.applier.meta.Editions[kind] }

func (c *applier) loadEditions() error {
	row, err := c.tx.Get(c.tables.Meta, editionsKey)
	if err != nil {
		return fmt.Errorf("read editions: %w", err)
	}
	if c.meta.Editions, err = codec.ParseEditions(row); err != nil {
		return fmt.Errorf("%w: %w", rows.ErrCorrupt, err)
	}
	return nil
}

// SealCommit appends the validated commit b to dst, with the fields that a node adds before replication. It is
// Seal.Append with only Seal.Waiter set, so the sender is anonymous.
func SealCommit(dst, b []byte, info CommitInfo, waiter uint64) []byte {
	return (&Seal{Waiter: waiter}).Append(dst, b, info)
}
