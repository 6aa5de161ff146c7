package sse

import (
	"math/rand/v2"
	"net/http"
	"strconv"
	"time"

	"github.com/edri-io/edri/event"
)

// A browser that lost its connection waits for a random time in this range, so that not all of them
// come back at once.
const (
	minRetry = time.Second
	maxRetry = 4 * time.Second
)

// MediaType is the content type of an event stream.
const MediaType = "text/event-stream"

// SetHeader makes a header that of an event stream.
func SetHeader(h http.Header) {
	h.Set("Content-Type", MediaType)
	h.Set("Cache-Control", "no-store")
	h.Set("X-Accel-Buffering", "no") // nginx would hold events back
	h.Del("Content-Length")
}

// Postpone answers with a stream that ends at once, so that the browser reconnects later. After a status
// such as 503 it would give up for good.
func Postpone(w http.ResponseWriter) {
	SetHeader(w.Header())
	_, _ = w.Write(AppendGreeting(nil, ID{})) // a client that has left needs no answer
}

// AppendGreeting appends the first message, after which the browser knows where to go on even if
// no event comes.
func AppendGreeting[I AnyID](b []byte, at I) []byte {
	b = append(b, "retry: "...)
	b = strconv.AppendInt(b, (minRetry + rand.N(maxRetry-minRetry)).Milliseconds(), 10)
	if !at.isKnown() {
		return append(b, "\n\n"...)
	}
	return AppendID(append(b, '\n'), at)
}

// AppendID appends a message that moves the browser's last id, and is no event.
func AppendID[I AnyID](b []byte, at I) []byte {
	return append(at.append(append(b, "id: "...)), "\n\n"...)
}

// AppendEvent appends an event in the JSON of CloudEvents.
func AppendEvent[I AnyID](b []byte, at I, e *event.Recorded) []byte {
	b = at.append(append(b, "id: "...))
	b = e.AppendJSON(append(b, "\ndata: "...)) // has no line breaks
	return append(b, "\n\n"...)
}

// AppendReset says that events before this place may be missing, and why.
func AppendReset[I AnyID](b []byte, at I, why event.Code) []byte {
	b = at.append(append(b, "event: reset\nid: "...))
	return append(append(append(b, "\ndata: "...), why...), "\n\n"...)
}

// AppendWarning appends a line of text for people. The stream goes on.
func AppendWarning(b []byte, warning string) []byte {
	return append(append(append(b, "event: warning\ndata: "...), warning...), "\n\n"...)
}
