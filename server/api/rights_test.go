package api

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/api/internal/auth"
)

// granted is what callers may do in a test. Their tokens are their names.
type granted struct {
	mu   sync.Mutex
	list map[string]*access.Rights

	outdated bool
}

func (g *granted) set(principal string, rights ...core.Right) {
	g.mu.Lock()
	defer g.mu.Unlock()
	var grants []access.Grant
	for _, r := range rights {
		grants = append(grants, access.Grant{May: []core.Verb{r.Verb}, Names: map[core.Object][]string{r.Object: {r.Name}}})
	}
	g.list[principal] = access.RightsOf(grants)
}

func (g *granted) forget(principal string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.list, principal)
}

func (g *granted) HolderOf(token string) (string, bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	_, ok := g.list[token]
	return token, ok
}

func (g *granted) GrantsOf(principal string) (consensus.Grants, uint64) {
	g.mu.Lock()
	defer g.mu.Unlock()
	return cmp.Or(g.list[principal], access.RightsOf(nil)), 0
}

func (g *granted) Revoked([32]byte) bool { return false }

func (g *granted) Outdated() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.outdated
}

// grantedTo returns rights in which only one principal has any.
func grantedTo(principal string, rights ...core.Right) *granted {
	g := &granted{list: map[string]*access.Rights{}}
	g.set(principal, rights...)
	return g
}

// guarded starts a node whose callers have rights.
func guarded(t *testing.T) (*fixture, *granted) {
	t.Helper()
	f := serve(t, Config{})
	rights := &granted{list: map[string]*access.Rights{}}
	f.url = listen(t, Identify(rights, nil, f.service.handler()))
	return f, rights
}

// as returns a client with a token.
func (f *fixture) as(token string) *client.Client {
	f.t.Helper()
	c, err := client.New(client.Config{Servers: []string{f.url}, GiveUpAfter: 5 * time.Second,
		Token: func(context.Context) (string, error) { return token, nil }})
	if err != nil {
		f.t.Fatal(err)
	}
	f.t.Cleanup(func() { _ = c.Close() })
	return c
}

func TestCallersAreKnownByTheirFirstCredential(t *testing.T) {
	t.Parallel()
	rights := grantedTo("token/ann")
	certificate := func(uri, name string) *tls.ConnectionState {
		cert := &x509.Certificate{Subject: pkix.Name{CommonName: name}}
		if u, err := url.Parse(uri); err == nil && uri != "" {
			cert.URIs = []*url.URL{u}
		}
		return &tls.ConnectionState{PeerCertificates: []*x509.Certificate{cert}}
	}
	for name, c := range map[string]struct {
		conn   net.Conn
		header map[string]string
		tls    *tls.ConnectionState
		want   string // "": refused
	}{
		"nobody":                 {want: Anonymous},
		"a token":                {header: map[string]string{"Authorization": "Bearer token/ann"}, want: "token/ann"},
		"a token in lower case":  {header: map[string]string{"Authorization": "bearer token/ann"}, want: "token/ann"},
		"a wrong token":          {header: map[string]string{"Authorization": "Bearer token/an"}, tls: certificate("edri://client/bob", "")},
		"a password":             {header: map[string]string{"Authorization": "Basic dG9rZW4vYW5u"}},
		"a client's certificate": {tls: certificate("edri://client/bob", "x"), want: "client/bob"},
		"a node's certificate":   {tls: certificate("edri://node/n1", "x"), want: "node/n1"},
		"another authority's":    {tls: certificate("", "bob"), want: "cert/bob"},
		"without a common name":  {tls: certificate("spiffe://shop/bob", ""), want: "cert/spiffe://shop/bob"},
		"a forged name":          {header: map[string]string{auth.PrincipalHeader: "token/ann"}, want: Anonymous},
		"the socket":             {conn: &net.UnixConn{}, want: Local},
		"a member":               {conn: MemberConn{}, header: map[string]string{auth.PrincipalHeader: "token/ann"}, want: "token/ann"},
		"a member for nobody":    {conn: MemberConn{}, want: Anonymous},
		"a name from the issuer": {tls: certificate("https://node/n1", "node/n1"), want: "cert/node/n1"},
		"two holders in a certificate": {tls: func() *tls.ConnectionState {
			s := certificate("edri://node/n1", "x")
			s.PeerCertificates[0].URIs = append(s.PeerCertificates[0].URIs, &url.URL{Scheme: "edri", Host: "client", Path: "/bob"})
			return s
		}(), want: "cert/x"},
	} {
		r := httptest.NewRequest(http.MethodGet, "/", nil)
		r.TLS = c.tls
		for k, v := range c.header {
			r.Header.Set(k, v)
		}
		if c.conn != nil {
			r = r.WithContext(withOrigin(r.Context(), c.conn))
		}
		got := ""
		w := httptest.NewRecorder()
		Identify(rights, nil, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { got = auth.CallerOf(r.Context()).Principal })).ServeHTTP(w, r)
		if got != c.want || (w.Code == http.StatusUnauthorized) != (c.want == "") {
			t.Errorf("%s: got %q with status %d, want %q", name, got, w.Code, c.want)
		}
		if strings.Contains(w.Body.String(), "ann") {
			t.Errorf("%s: the answer has a secret: %s", name, w.Body)
		}
	}
}

func TestReadsLeaveOutWhatTheCallerMayNotSee(t *testing.T) {
	t.Parallel()
	f, rights := guarded(t)
	ctx := testContext(t)
	var ops []client.Op
	for _, stream := range []string{"a/1", "b/1", "a/2", "b/2", "c"} {
		ops = append(ops, client.AppendOp(stream, event.ExpectAny, testEvent(stream)))
	}
	rights.set("writer", core.Right{Verb: core.Append, Object: core.Streams, Name: "*"}, core.Right{Verb: core.Append, Object: core.Sources, Name: "*"})
	if _, err := f.client.Commit(ctx, ops...); err != nil {
		t.Fatal(err)
	}
	rights.set("reader", core.Right{Verb: core.Read, Object: core.Streams, Name: "b/*"})
	reader := f.as("reader")
	for name, q := range map[string]client.Query{"all": {}, "backwards": {Reverse: true}, "of a type": {Types: client.TypesOf("test.event")}, "a wider prefix": {StreamPrefix: "b"}} {
		const want = 2
		got := 0
		for e, err := range reader.Read(ctx, q) {
			if err != nil {
				t.Fatal(err)
			}
			if !strings.HasPrefix(e.Stream, "b/") {
				t.Errorf("%s: got an event of %s", name, e.Stream)
			}
			got++
		}
		if got != want {
			t.Errorf("%s: got %d events, want %d", name, got, want)
		}
	}
	if _, err := reader.Get(ctx, 1, client.ReadOptions{}); event.CodeOf(err) != event.CodeNotFound {
		t.Errorf("a forbidden event: %v", err)
	}
	if e, err := reader.Get(ctx, 2, client.ReadOptions{}); err != nil || e.Stream != "b/1" {
		t.Errorf("an event: %v, %v", e, err)
	}
	response, body := f.do(http.MethodGet, "/v1/events", map[string]string{"Authorization": "Bearer reader"}, "")
	if response.StatusCode != 200 || strings.Count(body, "\n") != 2 {
		t.Errorf("over HTTP: %d %s", response.StatusCode, body)
	}
	// A page that would hold forbidden streams alone does not end the list.
	if response, body := f.do(http.MethodPost, "/edri.v1.Events/ListStreams", map[string]string{"Authorization": "Bearer reader", "Content-Type": "application/json"},
		`{"limit":1}`); response.StatusCode != 200 || !strings.Contains(body, `"b/1"`) || !strings.Contains(body, "more") {
		t.Errorf("streams: %d %s", response.StatusCode, body)
	}
}

func TestARequestWithoutItsRightIsDenied(t *testing.T) {
	t.Parallel()
	f, rights := guarded(t)
	rights.set("ann", core.Right{Verb: core.Read, Object: core.Cluster, Name: core.PartMetrics})
	ask := func(procedure, body string) (int, string) {
		response, answer := f.do(http.MethodPost, procedure, map[string]string{"Authorization": "Bearer ann", "Content-Type": "application/json"}, body)
		return response.StatusCode, answer
	}
	for procedure, body := range map[string]string{
		"/edri.v1.Cluster/Erase":        `{}`,
		"/edri.v1.Cluster/SetRetention": `{"events":"1"}`,
		"/edri.v1.Cluster/GetRetention": `{}`,
	} {
		if code, answer := ask(procedure, body); code != http.StatusForbidden || !strings.Contains(answer, "ann lacks the right") {
			t.Errorf("%s: %d %s", procedure, code, answer)
		}
	}
	if code, answer := ask("/edri.v1.Cluster/Status", `{}`); code != 200 || strings.Contains(answer, "raftAddress") {
		t.Errorf("status: %d %s", code, answer)
	}
	rights.set("ann", core.Right{Verb: core.Read, Object: core.Cluster, Name: core.PartStatus})
	if code, answer := ask("/edri.v1.Cluster/Status", `{}`); code != 200 || !strings.Contains(answer, "raftAddress") {
		t.Errorf("status: %d %s", code, answer)
	}
}

func TestACutOffNodeServesNobodyByItsRights(t *testing.T) {
	t.Parallel()
	f, rights := guarded(t)
	rights.set("ann", core.Right{Verb: core.Read, Object: core.Streams, Name: "*"})
	ask := func(path string) int {
		response, _ := f.do(http.MethodGet, path, map[string]string{"Authorization": "Bearer ann"}, "")
		return response.StatusCode
	}
	for _, outdated := range []bool{true, false} {
		rights.mu.Lock()
		rights.outdated = outdated
		rights.mu.Unlock()
		if got, want := ask("/v1/events"), map[bool]int{true: 503, false: 200}[outdated]; got != want {
			t.Errorf("outdated %v: a read gets %d, want %d", outdated, got, want)
		}
		if got := ask("/livez"); got != 200 {
			t.Errorf("outdated %v: /livez gets %d", outdated, got)
		}
	}
}

func TestAStreamEndsWithTheRightsOfItsCaller(t *testing.T) {
	t.Parallel()
	f, rights := guarded(t)
	f.fill(1)
	all := core.Right{Verb: core.Read, Object: core.Streams, Name: "*"}
	rights.set("ann", all)
	began := make(chan struct{})
	ended := make(chan error, 1)
	go func() {
		for _, err := range f.as("ann").Tail(testContext(t), client.Query{}) {
			if err != nil {
				ended <- err
				return
			}
			close(began)
		}
		ended <- nil
	}()
	<-began
	rights.forget("ann")
	select {
	case err := <-ended:
		if event.CodeOf(err) != event.CodeUnauthenticated {
			t.Errorf("the tail ended with %v", err)
		}
	case <-time.After(10 * time.Second):
		t.Fatal("the tail goes on without its token")
	}
}

// The rights to a run are looked up where the commit enters. The client may have started it elsewhere.
func TestANodeThatIsBehindLooksTwiceForARun(t *testing.T) {
	t.Parallel()
	f, rights := guarded(t)
	rights.set("ann", core.Right{Verb: core.Signal, Object: core.Workflows, Name: "*"})
	f.node.mu.Lock()
	f.node.refuse = func([]byte) *event.Error {
		f.node.mu.Lock()
		defer f.node.mu.Unlock()
		if slices.Contains(f.node.awaited, true) {
			return nil
		}
		return event.Errorf(event.CodeNotFound, "there is no run")
	}
	f.node.mu.Unlock()
	response, body := f.do(http.MethodPost, "/v1/events", map[string]string{"Authorization": "Bearer ann", "Content-Type": "application/cloudevents+json"},
		`{"specversion":"1.0","id":"b","source":"/s","type":"t"}`)
	if response.StatusCode != http.StatusOK {
		t.Errorf("%d %s", response.StatusCode, body)
	}
}
