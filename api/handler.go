package api

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/node/wake"
)

// Frames that several files use.
type (
	commitResultFrame = wire.Frame[edriv1.CommitResult]
	commitsFrame      = wire.Frame[edriv1.CommitFrame]
	resultsFrame      = wire.Frame[edriv1.CommitResultFrame]
	readFrame         = wire.Frame[edriv1.ReadRequest]
	responseFrame     = wire.Frame[edriv1.ReadResponse]
	recordedFrame     = wire.Frame[edriv1.RecordedEvent]
	listFrame         = wire.Frame[edriv1.ListStreamsRequest]
)

// service is the handlers' common state.
type service struct {
	cfg         backendConfig
	failures    failures
	metrics     *metrics
	leader      *http.Client // for calls that only the leader can answer
	peerStreams peerStreams
	progress    time.Duration // progressInterval, but in tests
	files       fileRelay
	sleepers    *wake.Watcher // has the tails and watches that have read everything
	searchSlots *searchSlots
	readiness   atomic.Pointer[readiness]
	epochText   atomic.Pointer[string]
	// attachedBare holds the principals that the node has logged for attaching to a request without its epoch.
	attachedBare sync.Map
}

// Handler returns the handler of a node's whole HTTP interface.
//
// If cfg has a Lifetime, the handler takes the connections of server-sent events over from a server of
// NewServer. Its method Wait() returns when the lifetime is over and these streams have ended.
func Handler(cfg Config) (http.Handler, error) {
	s, err := newService(cfg)
	if err != nil {
		return nil, err
	}
	return awaitedHandler{s.handler(), s.events}, nil
}

// awaitedHandler is a handler whose streams the HTTP server does not wait for.
type awaitedHandler struct {
	http.Handler
	events *eventRoutes
}

// Wait returns when all parked streams have ended.
func (h awaitedHandler) Wait() { h.events.wait() }

// frontService has the state of one node's HTTP interface.
type frontService struct {
	*service
	events *eventRoutes
}

func newService(cfg Config) (*frontService, error) {
	cfg, err := cfg.normalised()
	if err != nil {
		return nil, err
	}
	s, err := newBackend(cfg.forBackend())
	if err != nil {
		return nil, err
	}
	return &frontService{s, &eventRoutes{service: s}}, nil
}

// newBackend returns the state for a node's handlers, and registers their metrics.
func newBackend(cfg backendConfig) (s *service, err error) {
	s = &service{
		cfg:      cfg,
		failures: failures{logger: cfg.Logger, corrupt: cfg.Corrupt},
		leader:   newLeaderClient(cfg.Node),
		progress: progressInterval,
		sleepers: wake.New(cfg.Node),

		searchSlots: newSearchSlots(),
	}
	s.metrics, err = newMetrics(cfg.Registerer)
	return s, err
}

func (s *frontService) handler() http.Handler {
	mux := http.NewServeMux()
	s.service.mountProcedures(mux)
	s.events.mountCloudEvents(mux)
	s.service.mountReflection(mux)
	s.service.mountHealth(mux)
	s.service.mountHost(mux)
	if s.cfg.Metrics != nil {
		mux.Handle("GET /metrics", ForReadersOf(core.PartMetrics, s.cfg.Metrics))
	}
	return limitRates(s.cfg.Lifetime, s.metrics.limited, s.bounded(mux))
}

// endLine ends answers in JSON with a newline, so that a shell's prompt does not follow them on
// the same line.
func endLine(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		next.ServeHTTP(w, r)
		if h := w.Header(); strings.HasPrefix(h.Get("Content-Type"), "application/json") && h.Get("Content-Encoding") == "" {
			_, _ = io.WriteString(w, "\n") // the caller is gone otherwise
		}
	})
}

// maxMessage is the size of the largest message that is read: a commit in JSON
// is longer than the commit, by a third for binary data.
func (s *service) maxMessage() int { return 2*s.cfg.Limits.Commit + 64<<10 }

// bounded refuses a request that says beforehand that it is too large, so that
// the error has both numbers, and gives handlers of streams a way to stop to
// read.
func (s *frontService) bounded(next http.Handler) http.Handler {
	writer := connect.NewErrorWriter()
	limit, refuse := int64(s.maxMessage()), refusal()
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if e := s.service.checkLinkEpoch(r); e != nil {
			refuse(w, r, e)
			return
		}
		s.tellEpoch(w.Header())
		if r.ContentLength <= limit {
			r = r.WithContext(withResponse(withTrace(r.Context(), r.Header), w))
			if r.ContentLength < 0 && r.ProtoMajor == 1 { // in HTTP/2 it may be a stream of many messages
				r.Body = chunkedBody{http.MaxBytesReader(w, r.Body, limit)}
			}
			next.ServeHTTP(w, r)
			return
		}
		e := event.TooLarge("request in bytes", r.ContentLength, limit)
		if !writer.IsSupported(r) {
			writeProblem(w, newProblem(e))
			return
		}
		_ = writer.Write(w, r, rpcError(e)) // the caller is gone otherwise
	})
}

// chunkedBody fails with too_large at the limit of its http.MaxBytesReader. connect by itself would
// read a body of any length, and answer without edri's code.
type chunkedBody struct{ io.ReadCloser }

// Read implements io.Reader.
func (b chunkedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if large, ok := errors.AsType[*http.MaxBytesError](err); ok {
		err = rpcError(event.TooLarge("request in bytes", large.Limit+1, large.Limit))
	}
	return n, err
}

// responseKey finds the request's http.ResponseWriter in a context, which
// connect keeps to itself.
type responseKey struct{}

func withResponse(ctx context.Context, w http.ResponseWriter) context.Context {
	return context.WithValue(ctx, responseKey{}, w)
}

// stopReading makes the read of a stream's request that is under way, and those that
// follow, fail at once. It is for streams both ways, which have HTTP/2: on HTTP/1.1 it
// would spoil the connection for the requests that follow.
func stopReading(ctx context.Context) {
	flowOf(ctx).end()
	if w, ok := ctx.Value(responseKey{}).(http.ResponseWriter); ok {
		// Without support the handler's end does it.
		_ = http.NewResponseController(w).SetReadDeadline(time.Unix(1, 0))
	}
}

// stopReadingWithNode is stopReading when the node stops, until the handler calls end.
func (s *service) stopReadingWithNode(ctx context.Context) (end func()) {
	stopped := make(chan struct{})
	stop := context.AfterFunc(s.cfg.Lifetime, func() {
		defer close(stopped)
		stopReading(ctx)
	})
	return func() {
		if !stop() {
			<-stopped // the response is not there any more when the handler has returned
		}
	}
}

// invalid is the error of a request that cannot be decoded.
func invalid(err error) error {
	return event.Errorf(event.CodeInvalid, "%v", err)
}
