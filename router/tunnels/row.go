package tunnels

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"iter"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/timers"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/internal/frames"
	"github.com/edri-io/edri/store"
)

const (
	machineName = "tunnels"
	rowVersion  = 1

	kindTunnel   = 't'
	kindDelivery = 'd'
	kindKey      = 'k'
	kindCount    = 'n'
	kindCommit   = 'c'
)

var errRow = fmt.Errorf("%w: row of a tunnel", store.ErrCorrupt)

// A tunnel is waiting for a handler, has a handler attached, or has ended. These strings are stored on disk.
const (
	stateWaiting  = "waiting"
	stateAttached = "attached"
	stateEnded    = "ended"
)

// These constants index the arrays that have one element for each side of a tunnel.
const (
	caller  = 0
	handler = 1
)

func sideOf(isHandler bool) int {
	if isHandler {
		return handler
	}
	return caller
}

// Tunnel is the stored state of a tunnel. The stored layout is: a version byte, the numbers as uvarints, the flags as
// one uvarint, and the length-prefixed strings. The caller's side.serial and side.credential follow if they were
// recorded.
type Tunnel struct {
	ID           event.Position
	Type, Stream string // the type and the stream of the opening event
	Kept         bool
	// State is "waiting" while the tunnel has no handler, "attached" while it has one, and finally "ended".
	State string
	// Opened and Ended are in nanoseconds since 1970. Ended is 0 while the tunnel is open.
	Opened, Ended uint64
	// Subscription, Member and Attempt describe the most recent handler.
	Subscription, Member string
	Attempt              uint64
	// Lost counts the handlers that failed, stopped or stayed disconnected. Reason explains the most recent of these
	// cases.
	Lost   uint64
	Reason string
	Mark   frames.Mark
	// Problem is the handler's error as a JSON document, if the tunnel ended with such an error.
	Problem string

	sides         [2]side
	repeatable    bool
	suspended     bool // true if the leader has detached the handler, and no new handler is sought yet
	keyHash       string
	code, message string // the error with which the tunnel ended
	changes       uint64 // counts how often the tunnel was saved
	due, timer    uint64
}

// side is the stored state of a tunnel's caller or handler.
type side struct {
	// This counter rises when a new caller or handler takes this side, and when a handler is detached.
	attachment uint64
	// The ticket is a random secret that identifies the attached client. The previous client's ticket (former) is
	// stored too, so that a delayed retry of the previous client's attach operation is rejected.
	ticket, former string
	// These are the identity of the attached client, and the cluster's epoch when that client attached.
	principal, epoch string
	batch            uint64
	written          frames.Direction
	// These fields identify the token or key with which the caller has connected, and the number of that connection.
	// They are set only if the tunnel stores its messages.
	credential string
	serial     uint64
}

// Written returns how much the caller and the handler have written, if the tunnel stores its messages.
func (t *Tunnel) Written() (in, out frames.Direction) {
	return t.sides[caller].written, t.sides[handler].written
}

// Callers returns how often a caller has attached.
func (t *Tunnel) Callers() uint64 { return t.sides[caller].attachment }

// Err returns the error with which the tunnel has ended, or nil.
func (t *Tunnel) Err() *event.Error {
	if t.code == "" {
		return nil
	}
	return &event.Error{Code: event.Code(t.code), Message: t.message}
}

// round returns a number that changes whenever the tunnel's caller or handler is replaced. Packets carry this number,
// so that outdated packets can be dropped.
func (t *Tunnel) round() uint64 { return t.sides[caller].attachment + t.sides[handler].attachment }

// right returns the permission that the tunnel's caller or handler needs.
func (t *Tunnel) right(side int) core.Right {
	of := "tunnel " + t.ID.String()
	if side == handler {
		return core.Right{Verb: core.Consume, Object: core.Subscriptions, Name: t.Subscription, Of: of}
	}
	return core.Right{Verb: core.Append, Object: core.Streams, Name: t.Stream, Of: of}
}

// stream returns the name of the stream that stores the messages of the tunnel's caller or handler.
func (t *Tunnel) stream(side int) string {
	return event.TunnelStreamPrefix + t.ID.String() + [...]string{caller: "/in", handler: "/out"}[side]
}

func (t *Tunnel) setTimer(timer timers.Timer) { t.due, t.timer = uint64(timer.Due), timer.Number }

// columns returns pointers to the tunnel's fields, in the order in which they are stored.
func (t *Tunnel) columns() (numbers [21]*uint64, flags [5]*bool, texts [18]*string) {
	c, h := &t.sides[caller], &t.sides[handler]
	return [...]*uint64{
			(*uint64)(&t.ID), &t.changes, &t.Opened, &t.Ended, &t.due, &t.timer, &t.Attempt, &t.Lost, &t.Mark.Read, &t.Mark.Frames, &t.Mark.Bytes,
			&c.attachment, &c.batch, &c.written.Frames, &c.written.Bytes, &c.written.Cost,
			&h.attachment, &h.batch, &h.written.Frames, &h.written.Bytes, &h.written.Cost,
		},
		[...]*bool{&t.Kept, &t.repeatable, &c.written.Closed, &h.written.Closed, &t.suspended},
		[...]*string{
			&t.State, &t.Type, &t.Stream, &t.keyHash, &t.Subscription, &t.Member, &t.Reason, &t.code, &t.message, &t.Problem,
			&c.ticket, &c.former, &h.ticket, &h.former, &c.principal, &h.principal, &c.epoch, &h.epoch,
		}
}

func (t *Tunnel) encode() []byte {
	numbers, flags, texts := t.columns()
	b := append(make([]byte, 0, 256), rowVersion)
	for _, n := range numbers {
		b = binary.AppendUvarint(b, *n)
	}
	bits := uint64(0)
	for i, flag := range flags {
		if *flag {
			bits |= 1 << i
		}
	}
	b = binary.AppendUvarint(b, bits)
	for _, text := range texts {
		b = wire.AppendText(b, *text)
	}
	if c := &t.sides[caller]; c.credential != "" || c.serial != 0 {
		b = wire.AppendText(binary.AppendUvarint(b, c.serial), c.credential)
	}
	return b
}

// parseTunnel decodes a stored tunnel. The result shares no memory with the input.
func parseTunnel(row []byte) (*Tunnel, error) {
	t := new(Tunnel)
	numbers, flags, texts := t.columns()
	r := wire.ReadRow(row)
	r.Version(rowVersion)
	for _, n := range numbers {
		*n = r.Uvarint()
	}
	bits := r.Uvarint()
	for i, flag := range flags {
		*flag = bits&(1<<i) != 0
	}
	for _, text := range texts {
		*text = string(r.Text())
	}
	if r.More() {
		t.sides[caller].serial = r.Uvarint()
		t.sides[caller].credential = string(r.Text())
	}
	return t, r.Done(errRow, "tunnel")
}

func idKey(kind byte, id event.Position) []byte {
	return binary.BigEndian.AppendUint64([]byte{kind}, uint64(id))
}

func keyKey[T string | []byte](hash T) []byte { return append([]byte{kindKey}, hash...) }

// rows reads a key from the table that stores the tunnels. It reads from a transaction or from a read-only view.
type rows func(key []byte) ([]byte, error)

func rowsOf(v *core.View) rows {
	return func(key []byte) ([]byte, error) { return v.Get(machineName, key) }
}

// tunnel returns the tunnel with the given id, or an *event.Error with the code not_found.
func (get rows) tunnel(id event.Position) (*Tunnel, error) {
	row, err := get(idKey(kindTunnel, id))
	if err != nil {
		return nil, err
	}
	if row == nil {
		return nil, event.Errorf(event.CodeNotFound, "there is no tunnel %d; a tunnel is forgotten an hour after its end", id)
	}
	return parseTunnel(row)
}

var errNoKey = event.Errorf(event.CodeNotFound, "no tunnel has this key; a tunnel is forgotten an hour after its end")

// withKey returns the tunnel whose key has the given hash, or errNoKey.
func (get rows) withKey(hash []byte) (*Tunnel, error) {
	row, err := get(keyKey(hash))
	if err != nil {
		return nil, err
	}
	if row == nil {
		return nil, errNoKey
	}
	r := wire.ReadRow(row)
	id := event.Position(r.BE8())
	if err := r.Done(errRow, "key of a tunnel"); err != nil {
		return nil, err
	}
	return get.tunnel(id)
}

// delivery returns a copy of the record that the router gave to the tunnel when its last handler attached
// (router.Taken). The router needs that record to offer the tunnel to another handler.
func (get rows) delivery(id event.Position) ([]byte, error) {
	row, err := get(idKey(kindDelivery, id))
	return bytes.Clone(row), err
}

// Get returns the tunnel with the given id, or an *event.Error with the code not_found.
func Get(v *core.View, id event.Position) (*Tunnel, error) { return rowsOf(v).tunnel(id) }

// WithKey looks up a tunnel by the SHA-256 of its key, which is the caller's secret name for it. If there is none, it
// returns an *event.Error with the code not_found.
func WithKey(v *core.View, hash []byte) (*Tunnel, error) { return rowsOf(v).withKey(hash) }

// List yields the tunnels whose ids are greater than the given position, in the order of their ids. It stops after the
// first error.
func List(v *core.View, after event.Position) iter.Seq2[*Tunnel, error] {
	return func(yield func(*Tunnel, error) bool) {
		it := v.Scan(machineName, append(idKey(kindTunnel, after), 0), []byte{kindTunnel + 1}, false)
		defer it.Close()
		for it.Next() {
			t, err := parseTunnel(it.Value())
			if !yield(t, err) || err != nil {
				return
			}
		}
		if err := it.Err(); err != nil {
			yield(nil, err)
		}
	}
}

// isNoKey reports whether withKey found no tunnel.
func isNoKey(err error) bool { return errors.Is(err, errNoKey) }
