package nodes

import (
	"context"
	"fmt"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/client/internal/transport"
	"github.com/edri-io/edri/internal/base/abort"
	"github.com/edri-io/edri/internal/base/callkey"
)

// Each RPC procedure is a constant of one of these types. Its value is the procedure's name, and its type gives the
// kind of call and the message types. The constant is declared in the file that calls the procedure.
//
// Do not use these types in any field or method that is reachable from Client. Go recompiles the methods of every such
// generic type in each package that uses a Client. With a connect.Client for each procedure, that would add 7,000
// functions to every package of a user's program.
type (
	Unary[Req, Res any]    string // one request, one response
	Download[Req, Res any] string // one request, a stream of responses
	TwoWay[Req, Res any]   string // a stream in each direction
)

var procedureOptions = connect.WithClientOptions(
	connect.WithCodec(wire.Binary{}),
	connect.WithReadMaxBytes(transport.MaxResponse),
	// Compression costs more than it saves between the machines of one site.
	connect.WithAcceptCompression("gzip", nil, nil),
)

// clientOf returns the server's client for a procedure, and makes it on the first call.
func clientOf[Req, Res any](n *Server, via connect.HTTPClient, procedure string) *connect.Client[Req, Res] {
	c, ok := n.clients.Load(procedure)
	if !ok {
		c, _ = n.clients.LoadOrStore(procedure, connect.NewClient[Req, Res](via, n.base+procedure, procedureOptions))
	}
	return c.(*connect.Client[Req, Res])
}

// Open sends the request to server n, and returns the stream of responses.
func (p Download[Req, Res]) Open(ctx context.Context, n *Server, request *Req) (*connect.ServerStreamForClient[Res], error) {
	return p.OpenRequest(ctx, n, connect.NewRequest(request))
}

// OpenRequest starts a stream of responses like the method Open, but takes a request that may have headers.
func (p Download[Req, Res]) OpenRequest(ctx context.Context, n *Server, request *connect.Request[Req]) (*connect.ServerStreamForClient[Res], error) {
	return clientOf[Req, Res](n, n.over(n.http), string(p)).CallServerStream(ctx, request)
}

// Open returns a stream that is aborted when ctx ends.
func (p TwoWay[Req, Res]) Open(ctx context.Context, n *Server) *connect.BidiStreamForClient[Req, Res] {
	stream := clientOf[Req, Res](n, n.over(abort.Client{Next: n.http}), string(p)).CallBidiStream(ctx)
	stream.RequestHeader().Set(abort.Header, "true")
	return stream
}

// AnyFrame is any encoded message, so that all unary procedures share one type of connect.Client.
type AnyFrame = wire.Frame[struct{}]

// Call makes one attempt at server n.
func (p Unary[Req, Res]) Call(ctx context.Context, n *Server, request *Req) (*Res, error) {
	response := new(Res)
	if err := exchange(ctx, clientOf[AnyFrame, AnyFrame](n, n.over(n.http), string(p)), request, response); err != nil {
		return nil, err
	}
	return response, nil
}

// RetryPolicy decides which servers a call is tried on, and how often: Cluster.Ask, Repeat or Once.
type RetryPolicy func(context.Context, func(context.Context, *Server) error) error

// Invoke calls a procedure under a retry policy, and returns the response to the last try.
func Invoke[Req, Res any](ctx context.Context, try RetryPolicy, procedure Unary[Req, Res], request *Req) (response *Res, err error) {
	err = try(ctx, func(ctx context.Context, n *Server) (err error) {
		response, err = procedure.Call(ctx, n, request)
		return err
	})
	return response, err
}

// exchange makes a unary call. It encodes and decodes the messages itself. If that fails, it returns the same error
// codes as the Connect library would.
func exchange(ctx context.Context, c *connect.Client[AnyFrame, AnyFrame], request, response any) error {
	var codec wire.Binary
	encoded, err := codec.Marshal(request)
	if err != nil {
		return connect.NewError(connect.CodeInternal, fmt.Errorf("marshal message: %w", err))
	}
	call := connect.NewRequest(&AnyFrame{Bytes: encoded})
	if key := callkey.Of(ctx); key != "" {
		call.Header().Set(callkey.Header, key)
	}
	answer, err := c.CallUnary(ctx, call)
	if err != nil {
		return err
	}
	if own, ok := response.(*AnyFrame); ok {
		own.Bytes = answer.Msg.Bytes // avoid copying the response
		return nil
	}
	if err := codec.Unmarshal(answer.Msg.Bytes, response); err != nil {
		return connect.NewError(connect.CodeInvalidArgument, fmt.Errorf("unmarshal message: %w", err))
	}
	return nil
}
