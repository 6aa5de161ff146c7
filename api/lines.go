package api

import (
	"context"
	"net/http"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
)

// textFormat is how a read is written as text.
type textFormat struct {
	record func(dst []byte, r *log.Record) ([]byte, error)
	// progress appends how far the scan has looked.
	progress func(dst []byte) []byte
}

// writeLines writes an event a line, and with cursors a line {"cursor":"…"} after each batch. An
// error after the first line can only be told by breaking off, so that nobody takes a part for the whole.
func (s *service) writeLines(w http.ResponseWriter, r *http.Request, scan *scan, cursors bool) error {
	w.Header().Set("Content-Type", mediaNDJSON)
	w.Header().Set("Trailer", cursorHeader)
	begun, err := s.writeText(r.Context(), w, scan, textFormat{
		record: func(dst []byte, r *log.Record) ([]byte, error) {
			dst, err := appendJSON(dst, r)
			return append(dst, '\n'), err
		},
		progress: func(dst []byte) []byte {
			if !cursors {
				return dst
			}
			return append(event.AppendQuoted(append(dst, `{"cursor":`...), scan.cursor()), "}\n"...)
		},
	})
	switch {
	case err == nil:
		w.Header().Set(cursorHeader, scan.cursor())
	case !begun:
		w.Header().Del("Trailer")
	default:
		s.failures.public(r.Context(), err) // logged there if it is internal
		panic(http.ErrAbortHandler)
	}
	return err
}

// writeText writes until the scan is over, the node stops or the caller's credential ends. A tail
// without events writes its progress from time to time. begun: the header was sent.
func (s *service) writeText(ctx context.Context, w http.ResponseWriter, scan *scan, format textFormat) (begun bool, err error) {
	ctx, cancel := s.untilStop(ctx)
	defer cancel()
	var last time.Time // that something was sent
	send := func(text []byte) error {
		if begun {
			flowOf(ctx).await(ctx)
		}
		if err := callerOf(ctx).stillNeeds(); err != nil {
			return err
		}
		begun, last = true, time.Now()
		if _, err := w.Write(format.progress(text)); err != nil {
			return err
		}
		return http.NewResponseController(w).Flush()
	}
	var text []byte
	for {
		text = text[:0]
		events, caughtUp, err := scan.batch(func(r *log.Record) (n int, err error) {
			before := len(text)
			text, err = format.record(text, r)
			return len(text) - before, err
		})
		if err == nil && (events > 0 || scan.over() || time.Since(last) >= s.progress) {
			s.metrics.eventsRead.Add(float64(events))
			err = send(text)
		}
		if err != nil || scan.over() {
			return begun, err
		}
		if caughtUp {
			err = s.follow(ctx, scan, func([]byte) error { return send(nil) })
		}
		if ctx.Err() != nil {
			err = context.Cause(ctx)
		}
		if err != nil {
			return begun, err
		}
	}
}
