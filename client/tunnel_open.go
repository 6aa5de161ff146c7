package client

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"io"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/client/internal/encode"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/client/internal/tunnelstream"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/internal/format/run/runwire"
	"github.com/edri-io/edri/internal/format/spans"
	"github.com/edri-io/edri/internal/frames"
	"github.com/edri-io/edri/schema"
)

const (
	tunnelsOpen  nodes.Unary[edriv1.OpenTunnelRequest, edriv1.Tunnel]               = rpcnames.TunnelsOpenProcedure
	tunnelsWrite nodes.Unary[edriv1.WriteTunnelRequest, edriv1.WriteTunnelResponse] = rpcnames.TunnelsWriteProcedure
)

// TunnelOptions say how a caller opens a tunnel, or attaches to it. The zero TunnelOptions has all
// defaults.
type TunnelOptions struct {
	// Subject is the subject of the event that opens the tunnel. Default: none.
	Subject string
	// Stream is where the opening event is appended. Default: the subject, else the source.
	Stream string
	// Key is a secret of 16 to 256 bytes that names the tunnel. If a tunnel has this key already, the
	// caller attaches to it, and the earlier caller gets stale_token. Default: a random key.
	Key string
	// Kept asks for a tunnel whose messages are stored as events. For a registered type, the type's definition decides.
	Kept bool
	// Timeout is how long the tunnel waits for its first handler; default 30 s.
	Timeout time.Duration
	// The field After skips the handler's messages up to this number.
	//
	// If the tunnel does not store its messages, only the messages that no earlier caller has received are left. The
	// value 0 then starts at the first remaining message.
	After uint64
	// Confirm lets a caller that forwards messages be replaced without losing any. The handler then keeps each message
	// until the caller calls Tunnel.Confirm, even after the message is received. The option applies only to a tunnel
	// that does not store its messages.
	Confirm bool
	// Input, if set, is sent to the handler as the caller's entire input; do not call Send then. If the tunnel does
	// not store its messages and the handler fails before its first message, the next attempt gets the input from the
	// start. A caller that attaches again must pass the same input, which continues where it stopped. A kept tunnel
	// refuses any other input.
	Input io.ReaderAt
}

// OpenTunnel opens a tunnel by appending an event with the given data (first). OpenTunnel returns when that event is
// committed, before a handler attaches. The error is no_responder if no subscription would receive it.
//
// The end of ctx detaches the caller, like Tunnel.Detach. Call Tunnel.Close when you are done.
func OpenTunnel[In, Out any](ctx context.Context, c *Client, typ schema.Tunnel[In, Out], first In, options ...TunnelOptions) (*Tunnel[In, Out], error) {
	f, err := frames.Encode(first)
	if err != nil {
		return nil, err
	}
	e := event.Event{Type: string(typ)}
	if len(f.Data) > 0 {
		e.Data, e.DataContentType = f.Data, f.ContentType()
	}
	return typedTunnel[In, Out](c.openTunnel(ctx, &e, "", firstOptions(options)))
}

// OpenTunnelEvent is OpenTunnel for any opening event. It sets the event's kind. The event's ID and
// source have defaults.
func OpenTunnelEvent(ctx context.Context, c *Client, e event.Event, o TunnelOptions) (*Tunnel[schema.Message, schema.Message], error) {
	return typedTunnel[schema.Message, schema.Message](c.openTunnel(ctx, &e, "", o))
}

// AttachTunnel connects to an existing tunnel as its new caller. The previous caller gets the error stale_token.
// Attaching is possible until an hour after the tunnel's end. The error is not_found if no tunnel of the type has the
// key. An empty type matches any tunnel.
func AttachTunnel[In, Out any](ctx context.Context, c *Client, typ schema.Tunnel[In, Out], key string, options ...TunnelOptions) (*Tunnel[In, Out], error) {
	o := firstOptions(options)
	o.Key = key
	if key == "" {
		return nil, event.Errorf(event.CodeInvalid, "the tunnel's key is missing")
	}
	return typedTunnel[In, Out](c.openTunnel(ctx, nil, string(typ), o))
}

func firstOptions(options []TunnelOptions) TunnelOptions {
	if len(options) == 0 {
		return TunnelOptions{}
	}
	return options[0]
}

func typedTunnel[In, Out any](a attachment, err error) (*Tunnel[In, Out], error) {
	if err != nil {
		return nil, err
	}
	return &Tunnel[In, Out]{a}, nil
}

// attachment holds the state of a Tunnel that does not depend on the tunnel's type parameters.
type attachment struct {
	end     *frames.End
	id      event.Position
	key     string
	existed bool
}

// openTunnel opens a tunnel with the given event. If the event is nil, it attaches to the existing tunnel that has the
// key o.Key and the given type.
func (c *Client) openTunnel(ctx context.Context, e *event.Event, typ string, o TunnelOptions) (a attachment, err error) {
	request := &edriv1.OpenTunnelRequest{
		Key: cmp.Or(o.Key, rand.Text()), Ticket: tunnelstream.NewTicket(), Stream: o.Stream, Kept: o.Kept, Timeout: int64(o.Timeout),
		Type: typ, Repeatable: o.Input != nil,
	}
	if e != nil {
		e.Source, e.Subject = cmp.Or(e.Source, c.cfg.Source), cmp.Or(e.Subject, o.Subject)
		spans.Current(ctx).Fill(e)
		if request.Event, err = openingEvent(*e); err != nil {
			return a, err
		}
	}
	t, err := nodes.Invoke(ctx, c.cluster.Repeat, tunnelsOpen, request)
	if err != nil {
		return a, err
	}
	if o.Input != nil {
		if err := c.checkResume(ctx, t, o.Input); err != nil {
			return a, err
		}
	}
	a = attachment{id: event.Position(t.Id), key: request.Key, existed: t.Callers > 1}
	a.end = c.tunnels.Join(ctx, t, frames.Config{
		Ticket: request.Ticket, Again: a.existed, After: o.After, Confirm: o.Confirm, Input: o.Input, Problem: tunnelProblem,
	})
	return a, nil
}

// checkResume returns an error unless an input begins with the input that earlier callers have sent to a tunnel.
func (c *Client) checkResume(ctx context.Context, t *edriv1.Tunnel, input io.ReaderAt) error {
	if !t.Kept && t.Callers > 1 && t.Ended != 0 {
		return event.Errorf(event.CodeInvalid, "the tunnel with this key has ended, and takes no input; use a new key, or attach without input")
	}
	written := frames.Direction{Frames: t.In.GetFrames(), Bytes: t.In.GetBytes(), Closed: t.In.GetClosed()}
	if err := frames.CheckResume(input, written); err != nil || written.Bytes == 0 {
		return err
	}
	stream := event.TunnelStreamPrefix + event.Position(t.Id).String() + "/in"
	var compared uint64
	for stored, err := range c.Read(ctx, Query{Stream: stream, Consistency: Linearizable}) {
		if code := event.CodeOf(err); code == event.CodeDenied || code == event.CodeNotFound {
			break
		}
		if err != nil {
			return err
		}
		own := make([]byte, len(stored.Data))
		if n, _ := input.ReadAt(own, int64(compared)); !bytes.Equal(own[:n], stored.Data) {
			return event.Errorf(event.CodeInvalid, "the tunnel already has %d bytes of other input, which this input cannot continue; use a new key", written.Bytes)
		}
		compared += uint64(len(own))
	}
	if compared < written.Bytes {
		return event.Errorf(event.CodeInvalid, "the tunnel already has input, and to compare it the caller needs the permission to read the stream %s; "+
			"use a new key, or attach without input", stream)
	}
	return nil
}

func openingEvent(e event.Event) (*edriv1.CloudEvent, error) {
	e, err := runwire.WithID(encode.WithKind(e, event.KindTunnel))
	if err != nil {
		return nil, err
	}
	encoded, err := event.AppendValid(nil, &e)
	if err != nil {
		return nil, err
	}
	message := new(edriv1.CloudEvent)
	if err := proto.Unmarshal(encoded, message); err != nil {
		return nil, event.Errorf(event.CodeInvalid, "encode the opening event: %v", err)
	}
	return message, nil
}

// tunnelProblem converts the JSON error (RFC 9457) with which a handler ended a tunnel to a *Problem.
func tunnelProblem(problem string) error {
	return AsProblem(&event.Recorded{Event: event.Event{DataContentType: problemType, Data: []byte(problem)}})
}

// WriteTunnel sends one message to a tunnel's handler, without replacing the caller that is attached. Messages are
// numbered by m.Number. A repeated number is ignored, and skipping a number is an error. If the flag (end) is true,
// WriteTunnel closes the caller's direction at this number instead of sending data. Do not mix WriteTunnel and
// Tunnel.Send in one tunnel.
//
// It returns when the message is committed. If the tunnel does not store its messages, it returns when the handler
// has taken the message. The error is already_answered if the tunnel has ended.
func (c *Client) WriteTunnel(ctx context.Context, key string, m schema.Message, end bool) error {
	f, err := frames.Encode(m)
	if end {
		f, err = frames.Frame{Kind: frames.KindClose}, nil
	}
	f.Number = m.Number
	if cmp.Or(err, f.Check()) != nil {
		return cmp.Or(err, f.Check())
	}
	request := &edriv1.WriteTunnelRequest{Key: key, Frame: &edriv1.TunnelFrame{Number: f.Number, Kind: edriv1.TunnelFrame_Kind(f.Kind), Data: f.Data}}
	return c.cluster.RepeatAt(ctx, c.cluster.Servers.Any, nodes.Lasting, func(ctx context.Context, n *nodes.Server) error {
		_, err := tunnelsWrite.Call(ctx, n, request)
		return err
	})
}

// commitTunnel commits a write to a tunnel, together with any effects of the handler. It implements
// frames.Config.Commit.
func (c *Client) commitTunnel(ctx context.Context, write []byte, effects frames.Effects) error {
	list := []Op{{encoded: wire.AppendOp(nil, ops.WriteTunnel, write, nil)}}
	if effects != nil {
		encoded, err := effects()
		if err != nil {
			return err
		}
		for _, op := range encoded {
			list = append(list, Op{encoded: op})
		}
	}
	_, err := c.Commit(ctx, list...)
	return err
}
