package rows

import (
	"encoding/binary"
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// These flags are stored in a subscription's row. The first two say that the subscription is paused, and that a link
// created it. With flagPausedBy, the row names who paused it. With flagConverts, its `where` condition may convert
// strings (see WhereMeaning).
const (
	flagPaused = 1 << iota
	flagLinked
	flagPausedBy
	flagConverts
)

// Subscription is the row of a subscription. The stored layout is:
//
//	version | uvarint generation | uvarint id | flags | uvarint length, note |
//	with flagPausedBy: uvarint length, principal |
//	with flagConverts: uvarint length, strict where | config
//
// The principal that set the config precedes these fields; see wire.AppendActor. The config is the encoded
// edri.v1.SubscriptionConfig, without defaults.
type Subscription struct {
	Actor      []byte // the principal that set the config; empty if anonymous
	Generation uint64
	ID         uint64 // the subscription's first generation number; dead letters are stored under it
	Paused     bool
	PausedBy   string
	Linked     bool // true if a link created the subscription
	Meaning    WhereMeaning
	Note       []byte
	Config     []byte
}

func (s *Subscription) append(dst []byte) []byte {
	dst = append(wire.AppendActor(dst, s.Actor), Version)
	dst = binary.AppendUvarint(dst, s.Generation)
	dst = binary.AppendUvarint(dst, s.ID)
	flags := byte(0)
	if s.Paused {
		flags |= flagPaused
	}
	if s.Linked {
		flags |= flagLinked
	}
	if s.PausedBy != "" {
		flags |= flagPausedBy
	}
	if s.Meaning.Converts {
		flags |= flagConverts
	}
	dst = wire.AppendText(append(dst, flags), s.Note)
	if s.PausedBy != "" {
		dst = wire.AppendText(dst, s.PausedBy)
	}
	if s.Meaning.Converts {
		dst = wire.AppendText(dst, s.Meaning.Except)
	}
	return append(dst, s.Config...)
}

// ParseSubscription decodes a row. The note and the config in the result share memory with the row.
func ParseSubscription(row []byte) (Subscription, error) {
	actor, row := wire.CutActor(row)
	r := wire.ReadRow(row)
	r.Version(Version)
	s := Subscription{Actor: actor, Generation: r.Uvarint(), ID: r.Uvarint()}
	flags := r.Byte()
	s.Paused, s.Linked = flags&flagPaused != 0, flags&flagLinked != 0
	s.Note = r.Text()
	if flags&flagPausedBy != 0 {
		s.PausedBy = string(r.Text())
	}
	if flags&flagConverts != 0 {
		s.Meaning = WhereMeaning{Converts: true, Except: string(r.Text())}
	}
	s.Config = r.Rest()
	return s, r.Done(ErrCorrupt, "subscription")
}

// GetSubscription reads a subscription by name, and returns false if there is none. The result shares memory with the
// stored row.
func GetSubscription(tx *core.Tx, name []byte) (Subscription, bool, error) {
	row, err := tx.Get(SubscriptionKey(name))
	if row == nil || err != nil {
		return Subscription{}, false, err
	}
	s, err := ParseSubscription(row)
	return s, err == nil, err
}

// PutSubscription stores a subscription.
func PutSubscription(tx *core.Tx, name []byte, s *Subscription) {
	tx.Put(SubscriptionKey(name), s.append(nil))
}

// MustSubscription is like GetSubscription, but returns not_found if the subscription does not exist.
func MustSubscription(tx *core.Tx, name []byte) (Subscription, error) {
	s, ok, err := GetSubscription(tx, name)
	if err == nil && !ok {
		err = event.Errorf(event.CodeNotFound, "subscription %q does not exist", name)
	}
	return s, err
}

// OwnSubscription reads a subscription that another row refers to. A missing subscription means data corruption.
func OwnSubscription(tx *core.Tx, name []byte) (Subscription, error) {
	s, ok, err := GetSubscription(tx, name)
	if err == nil && !ok {
		err = fmt.Errorf("%w: no subscription %q for its generation", ErrCorrupt, name)
	}
	return s, err
}

// WhereMeaning keeps old `where` conditions working as before. Since the feature level feature.WhereConverts,
// conditions convert strings when they compare values. An older condition does not (see filter.Where.Strict), even if
// it is replaced and later restored.
type WhereMeaning struct {
	Converts bool
	Except   string
}

// IsStrict reports whether the condition compares values without converting strings.
func (m WhereMeaning) IsStrict(where string) bool { return !m.Converts || where == m.Except }

// RestoredNote tells operators why the pushes of a restored cluster are paused.
const RestoredNote = "the cluster was restored, and the original may still push"
