package eventapi

import (
	"context"
	"time"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/internal/format/readrights"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/server/api/internal/apierror"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/reading"
	"github.com/edri-io/edri/server/api/internal/rpc"
)

type (
	readFrame     = wire.Frame[edriv1.ReadRequest]
	responseFrame = wire.Frame[edriv1.ReadResponse]
)

func registerRead(t *rpc.Table) {
	rpc.ServerStream(t, rpcnames.EventsReadProcedure, read, auth.Filtered.Unaudited(auth.OnlyReads))
	rpc.ServerStream(t, rpcnames.EventsTailProcedure, tail, auth.Filtered.Unaudited(auth.OnlyReads))
}

func read(ctx context.Context, s *backend.Service, r *connect.Request[readFrame], stream *connect.ServerStream[responseFrame]) error {
	scan, err := begin(ctx, s, r, false)
	if err != nil {
		return err
	}
	return copyEvents(ctx, s, scan, func(response []byte) error {
		return stream.Send(&responseFrame{Bytes: response})
	})
}

func tail(ctx context.Context, s *backend.Service, r *connect.Request[readFrame], stream *connect.ServerStream[responseFrame]) error {
	scan, err := begin(ctx, s, r, true)
	if err != nil {
		return err
	}
	return copyEvents(ctx, s, scan, func(response []byte) error {
		return stream.Send(&responseFrame{Bytes: response})
	})
}

// begin decodes the request, waits until the node is fresh enough, and returns
// the read at its beginning.
func begin(ctx context.Context, s *backend.Service, r *connect.Request[readFrame], tail bool) (*reading.Scan, error) {
	request, err := r.Msg.Message()
	if err != nil {
		return nil, apierror.Invalid(err)
	}
	var begun *reading.Scan
	if r.Header().Get(readrights.Header) == "" {
		begun, err = reading.BeginScan(ctx, s, auth.CallerOf(ctx), request, tail)
	} else { // the reader names the permissions that it needs
		begun, err = reading.BeginScanAccepting(ctx, s, auth.CallerOf(ctx), request, tail, reading.AllLosses)
	}
	if err != nil {
		return nil, err
	}
	begun.Required, err = auth.RequiredRights(r.Header())
	if err != nil || begun.Search == nil {
		return begun, err
	}
	if r.Header().Get(filter.StrictHeader) == "true" {
		begun.Search.Where = begun.Search.Where.Strict()
	}
	if r.Header().Get(filter.LenientHeader) == "true" {
		begun.Search.Refuses = false
		return begun, nil
	}
	return begun, begun.CheckTail()
}

// copyEvents sends the events that the scan finds, as ReadResponses, until it is over.
// Each is put together from the journal's bytes while the batch's view is open, and
// sent when it is closed.
func copyEvents(ctx context.Context, s *backend.Service, scan *reading.Scan, send func(response []byte) error) error {
	ctx, cancel := s.UntilStop(ctx)
	defer cancel()
	var last time.Time // that something was sent
	deliver, stream := send, rpc.ResponseOf(ctx)
	send = func(response []byte) error {
		last = time.Now()
		return s.Readers.Send(stream, cap(response), func() error { return deliver(response) })
	}
	var response []byte
	for sent := 0; ; sent++ {
		if sent > 0 {
			auth.FlowOf(ctx).Await(ctx) // otherwise the send would wait for the rate limit, and count as a stall
		}
		response = response[:0]
		events, caughtUp, err := reading.NextBatch(ctx, s, scan, func(r *log.Record) (int, error) {
			before := len(response)
			response = wire.AppendResponseEvent(response, uint64(r.Position), uint64(r.Revision), r.Stream, r.Stamp, r.Event, reading.Traces(r))
			return len(response) - before, nil
		})
		if err != nil {
			return err
		}
		s.Metrics.EventsRead.Add(float64(events))
		// A tail that is often woken for nothing never waits long enough in follow to say how far it is.
		due := scan.Tail && time.Since(last) >= scan.Patience(s.Progress)
		if events > 0 || sent == 0 || scan.Over() || !caughtUp || !scan.Tail || due || scan.HasWhereWarnings() {
			response = scan.AppendProgress(response)
			if sent == 0 {
				response = wire.AppendResponseEnd(response, uint64(scan.End()))
			}
			if err := send(response); err != nil {
				return err
			}
		}
		if scan.Over() {
			return sendLastWarning(scan, send)
		}
		if err := ctx.Err(); err != nil {
			return s.WhyEnded(err)
		}
		if cap(response) > backend.SmallBatch && (caughtUp || s.Readers.IsTight()) {
			response = nil // a tail may sleep for long
		}
		if caughtUp {
			if err := reading.Follow(ctx, s, scan, func() error { return send(scan.AppendProgress(nil)) }); err != nil {
				return err
			}
		}
	}
}

// sendLastWarning uses a response of its own, because clients report a response's warning before its events.
func sendLastWarning(scan *reading.Scan, send func(response []byte) error) error {
	if err := scan.WarnAtEnd(); err != nil || scan.Warning == "" {
		return err
	}
	return send(scan.AppendProgress(nil))
}
