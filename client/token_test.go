package client

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/client/internal/transport"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/pki"
)

const secret = "edri_n0b0dymayseethis"

func sends(token string) func(context.Context) (string, error) {
	return func(context.Context) (string, error) { return token, nil }
}

// tokens are those that requests had.
type tokens struct {
	mu   sync.Mutex
	list []string
}

func (k *tokens) hear(r *http.Request) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.list = append(k.list, r.Header.Get("Authorization"))
}

func (k *tokens) distinct() []string {
	k.mu.Lock()
	defer k.mu.Unlock()
	list := slices.Sorted(slices.Values(k.list))
	return slices.Compact(list)
}

func TestEachRequestHasTheToken(t *testing.T) {
	t.Parallel()
	for _, secured := range []bool{false, true} {
		cluster, a := newFakeCluster(t, 2), newAuthority(t)
		cfg := Config{Token: sends(secret)}
		var heard tokens
		for _, n := range cluster.nodes {
			n.heard = heard.hear
			if !secured {
				n.stop()
				n.restart()
				continue
			}
			n.speak(t, a, false)
			cfg.Servers = append(cfg.Servers, strings.TrimPrefix(n.url, "http://"))
		}
		if secured {
			dir := t.TempDir()
			writeFolder(t, dir, pki.Client, a, a)
			cfg.TLS = tlsFolder(t, dir)
		}
		c := cluster.client(t, cfg)
		mustAppend(t, c, "s", "1")
		for _, err := range c.Read(testContext(t), Query{}) {
			if err != nil {
				t.Fatal(err)
			}
		}
		if _, err := c.Status(testContext(t)); err != nil {
			t.Fatal(err)
		}
		if got := heard.distinct(); !slices.Equal(got, []string{"Bearer " + secret}) {
			t.Errorf("TLS %v: requests had %q", secured, got)
		}
	}
}

// refusing fails each request that gets as far as to be sent.
type refusing struct{ t *testing.T }

func (r refusing) RoundTrip(q *http.Request) (*http.Response, error) {
	r.t.Errorf("%s was sent", q.URL)
	return nil, errors.New("not sent")
}

func TestATokenIsNotSentInPlainTextOverTheNetwork(t *testing.T) {
	t.Parallel()
	if _, err := New(Config{Servers: []string{"http://10.0.0.1:7420"}, Token: sends(secret)}); err == nil || strings.Contains(err.Error(), secret) {
		t.Errorf("got %v", err)
	}
	h := transport.WithToken(&http.Client{Transport: refusing{t}}, sends(secret))
	r, err := h.Post("http://10.0.0.1:7420/x", "", strings.NewReader("body"))
	if err == nil {
		_ = r.Body.Close()
	}
	if event.CodeOf(err) != event.CodeUnauthenticated || strings.Contains(err.Error(), secret) {
		t.Errorf("got %v", err)
	}

	cfg, err := Config{Servers: []string{"10.0.0.1", "127.0.0.1", "localhost:80"}, Token: sends(secret)}.normalised()
	if err != nil || !slices.Equal(cfg.Servers, []string{"https://10.0.0.1:7420", "http://127.0.0.1:7420", "http://localhost:80"}) {
		t.Errorf("servers %q, %v", cfg.Servers, err)
	}
	for named, want := range map[string]string{
		"http://10.0.0.2:7420": "https://10.0.0.2:7420", "http://127.0.0.1:7421": "http://127.0.0.1:7421",
	} {
		if got, err := cfg.addresses().MemberURL(named); err != nil || got != want {
			t.Errorf("member %s: %q, %v, want %q", named, got, err, want)
		}
	}
}

func TestATokenDoesNotFollowARedirect(t *testing.T) {
	t.Parallel()
	var first, second tokens
	other := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { second.hear(r) }))
	defer other.Close()
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		first.hear(r)
		http.Redirect(w, r, other.URL, http.StatusTemporaryRedirect)
	}))
	defer s.Close()
	r, err := transport.WithToken(s.Client(), sends(secret)).Get(s.URL)
	if err != nil {
		t.Fatal(err)
	}
	_ = r.Body.Close()
	if got := first.distinct(); !slices.Equal(got, []string{"Bearer " + secret}) {
		t.Errorf("the server got %q", got)
	}
	if got := second.distinct(); !slices.Equal(got, []string{""}) {
		t.Errorf("the other server got %q", got)
	}
}

// panicking shows what a crash would write.
type panicking struct{ trace atomic.Pointer[string] }

func (p *panicking) RoundTrip(*http.Request) (_ *http.Response, err error) {
	defer func() {
		err = fmt.Errorf("%v", recover())
		trace := string(debug.Stack())
		p.trace.Store(&trace)
	}()
	panic("crash")
}

func TestATokenIsNeverShown(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	var log bytes.Buffer
	logger := slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug}))
	var crash panicking
	for what, cfg := range map[string]Config{
		"a server that is away":   {Servers: []string{"http://127.0.0.1:1"}, Token: sends(secret)},
		"a token with a newline":  {Token: sends(secret + "\n" + secret)},
		"a crash":                 {Token: sends(secret), HTTPClient: &http.Client{Transport: &crash}},
		"a server that refuses":   {Servers: []string{refuser(t)}, Token: sends(secret)},
		"a server of another age": {Servers: []string{httptestURL(t)}, Token: sends(secret)},
	} {
		cfg.Logger, cfg.GiveUpAfter = logger, 50*time.Millisecond
		cfg.AllowOlderNodes = true // otherwise the check of the version fails before a commit is tried
		c, err := New(cfg)
		if err != nil {
			t.Fatal(err)
		}
		_, err = c.Append(testContext(t), "s", event.ExpectAny, testEvent("1"))
		if err == nil {
			t.Errorf("%s: appended", what)
		}
		_, statusErr := c.Status(testContext(t))
		_ = c.Close()
		for _, text := range []string{fmt.Sprint(err, statusErr), fmt.Sprintf("%+v %+v", cfg, c.cfg), log.String()} {
			if strings.Contains(text, secret) {
				t.Errorf("%s shows the token: %s", what, text)
			}
		}
	}
	if trace := crash.trace.Load(); trace == nil || strings.Contains(*trace, secret) || log.Len() == 0 {
		t.Error("there was no crash, or no log, or the trace shows the token")
	}
}

func httptestURL(t *testing.T) string {
	s := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(s.Close)
	return s.URL
}

// refuser is a server that says whom it refuses by status alone, as proxies do.
func refuser(t *testing.T) string {
	s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "who are you?", http.StatusUnauthorized)
	}))
	s.Config.Protocols = new(http.Protocols)
	s.Config.Protocols.SetUnencryptedHTTP2(true)
	s.Start()
	t.Cleanup(s.Close)
	return s.URL
}

func TestATokenFileIsReadAgain(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "token")
	write := func(text string) {
		t.Helper()
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := TokenFile(path); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("without a file: %v", err)
	}
	write(secret + " x")
	if _, err := TokenFile(path); event.CodeOf(err) != event.CodeUnauthenticated || strings.Contains(err.Error(), secret) {
		t.Errorf("of two words: %v", err)
	}
	synctest.Test(t, func(t *testing.T) {
		write("first\n")
		token, err := TokenFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, change := range []struct{ text, want string }{{"first\n", "first"}, {"second", "second"}, {"", "second"}} {
			write(change.text)
			time.Sleep(tokenCacheTime) // of the test's own time
			if got, err := token(t.Context()); err != nil || got != change.want {
				t.Errorf("with %q: got %q, %v, want %q", change.text, got, err, change.want)
			}
		}
	})
}

// A node ends a call that waits when its token ends.
func TestACallGoesOnWithANewerToken(t *testing.T) {
	t.Parallel()
	var token atomic.Pointer[string]
	old, newer := "old", "new"
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer new" {
			if r.URL.Path == "/rotate" {
				token.Store(&newer)
			}
			w.WriteHeader(http.StatusUnauthorized)
		} else if r.ContentLength != 4 {
			w.WriteHeader(http.StatusBadRequest)
		}
	}))
	defer s.Close()
	h := transport.WithToken(s.Client(), func(context.Context) (string, error) { return *token.Load(), nil })
	for path, want := range map[string]int{"/rotate": http.StatusOK, "/keep": http.StatusUnauthorized} {
		token.Store(&old)
		r, err := h.Post(s.URL+path, "", strings.NewReader("body"))
		if err != nil {
			t.Fatal(err)
		}
		if _ = r.Body.Close(); r.StatusCode != want {
			t.Errorf("%s: got status %d, want %d", path, r.StatusCode, want)
		}
	}
}
