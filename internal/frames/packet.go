package frames

import (
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/errorwire"
	"github.com/edri-io/edri/internal/format/wire"
)

// What says which field of a Packet is set. Its values are the numbers of these fields.
type What uint32

// The kinds of packets.
const (
	IsJoin What = 3 + iota
	IsLeave
	IsFrame
	IsAck
	IsState
)

// Packet is an edri.v1.TunnelPacket. tunnels.proto describes its fields, and the fields of its parts.
type Packet struct {
	Channel, Round uint64
	What           What
	Join           Join
	Revoked        bool // of a leave
	Frame          Frame
	Ack            Ack
	State          State
}

// Join is an edri.v1.TunnelJoin.
type Join struct {
	Tunnel  event.Position
	Handler bool
	Ticket  []byte
	Serial  uint64
}

// Ack is an edri.v1.TunnelAck.
type Ack struct {
	Have, Taken, Window, Forgotten uint64
	Resume, Closed, Restarts       bool
}

// State is an edri.v1.TunnelState.
type State struct {
	Resume, Ended bool
	Lost, Last    uint64
	Error         *event.Error
	Problem       string
}

// Append appends the packet to an edri.v1.TunnelPackets.
func (p *Packet) Append(dst []byte) []byte {
	var space [96]byte
	head := wire.AppendUint(wire.AppendUint(space[:0], 1, p.Channel), 2, p.Round)
	var data []byte
	switch p.What {
	case IsFrame:
		head, data = p.Frame.appendHead(head, byte(IsFrame)), p.Frame.Data
	default:
		var part [64]byte
		head = wire.AppendMessage(head, uint32(p.What), p.appendPart(part[:0]))
	}
	return append(append(appendLength(dst, 1, len(head)+len(data)), head...), data...)
}

func (p *Packet) appendPart(b []byte) []byte {
	switch p.What {
	case IsJoin:
		b = wire.AppendUint(b, 1, uint64(p.Join.Tunnel))
		b = wire.AppendBool(b, 2, p.Join.Handler)
		b = wire.AppendBytes(b, 3, p.Join.Ticket)
		b = wire.AppendUint(b, 4, p.Join.Serial)
	case IsLeave:
		b = wire.AppendBool(b, 1, p.Revoked)
	case IsAck:
		b = wire.AppendUint(b, 1, p.Ack.Have)
		b = wire.AppendUint(b, 2, p.Ack.Taken)
		b = wire.AppendUint(b, 3, p.Ack.Window)
		b = wire.AppendBool(b, 4, p.Ack.Resume)
		b = wire.AppendUint(b, 5, p.Ack.Forgotten)
		b = wire.AppendBool(b, 6, p.Ack.Closed)
		b = wire.AppendBool(b, 7, p.Ack.Restarts)
	case IsState:
		b = wire.AppendBool(b, 1, p.State.Resume)
		b = wire.AppendUint(b, 2, p.State.Lost)
		b = wire.AppendBool(b, 3, p.State.Ended)
		b = wire.AppendUint(b, 4, p.State.Last)
		if p.State.Error != nil {
			b = wire.AppendMessage(b, 5, errorwire.Append(nil, p.State.Error))
		}
		b = wire.AppendBytes(b, 6, p.State.Problem)
	}
	return b
}

// EachPacket calls take for each packet of an edri.v1.TunnelPackets, until take fails. The packet
// aliases the message and is valid during the call. A malformed message is *event.Error invalid.
func EachPacket(message []byte, take func(*Packet) error) error {
	var p Packet
	f := wire.Walk(message)
	for f.Next() && f.WantBytes() {
		if f.Number != 1 {
			f.Unknown()
		} else if err := p.decode(f.Bytes); err != nil {
			f.Fail(err)
		} else if err := take(&p); err != nil {
			return err
		}
	}
	if err := f.Err(); err != nil {
		return event.Errorf(event.CodeInvalid, "decode the packets of tunnels: %v", err)
	}
	return nil
}

func (p *Packet) decode(b []byte) error {
	*p = Packet{}
	f := wire.Walk(b)
	for f.Next() {
		switch what := What(f.Number); {
		case f.Number == 1:
			f.SetUint64(&p.Channel)
		case f.Number == 2:
			f.SetUint64(&p.Round)
		case what > IsState || p.What != 0:
			f.Unknown()
		case f.WantBytes():
			p.What = what
			f.Fail(p.decodePart(f.Bytes))
		}
	}
	if p.What == 0 {
		f.Failf("a packet is empty")
	}
	return f.Err()
}

func (p *Packet) decodePart(b []byte) (err error) {
	switch p.What {
	case IsJoin:
		return p.Join.decode(b)
	case IsLeave:
		f := wire.Walk(b)
		for f.Next() {
			if f.Number == 1 {
				f.SetBool(&p.Revoked)
			}
		}
		return f.Err()
	case IsAck:
		return p.Ack.decode(b)
	case IsState:
		return p.State.decode(b)
	}
	if p.Frame, err = decodeFrame(b); err != nil {
		return err
	}
	return p.Frame.Check()
}

func (j *Join) decode(b []byte) error {
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetUint64((*uint64)(&j.Tunnel))
		case 2:
			f.SetBool(&j.Handler)
		case 3:
			f.SetBytes(&j.Ticket)
		case 4:
			f.SetUint64(&j.Serial)
		default:
			f.Unknown()
		}
	}
	return f.Err()
}

// decode passes over unknown fields, which a newer end may send.
func (a *Ack) decode(b []byte) error {
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetUint64(&a.Have)
		case 2:
			f.SetUint64(&a.Taken)
		case 3:
			f.SetUint64(&a.Window)
		case 4:
			f.SetBool(&a.Resume)
		case 5:
			f.SetUint64(&a.Forgotten)
		case 6:
			f.SetBool(&a.Closed)
		case 7:
			f.SetBool(&a.Restarts)
		}
	}
	return f.Err()
}

// decode passes over unknown fields, which a newer node may send.
func (s *State) decode(b []byte) error {
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBool(&s.Resume)
		case 2:
			f.SetUint64(&s.Lost)
		case 3:
			f.SetBool(&s.Ended)
		case 4:
			f.SetUint64(&s.Last)
		case 5:
			if f.Once() && f.WantBytes() {
				var err error
				s.Error, err = errorwire.Decode(f.Bytes)
				f.Fail(err)
			}
		case 6:
			f.SetString(&s.Problem)
		}
	}
	return f.Err()
}
