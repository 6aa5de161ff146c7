package api

import (
	"bytes"
	"context"
	"errors"
	"time"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
	origins "github.com/edri-io/edri/internal/origin"
	"github.com/edri-io/edri/log"
)

func addRead(t *table) {
	serverStream(t, edriv1connect.EventsReadProcedure, (*service).read, filtered.unaudited(onlyReads))
	serverStream(t, edriv1connect.EventsTailProcedure, (*service).tail, filtered.unaudited(onlyReads))
}

func (s *service) read(ctx context.Context, r *connect.Request[readFrame], stream *connect.ServerStream[responseFrame]) error {
	scan, err := s.begin(ctx, r, false)
	if err != nil {
		return err
	}
	return s.copyEvents(ctx, scan, func(response []byte) error {
		return stream.Send(&responseFrame{Bytes: response})
	})
}

func (s *service) tail(ctx context.Context, r *connect.Request[readFrame], stream *connect.ServerStream[responseFrame]) error {
	scan, err := s.begin(ctx, r, true)
	if err != nil {
		return err
	}
	return s.copyEvents(ctx, scan, func(response []byte) error {
		return stream.Send(&responseFrame{Bytes: response})
	})
}

// begin decodes the request, waits until the node is fresh enough, and returns
// the read at its beginning.
func (s *service) begin(ctx context.Context, r *connect.Request[readFrame], tail bool) (*scan, error) {
	request, err := r.Msg.Message()
	if err != nil {
		return nil, invalid(err)
	}
	begun, err := s.beginScan(ctx, callerOf(ctx), request, tail)
	if err != nil {
		return nil, err
	}
	begun.required, err = requiredRights(r.Header())
	if err != nil || begun.search == nil {
		return begun, err
	}
	strict := r.Header().Get(filter.StrictHeader)
	if strict == "true" || strict == "" && !tail && readsLikeAnExport(request) {
		begun.search.where = begun.search.where.Strict()
	}
	return begun, nil
}

// readsLikeAnExport recognizes the reads of an export by an older command line. That export cannot ask
// for a strict where, but its filter must keep its meaning.
func readsLikeAnExport(r *edriv1.ReadRequest) bool {
	return r.Progress && r.From != 0 && len(r.Epoch) > 0 && r.Limit == 0 && !r.Reverse &&
		r.Consistency == edriv1.Consistency_CONSISTENCY_LINEARIZABLE
}

// beginScan begins a read that leaves out hidden events; from the zero caller none is hidden.
func (s *service) beginScan(ctx context.Context, reader caller, request *edriv1.ReadRequest, tail bool) (*scan, error) {
	if _, err := newQuery(request); err != nil {
		return nil, err // before the wait
	}
	if _, err := newSearch(request.Where, s.cfg.Node.Now()); err != nil {
		return nil, err
	}
	fresh, err := newFreshness(request.Consistency, request.MinPosition)
	if err != nil {
		return nil, err
	}
	if tail && request.Cursor == "" { // it may begin before the cluster does
		if err := s.untilCutOff(ctx, s.cfg.Node.AwaitCluster); err != nil {
			return nil, err
		}
	}
	if request.Cursor != "" || len(request.Epoch) > 0 {
		if err := s.await(ctx, freshness{}); err != nil {
			return nil, err // a node without its state does not know the epoch
		}
	}
	if err := s.checkEpoch(request.Epoch); err != nil {
		return nil, err // before a wait for a position that this epoch may never have
	}
	if request.Cursor != "" {
		reached, err := s.reached(request.Cursor)
		if err != nil {
			return nil, err
		}
		fresh.min = max(fresh.min, reached)
	}
	if err := s.await(ctx, fresh); err != nil {
		return nil, err
	}
	request, quiet, err := s.restrictRead(reader, request)
	if err != nil {
		return nil, err
	}
	begun, err := newScan(s.cfg.Node, request, tail)
	if err == nil {
		begun.reader = reader
	}
	if err == nil && (request.Cursor != "" || request.From != 0) {
		err = begun.warnOfGaps()
	}
	if err == nil && quiet {
		begun.warning = ""
	}
	return begun, err
}

// checkEpoch refuses a read that is meant for another epoch than the cluster's; empty: any.
func (s *service) checkEpoch(want []byte) error {
	if len(want) == 0 {
		return nil
	}
	if epoch := s.epoch(); !bytes.Equal(want, epoch[:]) {
		return event.Errorf(event.CodeEpochChanged, "the read is for epoch %x, but the cluster has epoch %s", want, epoch)
	}
	return nil
}

// reached returns the position up to which the journal was there when a cursor
// was made, perhaps on a node that is further than this one: without it a read
// that goes on here would leave out the events between.
func (s *service) reached(cursor string) (event.Position, error) {
	c, err := log.ParseCursor(filter.JournalCursor(cursor), s.epoch())
	if err != nil {
		return 0, err
	}
	if c.Reverse {
		return max(c.Position, 1) - 1, nil
	}
	return c.Position, nil
}

// copyEvents sends the events that the scan finds, as ReadResponses, until it is over.
// Each is put together from the journal's bytes while the batch's view is open, and
// sent when it is closed.
func (s *service) copyEvents(ctx context.Context, scan *scan, send func(response []byte) error) error {
	ctx, cancel := s.untilStop(ctx)
	defer cancel()
	var last time.Time // that something was sent
	deliver := send
	send = func(response []byte) error {
		last = time.Now()
		return deliver(response)
	}
	var response []byte
	for sent := 0; ; sent++ {
		response = response[:0]
		events, caughtUp, err := s.batch(ctx, scan, func(r *log.Record) (int, error) {
			before := len(response)
			response = wire.AppendResponseEvent(response, uint64(r.Position), uint64(r.Revision), r.Stream, r.Stamp, r.Event, traces(r))
			return len(response) - before, nil
		})
		if err != nil {
			return err
		}
		s.metrics.eventsRead.Add(float64(events))
		// A tail that is often woken for nothing never waits long enough in follow to say how far it is.
		due := scan.tail && time.Since(last) >= scan.patience(s.progress)
		if events > 0 || sent == 0 || scan.over() || !caughtUp || !scan.tail || due || scan.hasWhereWarnings() {
			response = scan.appendProgress(response)
			if sent == 0 {
				response = wire.AppendResponseEnd(response, uint64(scan.end()))
			}
			if err := send(response); err != nil {
				return err
			}
		}
		if scan.over() {
			return nil
		}
		if err := ctx.Err(); err != nil {
			return s.whyEnded(err)
		}
		if caughtUp {
			if err := s.follow(ctx, scan, func() error { return send(scan.appendProgress(nil)) }); err != nil {
				return err
			}
		}
	}
}

// traces returns the fields of a RecordedEvent that tell where it came from.
func traces(r *log.Record) []byte {
	fields := wire.Traces(r.Actor, uint64(r.Cause))
	if r.Origin == "" {
		return fields
	}
	return wire.AppendOrigin(fields, origins.Text(r.Origin), origins.Route(r.Origin))
}

// whyEnded is the error of a stream whose context has ended.
func (s *service) whyEnded(err error) error {
	if s.cfg.Lifetime.Err() != nil && errors.Is(err, context.Canceled) {
		return event.Errorf(event.CodeUnavailable, "the node is stopping")
	}
	return err
}
