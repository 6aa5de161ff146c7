package router

import (
	"encoding/binary"
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/wire"
)

// subscription is the row of a subscription:
//
//	version | uvarint generation | uvarint id | paused | uvarint length, note | config
//
// The actor stands before it, see wire.AppendActor.
// The config is the edri.v1.SubscriptionConfig as it came.
type subscription struct {
	actor      []byte // principal who has given it its config; empty: nobody with a name
	generation uint64
	id         uint64 // the incarnation at its creation, under which its dead letters are
	paused     bool
	note       []byte
	config     []byte
}

func (s *subscription) append(dst []byte) []byte {
	dst = append(wire.AppendActor(dst, s.actor), rowVersion)
	dst = binary.AppendUvarint(dst, s.generation)
	dst = binary.AppendUvarint(dst, s.id)
	paused := byte(0)
	if s.paused {
		paused = 1
	}
	return append(wire.AppendText(append(dst, paused), s.note), s.config...)
}

// parseSubscription reads a row, which note and config alias.
func parseSubscription(row []byte) (subscription, error) {
	actor, row := wire.CutActor(row)
	r := wire.ReadRow(row)
	r.Version(rowVersion)
	s := subscription{actor: actor, generation: r.Uvarint(), id: r.Uvarint(), paused: r.Byte() != 0, note: r.Text()}
	s.config = r.Rest()
	return s, r.Done(errRow, "subscription")
}

// getSubscription reads the subscription of a name, false if there is none. The result
// aliases the row.
func getSubscription(tx *core.Tx, name []byte) (subscription, bool, error) {
	row, err := tx.Get(subscriptionKey(name))
	if row == nil || err != nil {
		return subscription{}, false, err
	}
	s, err := parseSubscription(row)
	return s, err == nil, err
}

func putSubscription(tx *core.Tx, name []byte, s *subscription) {
	tx.Put(subscriptionKey(name), s.append(nil))
}

// mustSubscription is getSubscription for one that an operation names, or not_found.
func mustSubscription(tx *core.Tx, name []byte) (subscription, error) {
	s, ok, err := getSubscription(tx, name)
	if err == nil && !ok {
		err = event.Errorf(event.CodeNotFound, "subscription %q does not exist", name)
	}
	return s, err
}

// ownSubscription is getSubscription for the name that a progress row gives, where it
// must be.
func ownSubscription(tx *core.Tx, name []byte) (subscription, error) {
	s, ok, err := getSubscription(tx, name)
	if err == nil && !ok {
		err = fmt.Errorf("%w: no subscription %q for its generation", errRow, name)
	}
	return s, err
}
