package router

import (
	"encoding/binary"
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// These flags are stored in a subscription's row. The first two say that the subscription is paused, and that a link
// created it. With flagPausedBy, the row names who paused it. With flagConverts, its `where` condition may convert
// strings (see whereMeaning).
const (
	flagPaused = 1 << iota
	flagLinked
	flagPausedBy
	flagConverts
)

// subscription is the row of a subscription. The stored layout is:
//
//	version | uvarint generation | uvarint id | flags | uvarint length, note |
//	with flagPausedBy: uvarint length, principal |
//	with flagConverts: uvarint length, strict where | config
//
// The principal that set the config precedes these fields; see wire.AppendActor. The config is the encoded
// edri.v1.SubscriptionConfig, without defaults.
type subscription struct {
	actor      []byte // the principal that set the config; empty if anonymous
	generation uint64
	id         uint64 // the subscription's first generation number; dead letters are stored under it
	paused     bool
	pausedBy   string
	linked     bool // true if a link created the subscription
	meaning    whereMeaning
	note       []byte
	config     []byte
}

func (s *subscription) append(dst []byte) []byte {
	dst = append(wire.AppendActor(dst, s.actor), rowVersion)
	dst = binary.AppendUvarint(dst, s.generation)
	dst = binary.AppendUvarint(dst, s.id)
	flags := byte(0)
	if s.paused {
		flags |= flagPaused
	}
	if s.linked {
		flags |= flagLinked
	}
	if s.pausedBy != "" {
		flags |= flagPausedBy
	}
	if s.meaning.converts {
		flags |= flagConverts
	}
	dst = wire.AppendText(append(dst, flags), s.note)
	if s.pausedBy != "" {
		dst = wire.AppendText(dst, s.pausedBy)
	}
	if s.meaning.converts {
		dst = wire.AppendText(dst, s.meaning.except)
	}
	return append(dst, s.config...)
}

// parseSubscription decodes a row. The note and the config in the result share memory with the row.
func parseSubscription(row []byte) (subscription, error) {
	actor, row := wire.CutActor(row)
	r := wire.ReadRow(row)
	r.Version(rowVersion)
	s := subscription{actor: actor, generation: r.Uvarint(), id: r.Uvarint()}
	flags := r.Byte()
	s.paused, s.linked = flags&flagPaused != 0, flags&flagLinked != 0
	s.note = r.Text()
	if flags&flagPausedBy != 0 {
		s.pausedBy = string(r.Text())
	}
	if flags&flagConverts != 0 {
		s.meaning = whereMeaning{converts: true, except: string(r.Text())}
	}
	s.config = r.Rest()
	return s, r.Done(errRow, "subscription")
}

// getSubscription reads a subscription by name, and returns false if there is none. The result shares memory with the
// stored row.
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

// mustSubscription is like getSubscription, but returns not_found if the subscription does not exist.
func mustSubscription(tx *core.Tx, name []byte) (subscription, error) {
	s, ok, err := getSubscription(tx, name)
	if err == nil && !ok {
		err = event.Errorf(event.CodeNotFound, "subscription %q does not exist", name)
	}
	return s, err
}

// ownSubscription reads a subscription that another row refers to. A missing subscription means data corruption.
func ownSubscription(tx *core.Tx, name []byte) (subscription, error) {
	s, ok, err := getSubscription(tx, name)
	if err == nil && !ok {
		err = fmt.Errorf("%w: no subscription %q for its generation", errRow, name)
	}
	return s, err
}
