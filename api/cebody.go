package api

import (
	"compress/gzip"
	"errors"
	"io"
	"net/http"
	"strings"

	"github.com/edri-io/edri/event"
)

// encodingError is the error of a body that is encoded in a way that nothing here decodes. Its
// status is 415.
type encodingError struct{ refused *event.Error }

func (e *encodingError) Error() string { return e.refused.Error() }
func (e *encodingError) Unwrap() error { return e.refused }

// readBody returns the body of a request, decoded. Neither form may be larger than a message.
func (s *eventRoutes) readBody(w http.ResponseWriter, r *http.Request) ([]byte, error) {
	limit := int64(s.maxMessage())
	body := io.Reader(http.MaxBytesReader(w, r.Body, limit))
	switch encoding := strings.ToLower(strings.Join(r.Header.Values("Content-Encoding"), ", ")); encoding {
	case "", "identity":
	case "gzip", "x-gzip":
		unzipped, err := gzip.NewReader(body)
		if err != nil {
			return nil, badBody(err)
		}
		body = http.MaxBytesReader(w, unzipped, limit)
	default:
		return nil, &encodingError{event.Errorf(event.CodeInvalid, "content encoding %q: only gzip is supported", encoding)}
	}
	read, err := io.ReadAll(body)
	if err != nil {
		return nil, badBody(err)
	}
	return read, nil
}

func badBody(err error) error {
	if tooLarge, ok := errors.AsType[*http.MaxBytesError](err); ok {
		return event.TooLarge("request in bytes", tooLarge.Limit+1, tooLarge.Limit)
	}
	if event.CodeOf(err) == event.CodeTooLarge { // of a chunkedBody
		return event.AsError(err)
	}
	return event.Errorf(event.CodeInvalid, "read request: %v", err)
}
