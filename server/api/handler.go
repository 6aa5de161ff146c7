package api

import (
	"errors"
	"io"
	"net/http"
	"strings"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/api/internal/apierror"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/cloudevents"
	"github.com/edri-io/edri/server/api/internal/rpc"
	"github.com/edri-io/edri/server/api/internal/services/blobapi"
	"github.com/edri-io/edri/server/api/internal/services/clusterapi"
	"github.com/edri-io/edri/server/api/internal/services/hostapi"
	"github.com/edri-io/edri/server/api/internal/services/linkapi"
)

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
	events *cloudevents.Routes
}

// Wait returns when all parked streams have ended.
func (h awaitedHandler) Wait() { h.events.Wait() }

// service has the state of one node's HTTP interface.
type service struct {
	*backend.Service
	events *cloudevents.Routes
}

func newService(cfg Config) (*service, error) {
	cfg, err := cfg.normalised()
	if err != nil {
		return nil, err
	}
	s, err := backend.New(cfg.forBackend())
	if err != nil {
		return nil, err
	}
	return &service{s, &cloudevents.Routes{Service: s}}, nil
}

func (s *service) handler() http.Handler {
	mux := http.NewServeMux()
	mountProcedures(s.Service, mux)
	s.events.Mount(mux)
	mountReflection(s.Service, mux)
	clusterapi.MountHealth(s.Service, mux)
	hostapi.Mount(s.Service, mux)
	if s.Config.Blobs != nil {
		blobapi.Mount(s.Service, mux)
	}
	if s.Config.Metrics != nil {
		mux.Handle("GET /metrics", ForReadersOf(core.PartMetrics, s.Config.Metrics))
	}
	return auth.LimitRates(s.Config.Lifetime, s.Metrics.Limited, s.bounded(mux))
}

// bounded refuses a request that says beforehand that it is too large, so that
// the error has both numbers, and gives handlers of streams a way to stop to
// read.
func (s *service) bounded(next http.Handler) http.Handler {
	writer := connect.NewErrorWriter()
	limit, refuse := int64(s.MaxMessage()), apierror.Refusal()
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if e := linkapi.CheckLinkEpoch(s.Service, r); e != nil {
			refuse(w, r, e)
			return
		}
		s.TellEpoch(w.Header())
		isBlob := strings.HasPrefix(r.URL.Path, blobapi.Path)
		if r.ContentLength <= limit || isBlob {
			r = r.WithContext(rpc.WithResponse(backend.WithTrace(r.Context(), r.Header), w))
			if r.ContentLength < 0 && r.ProtoMajor == 1 && !isBlob { // in HTTP/2 it may be a stream of many messages
				r.Body = chunkedBody{http.MaxBytesReader(w, r.Body, limit)}
			}
			next.ServeHTTP(w, r)
			return
		}
		e := event.TooLarge("request in bytes", r.ContentLength, limit)
		if !writer.IsSupported(r) {
			apierror.WriteProblem(w, apierror.NewProblem(e))
			return
		}
		_ = writer.Write(w, r, apierror.RPC(e)) // the caller is gone otherwise
	})
}

// chunkedBody fails with too_large at the limit of its http.MaxBytesReader. connect by itself would
// read a body of any length, and answer without edri's code.
type chunkedBody struct{ io.ReadCloser }

// Read implements io.Reader.
func (b chunkedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if large, ok := errors.AsType[*http.MaxBytesError](err); ok {
		err = apierror.RPC(event.TooLarge("request in bytes", large.Limit+1, large.Limit))
	}
	return n, err
}
