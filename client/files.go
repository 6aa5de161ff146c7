package client

import (
	"cmp"
	"context"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/client/internal/rpcerr"
	"github.com/edri-io/edri/client/internal/transport"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/internal/worker/foreign"
)

// Messages with file data are passed as raw bytes (anyFrame), which saves a copy and an allocation.
const (
	filesOffer nodes.Unary[nodes.AnyFrame, edriv1.OfferFilesResponse] = rpcnames.FilesOfferProcedure
	filesRead  nodes.Unary[edriv1.ReadFileRequest, nodes.AnyFrame]    = rpcnames.FilesReadProcedure
)

const (
	// pieceBytes is how much of a file one call transfers. It is large, because each call costs CPU time.
	pieceBytes = 1 << 20
	// slowPieceBytes is how much of a file one call requests after an earlier transfer has timed out.
	slowPieceBytes = 256 << 10
	// piecesAhead is how many pieces of a file are requested concurrently.
	piecesAhead = 4
	// pieceTimeout limits the call that transfers one piece of a file. A working node answers within 15 s.
	pieceTimeout = 20 * time.Second
	// holderTimeout is how long a file's reader waits if no gateway offers the file (see OfferFiles).
	holderTimeout = time.Minute
)

// OfferFiles lets the handlers of a request read the request's uploaded files, until ctx ends. It then returns nil.
// Gateways call it.
//
// Pass the request's stream, and the value of its httpfiles attribute as the key. The map holds each file under its
// SHA-256 in hex. OfferFiles reads the files from several goroutines. It keeps retrying during an outage of the
// cluster, and returns an error only if the cluster refuses it or a file cannot be read.
func (c *Client) OfferFiles(ctx context.Context, stream, key string, files map[string]io.ReaderAt) error {
	offering, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	var calls sync.WaitGroup
	line := &fileTransfer{client: c}
	var offer func(first bool)
	offer = func(first bool) {
		var buffer []byte
		var encoded nodes.AnyFrame
		request := &edriv1.OfferFilesRequest{Stream: stream, Key: key}
		for offering.Err() == nil {
			var wanted *edriv1.OfferFilesResponse
			var err error
			if encoded.Bytes, err = (wire.Binary{}).MarshalAppend(encoded.Bytes[:0], request); err == nil {
				wanted, err = callForFile(offering, line, filesOffer, &encoded)
			}
			request.Id, request.Data = 0, nil
			if err == nil && wanted.Id == 0 { // no reader is waiting, so free the buffers
				buffer, encoded.Bytes = nil, nil
			} else if err == nil {
				if first && wanted.Offset > 0 {
					// The file has several pieces, so serve them concurrently. A small file needs only one call.
					first = false
					for range piecesAhead - 1 {
						calls.Go(func() { offer(false) })
					}
				}
				request.Id = wanted.Id
				buffer, err = readPiece(buffer, files[wanted.Sha256], wanted)
				request.Data = buffer
			}
			if err != nil {
				stop(err)
			}
		}
	}
	offer(true)
	calls.Wait()
	if ctx.Err() != nil {
		return nil
	}
	return context.Cause(offering)
}

// readPiece returns the piece of the file that a reader requested, and reuses the given buffer. The piece is empty if
// the file is nil or too short.
func readPiece(buffer []byte, file io.ReaderAt, wanted *edriv1.OfferFilesResponse) ([]byte, error) {
	if file == nil {
		return nil, nil
	}
	size := int(min(wanted.Length, pieceBytes))
	if cap(buffer) < size {
		buffer = make([]byte, size)
	}
	n, err := file.ReadAt(buffer[:size], wanted.Offset)
	if err == io.EOF {
		err = nil
	}
	return buffer[:n], err
}

// fileTransfer is the state that is shared by the calls of one OfferFiles or OpenFile.
type fileTransfer struct {
	client *Client
	slow   atomic.Bool // the network may be too slow for large frames and pieces
}

// callForFile makes a call of the service Files. It returns an empty response if the cluster is unavailable.
func callForFile[Req, Res any](ctx context.Context, l *fileTransfer, p nodes.Unary[Req, Res], request *Req) (response *Res, _ error) {
	c := l.client
	err := c.cluster.AskLeader(ctx, func(ctx context.Context, n *nodes.Server) (err error) {
		ctx, cancel := context.WithTimeout(ctx, pieceTimeout)
		defer cancel()
		if !l.slow.Load() {
			ctx = transport.InBulk(ctx)
		}
		if response, err = p.Call(ctx, n, request); err != nil && transport.WasSilent(err) {
			l.slow.Store(true)
		}
		return err
	})
	if err == nil || !rpcerr.Retryable(event.CodeOf(err)) || c.cluster.Life.Err() != nil {
		return response, err
	}
	select {
	case <-ctx.Done():
		return nil, err
	case <-time.After(nodes.MaxReadWait):
		return new(Res), nil
	}
}

// OpenFile reads an uploaded file from the gateway that holds it. Handlers use managers.File.Open, which
// calls OpenFile and checks the digest. Close the reader when done.
//
// Pass the subscription that delivered the request, and the value of the request's httpfiles attribute as the key. The
// reader reads 4 MiB ahead. It fails with not_found or unavailable if nobody offers the file for a minute.
func (c *Client) OpenFile(ctx context.Context, subscription, key, sha256 string, size int64) io.ReadCloser {
	r := &fileReader{line: fileTransfer{client: c}, subscription: subscription, key: key, sha256: sha256, size: size}
	r.ctx, r.cancel = context.WithCancel(ctx)
	r.progress = foreign.Progress(ctx)
	return r
}

// fileReader reads the pieces of a file in order.
type fileReader struct {
	line                      fileTransfer
	progress                  func() // restarts the handler's timeout; nil outside a handler
	subscription, key, sha256 string
	size                      int64
	ctx                       context.Context
	cancel                    context.CancelFunc

	asked int64 // offset of the next piece to request
	// pending has a result channel for each requested piece, in the file's order. Each piece is fetched by its own
	// goroutine, which stops when ctx ends.
	pending []chan piece
	piece   // the unread part of the current piece
}

type piece struct {
	data []byte
	err  error
}

// Read implements io.Reader.
func (r *fileReader) Read(p []byte) (int, error) {
	if len(r.data) == 0 && r.err == nil {
		for len(r.pending) < piecesAhead && r.asked < r.size {
			arrived, offset, length := make(chan piece, 1), r.asked, min(pieceBytes, r.size-r.asked)
			go func() { arrived <- r.fetch(offset, length) }()
			r.pending, r.asked = append(r.pending, arrived), offset+length
		}
		if len(r.pending) == 0 {
			return 0, io.EOF
		}
		r.piece, r.pending = <-r.pending[0], r.pending[1:]
	}
	if err := cmp.Or(r.err, context.Cause(r.ctx)); err != nil {
		return 0, err
	}
	if r.progress != nil {
		r.progress()
	}
	n := copy(p, r.data)
	r.data = r.data[n:]
	return n, nil
}

// Close implements io.Closer. It ends a Read that waits.
func (r *fileReader) Close() error {
	r.cancel()
	return nil
}

// fetch reads one piece of the file. That may take several calls, because a node may return fewer bytes than
// requested.
func (r *fileReader) fetch(offset, length int64) piece {
	var data []byte
	for since := time.Now(); int64(len(data)) < length; {
		have, most := int64(len(data)), length
		if r.line.slow.Load() {
			most = slowPieceBytes
		}
		response, err := callForFile(r.ctx, &r.line, filesRead, &edriv1.ReadFileRequest{
			Subscription: r.subscription, Key: r.key, Sha256: r.sha256, Offset: offset + have, Length: uint32(min(length-have, most)),
		})
		var part []byte
		if err == nil {
			_, _, part, err = wire.CutPiece(response.Bytes)
		}
		switch {
		case err != nil:
			return piece{err: err}
		case len(part) > 0 && data == nil:
			data, since = part, time.Now()
		case len(part) > 0:
			data, since = append(data, part...), time.Now()
		case time.Since(since) > holderTimeout:
			return piece{err: event.Errorf(event.CodeUnavailable, "no gateway has offered the file for %v; the client must send it again", holderTimeout)}
		default:
			r.line.slow.Store(true)
		}
	}
	return piece{data: data}
}
