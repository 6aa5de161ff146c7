package cloudevents

import (
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/edri-io/edri/server/api/internal/apierror"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
)

// Routes serves the routes under /v1/events.
type Routes struct {
	*backend.Service
	parking parking
}

// Wait returns when all parked streams have ended.
func (s *Routes) Wait() { s.parking.wait() }

// Parked returns the number of parked streams.
func (s *Routes) Parked() int {
	s.parking.mu.Lock()
	defer s.parking.mu.Unlock()
	return len(s.parking.streams)
}

// Mount mounts the CloudEvents HTTP binding, version 1.0.2, and its
// counterpart for reading.
func (s *Routes) Mount(mux *http.ServeMux) {
	for pattern, handle := range map[string]func(http.ResponseWriter, *http.Request) error{
		"POST /v1/events":           s.postEvents,
		"GET /v1/events":            s.getEvents,
		"GET /v1/events/{position}": s.getEvent,
	} {
		mux.HandleFunc(pattern, timed(s.Metrics, pattern, func(w http.ResponseWriter, r *http.Request) {
			code := "ok"
			ctx, stop := auth.WhileAllowed(r.Context())
			defer stop()
			if err := handle(w, r.WithContext(ctx)); err != nil {
				e := s.Failures.Public(r.Context(), err)
				p := apierror.NewProblem(e)
				if _, ok := errors.AsType[*encodingError](err); ok {
					p.Status = http.StatusUnsupportedMediaType
					w.Header().Set("Accept-Encoding", "gzip")
				}
				apierror.RefuseRoute(w, r, p)
				code = apierror.StatusOf(e.Code).RPC.String()
			}
			s.Metrics.Requests.WithLabelValues(pattern, code).Inc()
		}))
	}
}

// timed measures the requests of a plain HTTP route. It leaves out reads that follow the
// journal: they last as long as their caller likes.
func timed(m *backend.Metrics, pattern string, next http.HandlerFunc) http.HandlerFunc {
	seconds := m.Seconds.WithLabelValues(pattern)
	return func(w http.ResponseWriter, r *http.Request) {
		began := time.Now()
		next(w, r)
		if !isFollowing(r) {
			seconds.Observe(time.Since(began).Seconds())
		}
	}
}

// isFollowing parses the query, which allocates, only if it may have the parameter.
func isFollowing(r *http.Request) bool {
	return strings.Contains(r.URL.RawQuery, "follow=") && (&parser{query: r.URL.Query()}).boolean("follow")
}
