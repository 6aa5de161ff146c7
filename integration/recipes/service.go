package recipes

import (
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"
)

// Service is a mock of an external API. It applies a request once for each idempotency key.
type Service struct {
	t   *testing.T
	url string

	mu      sync.Mutex          // guards the fields below
	bodies  map[string]string   // by idempotency key
	applied map[string][]string // the bodies by path, in order
	repeats int
	hold    func(path, body string) bool
	held    int

	holdsRepeats bool
}

func newService(t *testing.T) *Service {
	s := &Service{t: t, bodies: map[string]string{}, applied: map[string][]string{}}
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err == nil && s.apply(r.Header.Get("Idempotency-Key"), r.URL.Path, string(body)) {
			<-r.Context().Done()
		}
	}))
	t.Cleanup(server.Close)
	s.url = server.URL
	return s
}

func (s *Service) apply(key, path, body string) (hold bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if first, ok := s.bodies[key]; ok {
		s.repeats++
		if body != first {
			s.t.Errorf("the idempotency key %q came with %.80q and with %.80q", key, first, body)
		}
		return s.holdsRepeats
	}
	s.bodies[key] = body
	s.applied[path] = append(s.applied[path], body)
	if s.hold == nil || !s.hold(path, body) {
		return false
	}
	s.held++
	return true
}

// Hold makes the service apply matching requests without answering them. Repeated requests get an answer. nil holds none.
func (s *Service) Hold(matches func(path, body string) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.hold = matches
}

// HoldRepeats sets whether repeated requests get no answer either, so that a step cannot end by its own retry.
func (s *Service) HoldRepeats(hold bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.holdsRepeats = hold
}

// Held returns the number of requests that got no answer, without repeats.
func (s *Service) Held() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.held
}

// Repeats returns the number of requests whose idempotency key was already known.
func (s *Service) Repeats() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.repeats
}

// Applied returns the bodies of the requests for a path, in order and without repeats.
func (s *Service) Applied(path string) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.applied[path])
}
