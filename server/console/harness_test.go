package console_test

import (
	"context"
	"crypto/rand"
	"html"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/console"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/servertest"
)

// harness calls a console as its script does.
type harness struct {
	t       *testing.T
	node    string // URL
	client  *client.Client
	handler http.Handler
	header  http.Header  // of each request
	toNode  *http.Client // of the clients that it makes; nil: the default
}

// reply is the console's answer.
type reply struct {
	Status int
	Header http.Header
	Body   string
}

var tags = regexp.MustCompile(`<[^>]*>`)

// Text is the body without its markup.
func (r reply) Text() string {
	return strings.Join(strings.Fields(html.UnescapeString(tags.ReplaceAllString(r.Body, " "))), " ")
}

// open starts a node, and a console with all rights.
func open(t *testing.T) *harness {
	t.Helper()
	h := &harness{t: t, node: servertest.Node(t, nil), header: http.Header{}}
	h.client = h.connect("")
	h.handler = console.New(console.Config{Client: h.client})
	return h
}

func (h *harness) must(err error) {
	h.t.Helper()
	if err != nil {
		h.t.Fatal(err)
	}
}

func (h *harness) newClient(token string) (*client.Client, error) {
	cfg := client.Config{Servers: []string{h.node}, GiveUpAfter: time.Minute}
	if h.toNode != nil {
		cfg.HTTPClient = h.toNode
	}
	if token != "" {
		cfg.Token = func(context.Context) (string, error) { return token, nil }
	}
	return client.New(cfg)
}

func (h *harness) connect(token string) *client.Client {
	h.t.Helper()
	c, err := h.newClient(token)
	h.must(err)
	h.t.Cleanup(func() { _ = c.Close() })
	return c
}

// token returns a new token with a role, whose principal is token/ROLE. The first call closes the cluster
// to callers without a token; h.client stays an administrator's.
func (h *harness) token(role string) string {
	h.t.Helper()
	ctx := h.t.Context()
	create := func(name, role string) string {
		token, err := h.client.CreateToken(ctx, name, time.Time{})
		h.must(err)
		h.must(h.client.BindRole(ctx, "token/"+name, role))
		return token
	}
	if who, err := h.client.Identity(ctx); err == nil && who.Principal == "anonymous" {
		h.client = h.connect(create("harness", "admin"))
		h.handler = console.New(console.Config{Client: h.client})
		h.must(h.client.UnbindRole(ctx, "anonymous", "admin"))
	}
	return create(role, role)
}

// as returns a console of the same node with the rights of a role.
func (h *harness) as(role string) *harness {
	h.t.Helper()
	c := h.connect(h.token(role))
	return &harness{t: h.t, node: h.node, client: c, handler: console.New(console.Config{Client: c}), header: http.Header{}}
}

func (h *harness) send(method, path string, form url.Values) reply {
	r := httptest.NewRequestWithContext(h.t.Context(), method, "http://127.0.0.1:7420"+show.Base+path, strings.NewReader(form.Encode()))
	r.Header = h.header.Clone()
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	w := httptest.NewRecorder()
	h.handler.ServeHTTP(w, r)
	body, _ := io.ReadAll(w.Body) // it is in memory
	return reply{w.Code, w.Header(), string(body)}
}

// get asks for a path after /console/. Like the script, it asks again while a search runs, or if the page's calls time out.
func (h *harness) get(path string) reply {
	for end := time.Now().Add(time.Minute); ; time.Sleep(20 * time.Millisecond) {
		r := h.send(http.MethodGet, path, nil)
		again := r.Status == http.StatusServiceUnavailable || strings.Contains(r.Body, `data-code="deadline_exceeded"`) || strings.Contains(r.Body, " data-unfinished")
		if !again || time.Now().After(end) {
			return r
		}
	}
}

func formOf(pairs ...string) url.Values {
	form := url.Values{}
	for i := 0; i < len(pairs); i += 2 {
		form.Add(pairs[i], pairs[i+1])
	}
	return form
}

// do sends an action with pairs of name and value, as a new click unless they have "once".
func (h *harness) do(action string, pairs ...string) reply {
	form := formOf(pairs...)
	if !form.Has("once") {
		form.Set("once", rand.Text())
	}
	return h.send(http.MethodPost, "do/"+action, form)
}

// expect fails unless a reply has a status, and its text has each part.
func (h *harness) expect(r reply, status int, parts ...string) {
	h.t.Helper()
	text := r.Text()
	for _, part := range append(parts, "") {
		if r.Status != status || !strings.Contains(text, part) {
			h.t.Fatalf("got status %d, want %d with %q:\n%.3000s", r.Status, status, part, text)
		}
	}
}

// await asks for a page until its text has a part.
func (h *harness) await(path, part string) reply {
	h.t.Helper()
	for end := time.Now().Add(time.Minute); ; time.Sleep(20 * time.Millisecond) {
		r := h.get(path)
		if strings.Contains(r.Text(), part) {
			return r
		}
		if time.Now().After(end) {
			h.t.Fatalf("%s lacks %q:\n%.3000s", path, part, r.Text())
		}
	}
}

func (h *harness) append(stream, typ, data string) event.Position {
	h.t.Helper()
	done, err := h.client.Append(h.t.Context(), stream, event.ExpectAny, event.Event{Source: "/test", Type: typ, Data: []byte(data), DataContentType: "application/json"})
	h.must(err)
	return done.Position
}
