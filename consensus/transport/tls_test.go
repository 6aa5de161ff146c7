package transport

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"errors"
	"io"
	"log/slog"
	"net"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/pki"
)

// authority makes the security of nodes in tests.
type authority struct{ *pki.Authority }

func newAuthority(t *testing.T) authority {
	t.Helper()
	a, err := pki.NewAuthority(time.Now())
	if err != nil {
		t.Fatal(err)
	}
	return authority{a}
}

// holder returns the security of a holder that trusts the authority.
func (a authority) holder(t *testing.T, h pki.Holder) *Security {
	t.Helper()
	pair, err := a.Issue(h, nil, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	return a.with(t, h.Kind, pair)
}

func (a authority) with(t *testing.T, kind pki.Kind, pair pki.Pair) *Security {
	t.Helper()
	files, err := pki.FilesWith(pki.FilesOf("", kind), pair, a.Certificate)
	if err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(t.TempDir(), "certs")
	if err := pki.CreateFolder(nil, dir, files); err != nil {
		t.Fatal(err)
	}
	c, err := pki.Open(pki.FilesOf(dir, kind), slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	return &Security{Credentials: c}
}

func (a authority) node(t *testing.T, name string) *Security {
	t.Helper()
	return a.holder(t, pki.Holder{Kind: pki.Node, Name: name})
}

func (s *Security) withPlain() *Security {
	both := *s
	both.Plain = true
	return &both
}

// echo serves what it is asked, and says who asked.
func echo(from raft.ServerID, _ byte, payload []byte, reply func([]byte)) {
	reply(append([]byte(from+":"), payload...))
}

func TestNodesMeetOverTLSByTheirNames(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	a, other := newAuthority(t), newAuthority(t)
	hello := func(from raft.ServerID, own []byte) ([]byte, error) { return append([]byte(from+":"), own...), nil }
	server := func(s *Security) *Port {
		p := openPort(t, Config{ID: "n1.a", Security: s, Serve: echo, Hello: hello})
		go answerVotes(p.Raft())
		return p
	}
	secured, plain, both := server(a.node(t, "n1")), server(nil), server(a.node(t, "n1").withPlain())
	misnamed := server(a.node(t, "n9"))
	for _, c := range []struct {
		name   string
		caller *Security
		to     *Port
		want   string // answer to a request; "": it is refused
	}{
		{"a node", a.node(t, "n2"), secured, "n2.b:x"},
		{"a node without TLS", nil, secured, ""},
		{"a node under another's name", a.node(t, "n3"), secured, ""},
		{"a client", a.holder(t, pki.Holder{Kind: pki.Client, Name: "n2"}), secured, ""},
		{"a node of another authority", other.node(t, "n2"), secured, ""},
		{"a server under another's name", a.node(t, "n2"), misnamed, ""},
		{"a server without TLS", a.node(t, "n2"), plain, ""},
		{"while the cluster moves: with TLS", a.node(t, "n2"), both, "n2.b:x"},
		{"while the cluster moves: without", nil, both, ":x"},
		{"while the cluster moves: to one that has not", a.node(t, "n2").withPlain(), plain, ":x"},
		{"while the cluster moves: to one that has", a.node(t, "n2").withPlain(), both, "n2.b:x"},
		{"while the cluster moves: to one that is done", a.node(t, "n2").withPlain(), secured, "n2.b:x"},
	} {
		client := openPort(t, Config{ID: "n2.b", Security: c.caller, Resolve: to(c.to)})
		got, err := call(client, "n1.a", 1, []byte("x"))
		if string(got) != c.want || (err == nil) != (c.want != "") {
			t.Errorf("%s: the request got %q, %v", c.name, got, err)
		}
		var resp raft.RequestVoteResponse
		if err := client.Raft().RequestVote("n1.a", "n1.a", &raft.RequestVoteRequest{}, &resp); (err == nil) != (c.want != "") {
			t.Errorf("%s: the vote got %v", c.name, err)
		}
		answer, is, err := client.Hello(t.Context(), c.to.Addr().String(), []byte("x"))
		if err == nil { // whom it meets, it learns by the answer
			err = is("n1.a")
		}
		if (err == nil) != (c.want != "") || err == nil && string(answer) != c.want {
			t.Errorf("%s: the introduction got %q, %v", c.name, answer, err)
		}
	}
}

func TestAnotherAuthoritysNodesNeedNoNames(t *testing.T) {
	t.Parallel()
	a := newAuthority(t)
	unnamed := func() *Security {
		pair, err := a.Issue(pki.Holder{Kind: pki.Node, Name: "x"}, nil, time.Now())
		if err != nil {
			t.Fatal(err)
		}
		template := *pair.Certificate
		template.URIs, template.ExtraExtensions = nil, nil
		der, err := x509.CreateCertificate(rand.Reader, &template, a.Certificate, pair.Key.Public(), a.Key)
		if err != nil {
			t.Fatal(err)
		}
		if pair.Certificate, err = x509.ParseCertificate(der); err != nil {
			t.Fatal(err)
		}
		return a.with(t, pki.Node, pair)
	}
	for _, any := range []bool{true, false} {
		s := unnamed()
		s.AnyHolder = any
		server := openPort(t, Config{ID: "n1.a", Security: s, Serve: echo})
		mine := unnamed()
		mine.AnyHolder = true
		client := openPort(t, Config{ID: "n2.b", Security: mine, Resolve: to(server)})
		if got, err := call(client, "n1.a", 1, []byte("x")); (err == nil) != any {
			t.Errorf("any holder %v: got %q, %v", any, got, err)
		}
	}
}

func TestARefusedNodeMayIntroduceItself(t *testing.T) {
	t.Parallel()
	a := newAuthority(t)
	removed := errors.New("removed")
	server := openPort(t, Config{
		ID: "n1.a", Security: a.node(t, "n1"), Serve: echo,
		Hello: func(raft.ServerID, []byte) ([]byte, error) { return []byte("you are removed"), nil },
		Admit: func(id raft.ServerID) error {
			if id == "n2.b" {
				return removed
			}
			return nil
		},
	})
	for id, want := range map[raft.ServerID]bool{"n2.b": false, "n2.c": true} {
		client := openPort(t, Config{ID: id, Security: a.node(t, "n2"), Resolve: to(server)})
		if got, err := call(client, "n1.a", 1, []byte("x")); (err == nil) != want {
			t.Errorf("%s: got %q, %v", id, got, err)
		}
		if _, _, err := client.Hello(t.Context(), server.Addr().String(), nil); err != nil {
			t.Errorf("%s: %v", id, err)
		}
	}
}

// A connection that is open when its key is revoked ends, on either side.
func TestARevokedKeyEndsItsConnections(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	a := newAuthority(t)
	for _, side := range []string{"server", "client"} {
		var revoked atomic.Pointer[[sha256.Size]byte]
		of := func(s *Security) [sha256.Size]byte { return pki.KeyHash(s.Credentials.Certificate()) }
		check := func(key [sha256.Size]byte) bool { r := revoked.Load(); return r != nil && *r == key }
		n1, n2 := a.node(t, "n1"), a.node(t, "n2")
		key := of(n2)
		if side == "server" {
			n1.Credentials.Refuse(check)
		} else {
			n2.Credentials.Refuse(check)
			key = of(n1)
		}
		server := openPort(t, Config{ID: "n1.a", Security: n1, Serve: echo})
		client := openPort(t, Config{ID: "n2.b", Security: n2, Resolve: to(server)})
		if _, err := call(client, "n1.a", 1, nil); err != nil {
			t.Fatal(err)
		}
		link := client.link("n1.a")
		open := func() bool {
			link.mu.Lock()
			defer link.mu.Unlock()
			return link.conn != nil
		}
		if !open() {
			t.Fatal("the connection does not stay open")
		}
		revoked.Store(&key)
		eventually(t, "the connection is closed by the "+side, func() bool { return !open() })
		if got, err := call(client, "n1.a", 1, nil); err == nil {
			t.Errorf("%s: a revoked key got %q", side, got)
		}
	}
}

func TestTheAPIOfAPeerIsReachedOverTheRaftPort(t *testing.T) {
	t.Parallel()
	a := newAuthority(t)
	server := openPort(t, Config{ID: "n1.a", Security: a.node(t, "n1"), API: func(conn net.Conn) {
		defer conn.Close()
		_, _ = io.CopyN(conn, conn, 5)
	}})
	client := openPort(t, Config{ID: "n2.b", Security: a.node(t, "n2"), Resolve: to(server)})
	conn, err := client.DialAPI(t.Context(), "n1.a")
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if _, err := conn.Write([]byte("hello")); err != nil {
		t.Fatal(err)
	}
	if got, err := io.ReadAll(conn); err != nil || !bytes.Equal(got, []byte("hello")) {
		t.Fatalf("got %q, %v", got, err)
	}
}
