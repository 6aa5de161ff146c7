package server

import (
	"bytes"
	"io"
	"io/fs"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
)

// lockedBuffer is a buffer for several writers.
type lockedBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *lockedBuffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(p)
}

func (l *lockedBuffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}

// A token stands in no log, answer or file, whether the node knows it or not.
func TestTokensStandNowhere(t *testing.T) {
	t.Parallel()
	var logs lockedBuffer
	cfg := single(t)
	s := startWith(t, cfg, Options{Logger: slog.New(slog.NewTextHandler(&logs, &slog.HandlerOptions{Level: slog.LevelDebug}))})
	s.get(t, "/readyz", isOK)
	admin, err := client.New(client.Config{Servers: []string{s.URL()}})
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	known, err := admin.CreateToken(t.Context(), "ann", time.Time{})
	if err != nil {
		t.Fatal(err)
	}
	if err := admin.BindRole(t.Context(), "token/ann", access.Writer); err != nil {
		t.Fatal(err)
	}
	if _, err := admin.Append(t.Context(), "s", event.ExpectAny, event.Event{ID: "1", Source: "/s", Type: "t"}); err != nil {
		t.Fatal(err)
	}
	if err := admin.UnbindRole(t.Context(), access.Anonymous, access.Admin); err != nil {
		t.Fatal(err)
	}
	unknown, foreign := known[:len(known)-4]+"wxyz", "eyJhbGciOiJub25lIn0.eyJzdWIiOiJhbm4ifQ.c2lnbmVk"
	tokens := []string{known, unknown, foreign, known[:30]}
	for _, token := range tokens {
		// More wrong tokens would be answered late.
		for path, scheme := range map[string]string{"/v1/events": "Bearer ", "/edri.v1.Cluster/RemoveMember": "Bearer ", "/metrics": ""} {
			answer := post(t, s.URL()+path, scheme+token)
			for _, secret := range tokens {
				if strings.Contains(answer, secret) {
					t.Errorf("the answer of %s has a token: %s", path, answer)
				}
			}
		}
	}
	if err := s.stop(); err != nil {
		t.Fatal(err)
	}
	places := map[string]string{"the log": logs.String()}
	err = filepath.WalkDir(cfg.DataDir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		content, err := os.ReadFile(path)
		places[path] = string(content)
		return err
	})
	if err != nil || len(places) < 5 {
		t.Fatalf("%d places, %v", len(places), err)
	}
	for place, content := range places {
		for _, token := range tokens {
			if strings.Contains(content, token) {
				t.Errorf("%s has a token", place)
			}
		}
	}
	if !strings.Contains(logs.String(), "token/ann") {
		t.Error("the log does not name the caller who was refused")
	}
}

func post(t *testing.T, url, credentials string) (answer string) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, url, strings.NewReader("{}"))
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Authorization", credentials)
	r.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(body)
}
