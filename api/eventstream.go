package api

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/sse"
	"github.com/edri-io/edri/log"
)

// wantsEventStream reports whether a request asks to follow the history as server-sent events.
func wantsEventStream(r *http.Request) bool {
	if r.Method != http.MethodGet || !strings.Contains(r.Header.Get("Accept"), sse.MediaType) {
		return false
	}
	follow, _ := strconv.ParseBool(r.URL.Query().Get("follow")) // getEvents refuses other words
	return follow
}

// refuseRoute answers with a problem. An EventSource gives up for good at any status but 200. So if a
// retry may succeed, it gets a stream that ends at once, and reconnects.
func refuseRoute(w http.ResponseWriter, r *http.Request, p problem) {
	if p.Status != http.StatusServiceUnavailable || !wantsEventStream(r) {
		writeProblem(w, p)
		return
	}
	sse.SetHeader(w.Header())
	w.Header().Set(codeHeader, string(p.Code))
	_, _ = w.Write(sse.AppendGreeting(nil, sse.ID{})) // a caller who is gone needs no answer
}

// writeEventStream follows the history as server-sent events. An error after the greeting just ends
// the stream: the browser reconnects with its last id, and learns then if the error lasts.
func (s *eventRoutes) writeEventStream(w http.ResponseWriter, r *http.Request, request *edriv1.ReadRequest) error {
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
		return sse.SearchID{ID: sse.ID{Epoch: scan.epoch, Position: p}, Began: scan.began()}
	}
	var first []byte
	if reset != "" {
		first = sse.AppendReset(nil, at(scan.looked), reset) // before any message that moves the id past the gap
	}
	if scan.warning != "" {
		first = sse.AppendWarning(first, scan.takeWarning())
	}
	sse.SetHeader(w.Header())
	first = sse.AppendGreeting(first, at(scan.looked))
	format := textFormat{
		record: func(dst []byte, r *log.Record) ([]byte, error) {
			e, err := decodeRecord(r)
			if err != nil {
				return dst, err
			}
			return sse.AppendEvent(dst, at(r.Position), &e), nil
		},
		progress: func(dst []byte) []byte {
			if scan.warning != "" {
				dst = sse.AppendWarning(dst, scan.takeWarning())
			}
			for _, warning := range scan.takeWhereWarnings() {
				dst = fmt.Appendf(dst, ": %s\n", warning) // a comment, since simple readers take all data for events
			}
			return sse.AppendID(dst, at(scan.looked))
		},
	}
	if s.park(w, r, scan, format, first) {
		return nil
	}
	_, _ = w.Write(first) // else the next write fails too
	if _, err := s.writeText(ctx, w, scan, format); err != nil {
		s.failures.public(ctx, err) // logged there if it is internal
	}
	return nil
}

// tailAfter begins a tail after the id last, or as the request says if that is empty. If events after
// the id cannot be had, the tail begins at the journal's end, and reset says why.
func (s *eventRoutes) tailAfter(ctx context.Context, request *edriv1.ReadRequest, last string) (tail *scan, reset event.Code, err error) {
	if last == "" {
		tail, err = s.service.beginScan(ctx, callerOf(ctx), request, true)
		return tail, "", err
	}
	parsed, wrong := sse.ParseSearchID(last)
	id := parsed.ID
	// The id may be of a node that is ahead of this one.
	if err := s.await(ctx, freshness{linearizable: id.Epoch != s.epoch() || id.Position > s.last()}); err != nil {
		return nil, "", err
	}
	after := func(p event.Position) (*scan, error) {
		request.Cursor, request.From = "", uint64(p)+1
		tail, err := s.service.beginScan(ctx, callerOf(ctx), request, true)
		if err != nil {
			return nil, err
		}
		return tail, tail.countFrom(parsed.Began)
	}
	skipped := event.Position(max(request.From, 1) - 1) // the greeting's id, even beyond the journal's end
	switch {
	case wrong == nil && id.Epoch != s.epoch():
		reset = event.CodeEpochChanged
	case wrong != nil || id.Position > max(s.last(), skipped):
		reset = event.CodeInvalid
	default:
		if tail, err = after(max(id.Position, skipped)); event.CodeOf(err) != event.CodeCompacted {
			return tail, "", err
		}
		reset = event.CodeCompacted
	}
	tail, err = after(s.last())
	return tail, reset, err
}
