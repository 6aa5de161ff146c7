package tunnels

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"iter"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/internal/frames"
	"github.com/edri-io/edri/store"
	"github.com/edri-io/edri/timers"
)

const (
	machineName = "tunnels"
	rowVersion  = 1

	kindTunnel   = 't'
	kindDelivery = 'd'
	kindKey      = 'k'
	kindCount    = 'n'
)

var errRow = fmt.Errorf("%w: row of a tunnel", store.ErrCorrupt)

// These are the states of a tunnel. The strings are stored in rows.
const (
	stateWaiting  = "waiting"
	stateAttached = "attached"
	stateEnded    = "ended"
)

// The sides of a tunnel, as indexes.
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

// Tunnel is the row of a tunnel. The encoding has a version byte, the numbers as uvarints, the flags as one uvarint,
// and the length-prefixed strings. The caller's serial and credential follow if they were recorded.
type Tunnel struct {
	ID           event.Position
	Type, Stream string // the type and the stream of the opening event
	Kept         bool
	// State is waiting, attached or ended.
	State string
	// Opened and Ended are in nanoseconds since 1970. Ended is 0 while the tunnel is open.
	Opened, Ended uint64
	// Subscription, Member and Attempt describe the most recent handler.
	Subscription, Member string
	Attempt              uint64
	// Lost counts the handlers that failed, stopped or were lost. Reason explains the most recent of these cases.
	Lost   uint64
	Reason string
	Mark   frames.Mark
	// Problem is the handler's problem as JSON, if the tunnel ended with one.
	Problem string

	sides         [2]side
	repeatable    bool
	suspended     bool // true if the tunnel has no handler, and has not handed its delivery back
	keyHash       string
	code, message string // the error with which the tunnel ended
	changes       uint64 // counts the writes of the row
	due, timer    uint64
}

// side is the caller's or the handler's part of a row.
type side struct {
	// attachment rises when an end attaches, and when a handler goes.
	attachment uint64
	// former is the previous ticket. It is kept so that a delayed repeat of the previous attach is rejected.
	ticket, former string
	// principal is the identity that attached with the ticket. epoch is the cluster's epoch at that time.
	principal, epoch string
	batch            uint64
	written          frames.Direction
	// credential is the token or key with which a kept tunnel's caller has joined. serial is the serial number of
	// that join.
	credential string
	serial     uint64
}

// Written returns what the caller and the handler of a kept tunnel have written.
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

// round returns a number that changes whenever an end is replaced.
func (t *Tunnel) round() uint64 { return t.sides[caller].attachment + t.sides[handler].attachment }

// right returns the right that the end of a side needs.
func (t *Tunnel) right(side int) core.Right {
	of := "tunnel " + t.ID.String()
	if side == handler {
		return core.Right{Verb: core.Consume, Object: core.Subscriptions, Name: t.Subscription, Of: of}
	}
	return core.Right{Verb: core.Append, Object: core.Streams, Name: t.Stream, Of: of}
}

// stream returns the stream of the frames that a side of a kept tunnel writes.
func (t *Tunnel) stream(side int) string {
	return event.TunnelStreamPrefix + t.ID.String() + [...]string{caller: "/in", handler: "/out"}[side]
}

func (t *Tunnel) setTimer(timer timers.Timer) { t.due, t.timer = uint64(timer.Due), timer.Number }

// columns lists the fields in the order of the row.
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

// parseTunnel returns a tunnel that does not alias the row.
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

// rows reads the machine's table, in a transaction or a view.
type rows func(key []byte) ([]byte, error)

func rowsOf(v *core.View) rows {
	return func(key []byte) ([]byte, error) { return v.Get(machineName, key) }
}

// tunnel returns a tunnel, or *event.Error not_found.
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

// delivery returns a copy of the delivery that a tunnel's last handler took over.
func (get rows) delivery(id event.Position) ([]byte, error) {
	row, err := get(idKey(kindDelivery, id))
	return bytes.Clone(row), err
}

// Get returns a tunnel, or *event.Error not_found.
func Get(v *core.View, id event.Position) (*Tunnel, error) { return rowsOf(v).tunnel(id) }

// WithKey returns the tunnel whose key has this SHA-256, or *event.Error not_found.
func WithKey(v *core.View, hash []byte) (*Tunnel, error) { return rowsOf(v).withKey(hash) }

// List yields the tunnels with an id above after, in the order of their ids. It stops after the first error.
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
