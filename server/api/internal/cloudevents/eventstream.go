package cloudevents

import (
	"cmp"
	"context"
	"fmt"
	"net/http"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/sse"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/reading"
)

// writeEventStream follows the history as server-sent events. An error after the greeting just ends
// the stream: the browser reconnects with its last id, and learns then if the error lasts.
func (s *Routes) writeEventStream(w http.ResponseWriter, r *http.Request, request *edriv1.ReadRequest) error {
	ctx := r.Context()
	if request.Limit != 0 || request.To != 0 {
		return event.Errorf(event.CodeInvalid, "limit and to: server-sent events have no end, since a browser would reconnect; leave both out")
	}
	last := r.URL.Query().Get("last")
	if _, err := sse.ParseSearchID(last); last != "" && err != nil {
		return err
	}
	scan, reset, err := s.tailAfter(ctx, request, cmp.Or(r.Header.Get("Last-Event-ID"), last))
	if err != nil {
		return err
	}
	at := func(p event.Position) sse.SearchID {
		return sse.SearchID{ID: sse.ID{Epoch: scan.Epoch, Position: p}, Accepted: scan.AcceptedAfter(p), Began: scan.Began()}
	}
	var first []byte
	if reset != "" {
		first = sse.AppendReset(nil, at(scan.Looked), reset) // before any message that moves the id past the gap
	}
	if scan.Warning != "" {
		first = sse.AppendWarning(first, scan.TakeWarning())
	}
	sse.SetHeader(w.Header())
	first = sse.AppendGreeting(first, at(scan.Looked))
	format := textFormat{
		record: func(dst []byte, r *log.Record) ([]byte, error) {
			e, err := decodeRecord(r)
			if err != nil {
				return dst, err
			}
			return sse.AppendEvent(dst, at(r.Position), &e), nil
		},
		progress: func(dst []byte) []byte {
			if scan.Warning != "" {
				dst = sse.AppendWarning(dst, scan.TakeWarning())
			}
			for _, warning := range scan.TakeWhereWarnings() {
				dst = fmt.Appendf(dst, ": %s\n", warning) // a comment, since simple readers take all data for events
			}
			return sse.AppendID(dst, at(scan.Looked))
		},
	}
	if s.park(w, r, scan, format, first) {
		return nil
	}
	_, _ = w.Write(first) // else the next write fails too
	if _, err := s.writeText(ctx, w, scan, format); err != nil {
		s.Failures.Public(ctx, err) // logged there if it is internal
	}
	return nil
}

// tailAfter begins a tail after the id last, or as the request says if that is empty. If events after
// the id cannot be had, the tail begins at the journal's end, and reset says why.
func (s *Routes) tailAfter(ctx context.Context, request *edriv1.ReadRequest, last string) (tail *reading.Scan, reset event.Code, err error) {
	if last == "" {
		tail, err = reading.BeginScan(ctx, s.Service, auth.CallerOf(ctx), request, true)
		if err != nil {
			return nil, "", err
		}
		return tail, "", tail.CheckTail()
	}
	parsed, wrong := sse.ParseSearchID(last)
	id := parsed.ID
	// The id may be of a node that is ahead of this one.
	if err := s.Await(ctx, backend.Freshness{Linearizable: id.Epoch != s.Epoch() || id.Position > s.Last()}); err != nil {
		return nil, "", err
	}
	after := func(p, accepted event.Position) (*reading.Scan, error) {
		request.Cursor, request.From = "", uint64(p)+1
		tail, err := reading.BeginScanAccepting(ctx, s.Service, auth.CallerOf(ctx), request, true, accepted)
		if err != nil {
			return nil, err
		}
		return tail, tail.CountFrom(parsed.Began)
	}
	skipped := event.Position(max(request.From, 1) - 1) // the greeting's id, even beyond the journal's end
	switch {
	case wrong == nil && id.Epoch != s.Epoch():
		reset = event.CodeEpochChanged
	case wrong != nil || id.Position > max(s.Last(), skipped):
		reset = event.CodeInvalid
	default:
		if tail, err = after(max(id.Position, skipped), parsed.Accepted); event.CodeOf(err) != event.CodeCompacted {
			return tail, "", err
		}
		reset = event.CodeCompacted
	}
	tail, err = after(s.Last(), reading.AllLosses)
	return tail, reset, err
}
