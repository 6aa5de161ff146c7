package client

import (
	"cmp"
	"context"
	"io"
	"sync"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/event"
)

const (
	filesOffer unary[edriv1.OfferFilesRequest, edriv1.OfferFilesResponse] = edriv1connect.FilesOfferProcedure
	filesRead  unary[edriv1.ReadFileRequest, edriv1.ReadFileResponse]     = edriv1connect.FilesReadProcedure
)

const (
	pieceBytes = 256 << 10
	// piecesAhead is how many pieces of a file are on their way at a time.
	piecesAhead = 4
	// pieceTimeout limits one call. A working node answers within 15 s.
	pieceTimeout = 20 * time.Second
	// holderTimeout is how long a reader waits if nobody offers its file.
	holderTimeout = time.Minute
)

// OfferFiles lets the handlers of a request read its files, until ctx ends. It then returns nil. Gateways call it.
//
// stream is the request's stream, and key its attribute httpfiles. files has the contents by their SHA-256 in
// hex. They are read from several goroutines. OfferFiles outlasts every outage of the cluster, and returns an
// error only if the cluster refuses it or a file cannot be read.
func (c *Client) OfferFiles(ctx context.Context, stream, key string, files map[string]io.ReaderAt) error {
	offering, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	var calls sync.WaitGroup
	var offer func(first bool)
	offer = func(first bool) {
		var buffer []byte
		request := &edriv1.OfferFilesRequest{Stream: stream, Key: key}
		for offering.Err() == nil {
			wish, err := callForFile(offering, c, filesOffer, request)
			request.Id, request.Data = 0, nil
			if err == nil && wish.Id != 0 {
				if first && wish.Offset > 0 { // a small file needs only one waiting call
					first = false
					for range piecesAhead - 1 {
						calls.Go(func() { offer(false) })
					}
				}
				request.Id = wish.Id
				buffer, err = readPiece(buffer, files[wish.Sha256], wish)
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

// readPiece returns the piece that a reader wishes, in the memory of buffer. It is empty if file is nil or too short.
func readPiece(buffer []byte, file io.ReaderAt, wish *edriv1.OfferFilesResponse) ([]byte, error) {
	if file == nil {
		return nil, nil
	}
	size := int(min(wish.Length, pieceBytes))
	if cap(buffer) < size {
		buffer = make([]byte, size)
	}
	n, err := file.ReadAt(buffer[:size], wish.Offset)
	if err == io.EOF {
		err = nil
	}
	return buffer[:n], err
}

// callForFile makes a call of the service Files. It returns an empty response if the cluster is unavailable.
func callForFile[Req, Res any](ctx context.Context, c *Client, p unary[Req, Res], request *Req) (response *Res, _ error) {
	err := c.askLeader(ctx, func(ctx context.Context, n *server) (err error) {
		ctx, cancel := context.WithTimeout(ctx, pieceTimeout)
		defer cancel()
		response, err = p.call(ctx, n, request)
		return err
	})
	if err == nil || !retryable(event.CodeOf(err)) || c.ctx.Err() != nil {
		return response, err
	}
	select {
	case <-ctx.Done():
		return nil, err
	case <-time.After(maxReadWait):
		return new(Res), nil
	}
}

// OpenFile reads an uploaded file from the gateway that holds it. Handlers use managers.File.Open, which
// calls OpenFile and checks the digest. Close the reader when done.
//
// subscription has delivered the request, and key is the request's attribute httpfiles. The reader reads
// 1 MiB ahead. It fails with unavailable if nobody offers the file for a minute.
func (c *Client) OpenFile(ctx context.Context, subscription, key, sha256 string, size int64) io.ReadCloser {
	r := &fileReader{client: c, subscription: subscription, key: key, sha256: sha256, size: size}
	r.ctx, r.cancel = context.WithCancel(ctx)
	return r
}

// fileReader reads the pieces of a file in order.
type fileReader struct {
	client                    *Client
	subscription, key, sha256 string
	size                      int64
	ctx                       context.Context
	cancel                    context.CancelFunc

	asked   int64        // up to where pieces were asked for
	pending []chan piece // in the file's order; each has a goroutine that ends with ctx
	piece                // the rest of the present piece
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
	n := copy(p, r.data)
	r.data = r.data[n:]
	return n, nil
}

// Close implements io.Closer. It ends a Read that waits.
func (r *fileReader) Close() error {
	r.cancel()
	return nil
}

// fetch reads one piece. A node may give it in several parts.
func (r *fileReader) fetch(offset, length int64) piece {
	var data []byte
	for since := time.Now(); int64(len(data)) < length; {
		have := int64(len(data))
		response, err := callForFile(r.ctx, r.client, filesRead, &edriv1.ReadFileRequest{
			Subscription: r.subscription, Key: r.key, Sha256: r.sha256, Offset: offset + have, Length: uint32(length - have),
		})
		switch {
		case err != nil:
			return piece{err: err}
		case len(response.Data) > 0 && data == nil:
			data, since = response.Data, time.Now()
		case len(response.Data) > 0:
			data, since = append(data, response.Data...), time.Now()
		case time.Since(since) > holderTimeout:
			return piece{err: event.Errorf(event.CodeUnavailable, "no gateway has offered the file for %v; the client must send it again", holderTimeout)}
		}
	}
	return piece{data: data}
}
