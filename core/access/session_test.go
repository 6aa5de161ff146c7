package access

import (
	"context"
	"strconv"
	"testing"

	"github.com/edri-io/edri/core"
)

func (n *node) wantSession(name, want string) {
	n.Helper()
	if got, open := n.rights.SessionSecret(HashToken(name)); got != want || open != (want != "") {
		n.Errorf("session %s has the secret %q and is open: %v; want %q", name, got, open, want)
	}
}

func sessionNamed(name, principal string) Session {
	return Session{ID: HashToken(name), Principal: principal, Secret: "secret of " + name}
}

func TestAnEndedSessionStaysEndedAfterARestart(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	for _, name := range []string{"a", "b", "b"} {
		n.must(BeginSession(t.Context(), n, sessionNamed(name, "token/ann")))
	}
	for range 2 {
		n.must(EndSession(t.Context(), n, HashToken("a")))
		n.wantSession("a", "")
		n.wantSession("b", "secret of b")
		n.reopen()
	}
}

func TestALoginAtTheLimitEndsTheOldestSessionOfTheBusiestPrincipal(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.must(BeginSession(t.Context(), n, sessionNamed("ann", "token/ann")))
	n.must(BeginSession(t.Context(), n, sessionNamed("first", "token/script")))
	var logins batch
	for i := range MaxSessions - 2 {
		n.must(BeginSession(t.Context(), &logins, sessionNamed(strconv.Itoa(i), "token/script")))
	}
	n.entry(logins...)
	n.reopen()
	n.wantSession("first", "secret of first")

	n.must(BeginSession(t.Context(), n, sessionNamed("bob", "token/bob")))
	n.wantSession("first", "")
	for _, name := range []string{"ann", "bob", "0"} {
		n.wantSession(name, "secret of "+name)
	}
}

// batch collects commits for one entry.
type batch [][]byte

func (b *batch) Propose(_ context.Context, op uint32, body []byte) error {
	*b = append(*b, core.InternalCommit(op, body, 0))
	return nil
}
