package api

import (
	"net/http"
	"strings"
	"testing"
)

func TestEvery401HasAChallenge(t *testing.T) {
	t.Parallel()
	f, _ := guarded(t)
	for _, route := range []string{"GET /v1/events", "GET /metrics", "POST /edri.v1.Cluster/Status"} {
		method, path, _ := strings.Cut(route, " ")
		response, _ := f.do(method, path, map[string]string{"Authorization": "Bearer wrong", "Content-Type": "application/json"}, "{}")
		if got := response.Header.Get("WWW-Authenticate"); response.StatusCode != http.StatusUnauthorized || got != `Bearer realm="edri"` {
			t.Errorf("%s: got status %d and the challenge %q", route, response.StatusCode, got)
		}
	}
}
