package cloudevents

import (
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"strings"

	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/cehttp"
	"github.com/edri-io/edri/server/api/internal/rpc"
)

// Media types of the CloudEvents HTTP binding.
const (
	MediaEvent  = cehttp.MediaEvent
	MediaBatch  = cehttp.MediaBatch
	MediaNDJSON = "application/x-ndjson"
)

// posted is the append that a request asks for.
type posted struct {
	events   []event.Event
	stream   string
	expected event.Expected
}

// postEvents appends one event, or a batch as one commit. The query may have
// `stream` and `expected`. An empty batch is an empty success.
func (s *Routes) postEvents(w http.ResponseWriter, r *http.Request) error {
	p, err := s.readPosted(w, r)
	if err != nil {
		return err
	}
	var commit []byte
	for i := range p.events {
		commit = wire.AppendAppendOp(commit, p.stream, int64(p.expected), event.AppendEvent(nil, &p.events[i]))
		// The first stands at the expected revision, the others behind it.
		p.expected = event.ExpectAny
	}
	result, err := s.Execute(r.Context(), commit)
	if err != nil {
		return err
	}
	var decoded wire.CommitResult
	if err := decoded.Decode(result); err != nil {
		return fmt.Errorf("decode result: %w", err)
	}
	answer := PostedResult{Position: event.Position(decoded.Position).String(), Events: []AppendedResult{}}
	for _, op := range decoded.Ops {
		answer.Events = append(answer.Events, AppendedResult{
			Position: event.Position(op.Position).String(), Revision: event.Revision(op.Revision).String(),
			Duplicate: op.Duplicate,
		})
	}
	rpc.WriteJSON(w, http.StatusOK, answer)
	return nil
}

// PostedResult is the answer to a POST. Numbers are strings, as in CloudEvents'
// extensions: JSON readers lose digits above 2^53.
type PostedResult struct {
	Position string           `json:"position"` // for a read's min_position
	Events   []AppendedResult `json:"events"`
}

// AppendedResult says where one posted event is stored.
type AppendedResult struct {
	Position string `json:"position"`
	// Revision is "0" for a duplicate.
	Revision string `json:"revision"`
	// Duplicate: the event was there already, at Position.
	Duplicate bool `json:"duplicate"`
}

func (s *Routes) readPosted(w http.ResponseWriter, r *http.Request) (posted, error) {
	p := posted{expected: event.ExpectAny}
	query, err := parameters(r, "stream", "expected")
	if err != nil {
		return p, err
	}
	if p.stream = query.Get("stream"); p.stream != "" {
		if err := event.CheckStream("stream", p.stream); err != nil {
			return p, err
		}
	}
	if query.Has("expected") {
		if p.expected, err = event.ParseExpected(query.Get("expected")); err != nil {
			return p, err
		}
	}
	body, err := s.readBody(w, r)
	if err != nil {
		return p, err
	}
	if p.events, err = decodePosted(r.Header, body); err != nil {
		return p, err
	}
	limits := s.Config.Limits
	if len(p.events) > limits.Ops {
		return p, event.TooLarge("events of a batch", int64(len(p.events)), int64(limits.Ops))
	}
	if len(p.events) > 1 && p.expected != event.ExpectAny && p.stream == "" {
		return p, event.Errorf(event.CodeInvalid, "expected %s: a batch also needs the parameter stream", p.expected)
	}
	return p, nil
}

// decodePosted reads the events of a request in whichever mode it is.
func decodePosted(header http.Header, body []byte) ([]event.Event, error) {
	contentType := header.Get("Content-Type")
	media, _, err := mime.ParseMediaType(contentType)
	if err != nil && contentType != "" {
		return nil, event.Errorf(event.CodeInvalid, "content type %q: %v", contentType, err)
	}
	switch {
	case media == MediaEvent:
		e, err := event.DecodeJSON(body)
		return []event.Event{e}, err
	case media == MediaBatch:
		return event.DecodeJSONBatch(body)
	case strings.HasPrefix(media, "application/cloudevents"):
		return nil, event.Errorf(event.CodeInvalid, "content type %q: only %s and %s are supported", contentType, MediaEvent, MediaBatch)
	case len(header.Values("ce-specversion")) > 0:
		e, err := cehttp.DecodeBinary(header, body)
		return []event.Event{e}, err
	}
	return nil, event.Errorf(event.CodeInvalid,
		"content type %q without header ce-specversion: want %s, %s, or an event in binary mode", contentType, MediaEvent, MediaBatch)
}

// encodingError is the error of a body that is encoded in a way that nothing here decodes. Its
// status is 415.
type encodingError struct{ refused *event.Error }

func (e *encodingError) Error() string { return e.refused.Error() }

func (e *encodingError) Unwrap() error { return e.refused }

// readBody returns the body of a request, decoded. Neither form may be larger than a message.
func (s *Routes) readBody(w http.ResponseWriter, r *http.Request) ([]byte, error) {
	limit := int64(s.MaxMessage())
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
