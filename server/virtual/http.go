package virtual

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"time"

	"github.com/edri-io/edri/event"
)

const (
	defaultTimeoutMs = 60_000
	// maxMs is 100 years, the longest timer.
	maxMs          = 100 * 366 * 24 * 3600 * 1000
	maxRequestSize = 4 << 10
)

// Handler adds the route of the clock to a node's API.
func (c *Clock) Handler(api http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Method == http.MethodPost && r.URL.Path == "/v1/test/time":
			c.serveTime(w, r)
		case c.Values != nil:
			api.ServeHTTP(w, r.WithContext(c.Values(r.Context())))
		default:
			api.ServeHTTP(w, r)
		}
	})
}

func (c *Clock) serveTime(w http.ResponseWriter, r *http.Request) {
	var answer any
	w.Header().Set("Content-Type", "application/json")
	if err := c.passAsAsked(w, r); err != nil {
		e := event.AsError(err)
		code, status := statusOf(e.Code)
		w.WriteHeader(status)
		answer = map[string]string{"code": code, "message": e.Message}
	} else {
		answer = map[string]int64{"now": c.Now().UnixMilli()}
	}
	_ = json.NewEncoder(w).Encode(answer) // the caller is gone otherwise
}

func (c *Clock) passAsAsked(w http.ResponseWriter, r *http.Request) error {
	var asked struct {
		Ms, TimeoutMs float64
		Run           string
	}
	d := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxRequestSize))
	d.DisallowUnknownFields()
	switch err := d.Decode(&asked); {
	case err != nil:
		return event.Errorf(event.CodeInvalid, "the body must be a JSON object with ms or run: %v", err)
	case min(asked.Ms, asked.TimeoutMs) < 0 || max(asked.Ms, asked.TimeoutMs) > maxMs:
		return event.Errorf(event.CodeInvalid, "ms (%v) and timeoutMs (%v) must be from 0 to 100 years", asked.Ms, asked.TimeoutMs)
	case asked.Run != "" && asked.Ms != 0:
		return event.Errorf(event.CodeInvalid, "give ms or run, not both")
	case !c.Ready():
		return event.Errorf(event.CodeUnavailable, "the node is not ready; try again")
	}
	ctx, cancel := context.WithTimeout(r.Context(), duration(cmp.Or(asked.TimeoutMs, defaultTimeoutMs)))
	defer cancel()
	if asked.Run != "" {
		return c.Finish(ctx, asked.Run)
	}
	return c.Pass(ctx, duration(asked.Ms))
}

func duration(ms float64) time.Duration { return time.Duration(ms * float64(time.Millisecond)) }

// statusOf returns the code and the status that the procedures of the API have for an error.
func statusOf(code event.Code) (string, int) {
	switch code {
	case event.CodeInvalid:
		return "invalid_argument", http.StatusBadRequest
	case event.CodeCheckFailed:
		return "failed_precondition", http.StatusBadRequest
	case event.CodeNotFound:
		return "not_found", http.StatusNotFound
	case event.CodeDeadlineExceeded:
		return "deadline_exceeded", http.StatusGatewayTimeout
	}
	return "unavailable", http.StatusServiceUnavailable
}
