package client

import (
	"context"
	"fmt"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/internal/abort"
)

// A node's procedures are functions, not values of connect.Client. Go compiles the methods of every generic
// type that a Client refers to again in each package that uses a Client. With a connect.Client for each
// procedure, that would be 7,000 functions for every package of a user's program.
type (
	unary[Req, Res any]    func(context.Context, *Req) (*Res, error)
	download[Req, Res any] func(context.Context, *Req) (*connect.ServerStreamForClient[Res], error)
	duplex[Req, Res any]   func(context.Context) *connect.BidiStreamForClient[Req, Res]
)

// endpoint says how to reach a node.
type endpoint struct {
	http connect.HTTPClient
	url  string
}

var procedureOptions = connect.WithClientOptions(
	connect.WithCodec(wire.Binary{}),
	connect.WithReadMaxBytes(maxResponse),
	// Compression costs more than it saves between the machines of one site.
	connect.WithAcceptCompression("gzip", nil, nil),
)

func newDownload[Req, Res any](at endpoint, procedure string) download[Req, Res] {
	c := connect.NewClient[Req, Res](at.http, at.url+procedure, procedureOptions)
	return func(ctx context.Context, request *Req) (*connect.ServerStreamForClient[Res], error) {
		return c.CallServerStream(ctx, connect.NewRequest(request))
	}
}

// newDuplex returns a procedure whose streams are aborted when their contexts end.
func newDuplex[Req, Res any](at endpoint, procedure string) duplex[Req, Res] {
	return connect.NewClient[Req, Res](abort.Client{Next: at.http}, at.url+procedure, procedureOptions).CallBidiStream
}

// anyFrame is any encoded message, so that all unary procedures share one type of connect.Client.
type anyFrame = wire.Frame[struct{}]

func newUnary[Req, Res any](at endpoint, procedure string) unary[Req, Res] {
	c := connect.NewClient[anyFrame, anyFrame](at.http, at.url+procedure, procedureOptions)
	return func(ctx context.Context, request *Req) (*Res, error) {
		response := new(Res)
		if err := exchange(ctx, c, request, response); err != nil {
			return nil, err
		}
		return response, nil
	}
}

// exchange makes a unary call. Its errors have the codes that connect gives to a codec's errors.
func exchange(ctx context.Context, c *connect.Client[anyFrame, anyFrame], request, response any) error {
	var codec wire.Binary
	encoded, err := codec.Marshal(request)
	if err != nil {
		return connect.NewError(connect.CodeInternal, fmt.Errorf("marshal message: %w", err))
	}
	answer, err := c.CallUnary(ctx, connect.NewRequest(&anyFrame{Bytes: encoded}))
	if err != nil {
		return err
	}
	if err := codec.Unmarshal(answer.Msg.Bytes, response); err != nil {
		return connect.NewError(connect.CodeInvalidArgument, fmt.Errorf("unmarshal message: %w", err))
	}
	return nil
}
