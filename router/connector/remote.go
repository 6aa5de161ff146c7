package connector

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strings"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/errorwire"
	"github.com/edri-io/edri/internal/format/rpcnames"
)

// callOptions disables gzip, because the events are already compressed.
var callOptions = connect.WithClientOptions(
	connect.WithCodec(wire.Binary{}), connect.WithReadMaxBytes(2*maxBatchBytes), connect.WithAcceptCompression("gzip", nil, nil))

func (n *line) greet(ctx context.Context, g *edriv1.LinkGreeting) (*edriv1.LinkWelcome, error) {
	call := connect.NewClient[edriv1.LinkGreeting, edriv1.LinkWelcome](n.http, anyServer+rpcnames.LinksGreetProcedure, callOptions)
	response, err := call.CallUnary(ctx, connect.NewRequest(g))
	if err != nil {
		return nil, fromCall(err)
	}
	return response.Msg, nil
}

// remoteSource reads the events that a link receives from the other cluster's journal.
type remoteSource struct {
	line  *line
	epoch event.Epoch // this cluster's epoch
	flow  *flow
	selection
}

var _ source = (*remoteSource)(nil)

func (s *remoteSource) read(ctx context.Context, after event.Position, yield func(*batch) error) error {
	request := &edriv1.LinkPull{Name: s.line.link.PeerName, Epoch: s.epoch[:], After: uint64(after)}
	for _, w := range s.wants {
		request.Wants = append(request.Wants, &edriv1.LinkWant{Pattern: w.pattern, Since: w.since})
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	call := connect.NewClient[edriv1.LinkPull, edriv1.LinkBatch](s, anyServer+rpcnames.LinksPullProcedure, callOptions)
	stream, err := call.CallServerStream(ctx, connect.NewRequest(request))
	if err != nil {
		return fromCall(err)
	}
	defer func() {
		cancel() // Cancel first, or Close would read the rest of the stream.
		_ = stream.Close()
	}()
	for stream.Receive() {
		s.flow.arrived()
		b, err := parseBatch(stream.Msg())
		if err == nil {
			err = s.check(b)
		}
		if err == nil {
			err = yield(b)
		}
		if err != nil {
			return err
		}
	}
	return fromCall(stream.Err())
}

// Do implements connect.HTTPClient. It counts the bytes as they arrive, so that the status shows progress during a
// slow batch.
func (s *remoteSource) Do(r *http.Request) (*http.Response, error) {
	response, err := s.line.http.Do(r)
	if err == nil {
		response.Body = countedBody{response.Body, s.flow}
	}
	return response, err
}

type countedBody struct {
	io.ReadCloser
	flow *flow
}

func (b countedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.flow.arrives(n)
	return n, err
}

// check refuses a batch with an event that this cluster has not asked for. The permission check is not enough, because
// the principal that defined the link may be allowed to append other events.
func (s *remoteSource) check(b *batch) error {
	if b.skipped != nil {
		return errBatch
	}
	for e := range b.entries() {
		h, err := event.ScanHeader(e.event)
		if err != nil || !s.admits(string(e.stream), &h) || !s.wantsType(h.Type, e.stamp) {
			return event.Errorf(event.CodeInvalid, "the other side has sent its position %d, which the link does not receive", e.position)
		}
	}
	return nil
}

// remoteDestination sends a link's events to the other cluster, which commits them.
type remoteDestination struct {
	line  *line
	epoch event.Epoch // this cluster's epoch
	greet func(context.Context) (*edriv1.LinkWelcome, error)
}

var _ destination = (*remoteDestination)(nil)

func (d *remoteDestination) cursor(ctx context.Context) (event.Position, error) {
	welcome, err := d.greet(ctx)
	return event.Position(welcome.GetCursor()), err
}

func decodeError(encoded []byte) error {
	e, err := errorwire.Decode(encoded)
	if err != nil {
		return event.Errorf(event.CodeUnavailable, "the other side's answer cannot be read: %v", err)
	}
	e.Message = "the other side says: " + e.Message
	return e
}

// fromCall converts the error of a call to the other cluster into an *event.Error. A nil error means that the other
// cluster closed the connection.
func fromCall(err error) error {
	var own *event.Error
	var call *connect.Error
	var certificate *tls.CertificateVerificationError
	switch detail := wire.ErrorDetail(err); {
	case err == nil, errors.Is(err, io.EOF):
		return event.Errorf(event.CodeUnavailable, "the other side has closed the connection")
	case errors.As(err, &own):
		return own
	case detail != nil:
		return decodeError(detail)
	case errors.As(err, &certificate):
		return event.Errorf(event.CodeUnauthenticated, "%v; check the address, and give the link the other side's authority", certificate)
	case lacksHTTP2(err):
		return event.Errorf(event.CodeUnavailable, "the other side does not speak HTTP/2: check the address; a reverse proxy must pass HTTP/2 on, as nginx does with http2 and grpc_pass")
	case !errors.As(err, &call):
		return event.Errorf(event.CodeUnavailable, "%v", err)
	case call.Code() == connect.CodeUnimplemented:
		return event.Errorf(event.CodeInvalid, "the other side knows no links: upgrade it, or check the address")
	case call.Code() == connect.CodeResourceExhausted && connect.IsWireError(err):
		return event.Errorf(event.CodeTooLarge, "%s", call.Message())
	}
	return event.Errorf(event.CodeUnavailable, "%s", withoutURL(call))
}

// lacksHTTP2 reports whether a server has answered in HTTP/1. These errors of net/http and crypto/tls have no types.
func lacksHTTP2(err error) bool {
	return strings.Contains(err.Error(), "looked like an HTTP/1.1 header") || strings.Contains(err.Error(), "no application protocol")
}

// withoutURL returns an error's message without the URL. That URL is only a placeholder, and not the link's address.
func withoutURL(call *connect.Error) string {
	if inner, ok := errors.AsType[*url.Error](call); ok {
		return inner.Err.Error()
	}
	return call.Message()
}
