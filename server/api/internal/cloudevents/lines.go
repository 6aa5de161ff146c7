package cloudevents

import (
	"context"
	"net/http"
	"strconv"
	"sync"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/reading"
	"github.com/edri-io/edri/server/api/internal/rpc"
)

// textFormat is how a read is written as text.
type textFormat struct {
	record func(dst []byte, r *log.Record) ([]byte, error)
	// progress appends how far the scan has looked.
	progress func(dst []byte) []byte
}

// MarkEndHeader asks for the member "end" in the lines of cursors. It is no parameter, because a client
// must be able to send it to a node that does not know it.
const MarkEndHeader = "Edri-Mark-End"

// writeLines writes an event a line, and with cursors a line {"cursor":"…"} after each batch. An
// error after the first line can only be told by breaking off, so that nobody takes a part for the whole.
func (s *Routes) writeLines(w http.ResponseWriter, r *http.Request, scan *reading.Scan, cursors bool) error {
	w.Header().Set("Content-Type", MediaNDJSON)
	w.Header().Set("Trailer", CursorHeader)
	rpc.Unbuffered(w.Header())
	markEnd, _ := strconv.ParseBool(r.Header.Get(MarkEndHeader)) // a header that is missing is false
	if !markEnd {                                                // SDKs do not see the header
		scan.TakeWarning()
	}
	out := w
	if !r.ProtoAtLeast(1, 1) && !scan.Tail {
		out = &openLineWriter{ResponseWriter: w, last: scan.Over}
	}
	begun, err := s.writeText(r.Context(), out, scan, textFormat{
		record: func(dst []byte, r *log.Record) ([]byte, error) {
			dst, err := appendJSON(dst, r)
			return append(dst, '\n'), err
		},
		progress: func(dst []byte) []byte {
			if !cursors {
				return dst
			}
			dst = event.AppendQuoted(append(dst, `{"cursor":`...), scan.Cursor())
			if markEnd {
				dst = strconv.AppendBool(append(dst, `,"end":`...), scan.Over())
			}
			if scan.Warning != "" {
				dst = event.AppendQuoted(append(dst, `,"warning":`...), scan.TakeWarning())
			}
			return append(appendWhereWarnings(dst, scan.TakeWhereWarnings()), lineEnd...)
		},
	})
	switch {
	case err == nil:
		w.Header().Set(CursorHeader, scan.Cursor())
		if scan.Warning != "" {
			w.Header().Set(http.TrailerPrefix+warningHeader, scan.Warning)
		}
		for _, warning := range scan.TakeWhereWarnings() {
			w.Header().Add(http.TrailerPrefix+WhereWarningHeader, warning)
		}
	case !begun:
		w.Header().Del("Trailer")
	default:
		s.Failures.Public(r.Context(), err) // logged there if it is internal
		panic(http.ErrAbortHandler)
	}
	return err
}

// lineEnd ends each line of JSON.
const lineEnd = "}\n"

// openLineWriter holds back the end of the latest line until more follows, or the read is over. An answer
// in HTTP/1.0, which nginx speaks by default, ends with its connection. So only a line that is not
// JSON shows that the answer was cut. That works also if the node is killed.
type openLineWriter struct {
	http.ResponseWriter
	last func() bool // reports whether no write follows the current one
	held string
}

// Write implements io.Writer. It takes whole lines.
func (w *openLineWriter) Write(lines []byte) (int, error) {
	text := append([]byte(w.held), lines...)
	if len(text) > 0 && !w.last() {
		text, w.held = text[:len(text)-len(lineEnd)], lineEnd
	}
	if _, err := w.ResponseWriter.Write(text); err != nil {
		return 0, err
	}
	return len(lines), nil
}

// Unwrap is for http.ResponseController.
func (w *openLineWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// writeText writes until the scan is over, the node stops or the caller's credential ends. A tail
// without events writes its progress from time to time. begun: the header was sent.
func (s *Routes) writeText(ctx context.Context, w http.ResponseWriter, scan *reading.Scan, format textFormat) (begun bool, err error) {
	ctx, cancel := s.UntilStop(ctx)
	defer cancel()
	t := &textRead{routes: s, scan: scan, format: format, stream: rpc.ResponseOf(ctx), write: func(text []byte) error {
		if _, err := w.Write(text); err != nil {
			return err
		}
		return http.NewResponseController(w).Flush()
	}}
	for err == nil {
		if err = t.catchUp(ctx); err != nil || scan.Over() {
			break
		}
		err = reading.Follow(ctx, s.Service, scan, func() error { return t.send(ctx, nil) })
		if ctx.Err() != nil {
			err = context.Cause(ctx)
		}
	}
	return !t.sent.IsZero(), err
}

// textBuffers spare a tail that sleeps the memory of its largest batch.
var textBuffers = sync.Pool{New: func() any { return new([]byte) }}

// textRead is a read that is written as text.
type textRead struct {
	routes *Routes
	scan   *reading.Scan
	format textFormat
	stream backend.WriteDeadliner // to which write writes
	write  func(text []byte) error
	sent   time.Time // the last text; zero: none
}

// catchUp writes until the scan is over, or a tail has looked at all events.
func (t *textRead) catchUp(ctx context.Context) error {
	buffer := textBuffers.Get().(*[]byte)
	defer textBuffers.Put(buffer)
	for {
		text := (*buffer)[:0]
		if t.routes.Readers.IsTight() {
			text = nil // a small batch must not keep a large buffer
		}
		events, caughtUp, err := reading.NextBatch(ctx, t.routes.Service, t.scan, func(r *log.Record) (n int, err error) {
			before := len(text)
			text, err = t.format.record(text, r)
			return len(text) - before, err
		})
		*buffer = text
		if err == nil {
			err = t.scan.WarnAtEnd()
		}
		searching := t.scan.Search != nil && !caughtUp || t.scan.HasWhereWarnings()
		if err == nil && (events > 0 || searching || t.scan.Over() || time.Since(t.sent) >= t.routes.Progress) {
			t.routes.Metrics.EventsRead.Add(float64(events))
			err = t.send(ctx, text)
		}
		switch {
		case err != nil || t.scan.Over():
			return err
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case caughtUp:
			return nil
		}
	}
}

// send writes a text and the progress, if the caller may still read.
func (t *textRead) send(ctx context.Context, text []byte) error {
	if !t.sent.IsZero() {
		auth.FlowOf(ctx).Await(ctx)
	}
	if err := auth.CallerOf(ctx).StillNeeds(); err != nil {
		return err
	}
	t.sent = time.Now()
	text = t.format.progress(text)
	return t.routes.Readers.Send(t.stream, cap(text), func() error { return t.write(text) })
}

// appendWhereWarnings appends a member to the JSON object of a cursor, if there are warnings.
func appendWhereWarnings(dst []byte, warnings []string) []byte {
	if len(warnings) == 0 {
		return dst
	}
	before := `,"where_warnings":[`
	for _, warning := range warnings {
		dst = event.AppendQuoted(append(dst, before...), warning)
		before = ","
	}
	return append(dst, ']')
}

// A read from a deleted position fails with compacted. A caller who names no position, but a stream or a
// time, gets the events that are left and a warning. So does a read of which only some next events are deleted.

// warningHeader has that warning in an answer over plain HTTP.
const warningHeader = "Edri-Warning"

// WhereWarningHeader has the warnings about a where. They travel apart from the warning of missing events,
// because programs take that warning for a gap.
const WhereWarningHeader = "Edri-Where-Warning"
