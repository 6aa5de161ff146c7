package tunnels

import (
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// open executes the operation open_tunnel. It creates a tunnel, or attaches the caller to the existing tunnel with the
// same key.
func (m *machine) open(tx *core.Tx, o openOp) ([]byte, error) {
	var h event.Header
	if o.event != nil {
		var err error
		if h, err = event.ScanHeader(o.event); err != nil {
			return nil, fmt.Errorf("%w: open_tunnel: %v", core.ErrUndecodable, err)
		}
		o.typ = string(h.Type)
	}
	t, err := rows(tx.Get).withKey(o.keyHash)
	switch {
	case err == nil:
		tx.Excuse() // the tunnel exists, so the operation's opening event is not appended
		return nil, attachCaller(tx, t, &o)
	case o.event == nil || !isNoKey(err):
		return nil, err
	}
	t = &Tunnel{
		Type: o.typ, Stream: string(o.streamOf(&h)), Kept: o.kept, State: stateWaiting, Opened: now(tx),
		repeatable: o.repeatable, keyHash: string(o.keyHash),
	}
	var revision event.Revision
	if t.ID, revision, err = tx.Append(t.Stream, event.ExpectAny, o.event); err != nil {
		return nil, err
	}
	if revision == 0 {
		return nil, event.Errorf(event.CodeExists, "the opening event is at position %d already; give it a new id, or use its tunnel's key", t.ID)
	}
	if n, err := countOpen(tx, +1); err != nil {
		return nil, err
	} else if n > m.maxOpen {
		return nil, event.Errorf(event.CodeQuotaExceeded, "%d tunnels are open, which is the limit; close some", m.maxOpen)
	}
	if err := tx.Pin(t.ID, pinName); err != nil {
		return nil, err
	}
	tx.Put(keyKey(o.keyHash), idKey(kindTunnel, t.ID)[1:])
	m.wakeAt(tx, t, t.Opened+uint64(o.timeout))
	t.sides[caller].attach(tx, o.ticket)
	save(tx, t)
	return nil, nil
}

// attachCaller replaces a tunnel's caller. This also works after the tunnel has ended, so that the caller can read the
// messages and the outcome.
func attachCaller(tx *core.Tx, t *Tunnel, o *openOp) error {
	s := &t.sides[caller]
	switch {
	case !tx.Granted().Allows(core.Append, core.Streams, t.Stream):
		return event.Errorf(event.CodeDenied, "the key belongs to a tunnel in a stream to which the caller may not append")
	case o.typ != "" && o.typ != t.Type && o.event == nil:
		return event.Errorf(event.CodeNotFound, "no tunnel of type %q has this key", o.typ)
	case o.typ != "" && o.typ != t.Type:
		return event.Errorf(event.CodeExists, "the key belongs to a tunnel of another type than %q; use a new key", o.typ)
	case s.ticket == string(o.ticket):
		return nil
	case s.former == string(o.ticket):
		return stale(t, caller)
	}
	s.attach(tx, o.ticket)
	save(tx, t)
	return nil
}

// replace changes who is attached as a tunnel's caller or handler. The ticket is the random secret that identifies the
// new client. An empty ticket means that nobody is attached.
func (s *side) replace(ticket string) {
	if s.ticket != "" {
		s.former = s.ticket
	}
	s.attachment++
	s.ticket, s.batch, s.principal, s.epoch = ticket, 0, "", ""
	s.credential, s.serial = "", 0
}

func (s *side) attach(tx *core.Tx, ticket []byte) {
	epoch := tx.Epoch()
	s.replace(string(ticket))
	s.principal, s.epoch = tx.Principal(), string(epoch[:])
}

// checkTicket verifies that a client is the tunnel's current caller or handler. The client proves this with its ticket,
// a random secret. A wrong ticket gets a stale_token error. Tickets from before a restore are refused too, because the
// restore may have lost messages that were already sent or received.
func (t *Tunnel) checkTicket(side int, ticket []byte, epoch event.Epoch) *event.Error {
	switch s := &t.sides[side]; {
	case len(ticket) == 0 || s.ticket != string(ticket):
		return stale(t, side)
	case s.epoch != string(epoch[:]):
		return event.Errorf(event.CodeStaleToken, "the cluster was restored from a backup, so tunnel %d may have lost messages; attach again", t.ID)
	}
	return nil
}

func stale(t *Tunnel, side int) *event.Error {
	if side == handler && t.suspended {
		return event.Errorf(event.CodeStaleToken, "tunnel %d is %s", t.ID, reasonSuspended)
	}
	if side == handler {
		return event.Errorf(event.CodeStaleToken, "this handler no longer has tunnel %d", t.ID)
	}
	return event.Errorf(event.CodeStaleToken, "another caller has attached to tunnel %d with its key", t.ID)
}

func hasEnded(t *Tunnel) *event.Error {
	return event.Errorf(event.CodeAlreadyAnswered, "tunnel %d has ended", t.ID)
}

// attach executes the operation attach_tunnel, which makes a member of a subscription the tunnel's handler.
func (m *machine) attach(tx *core.Tx, o attachOp) ([]byte, error) {
	t, err := rows(tx.Get).tunnel(o.position)
	if err != nil {
		return nil, err
	}
	s := &t.sides[handler]
	switch {
	case s.ticket == string(o.ticket):
		return nil, nil
	case s.former == string(o.ticket):
		return nil, stale(t, handler)
	case t.State == stateEnded:
		return nil, hasEnded(t)
	case t.State == stateAttached:
		return nil, event.Errorf(event.CodeAlreadyAnswered, "tunnel %d has another handler", t.ID)
	}
	taken, attempt, err := m.router.TakeOver(tx, o.settle())
	if err != nil {
		return nil, err
	}
	tx.Put(idKey(kindDelivery, t.ID), taken)
	if s.attachment == 0 {
		m.wakeAt(tx, t, t.Opened+uint64(maxAge))
	}
	s.attach(tx, o.ticket)
	t.suspended = false // A member of another subscription may attach while the tunnel is suspended.
	t.State, t.Subscription, t.Member, t.Attempt = stateAttached, o.subscription, cut(o.member, maxMemberBytes), uint64(attempt)
	save(tx, t)
	return nil, nil
}
