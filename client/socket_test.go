package client

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/pki"
)

// socketPath is short: the kernel allows about 100 bytes.
func socketPath(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "edri")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	return filepath.Join(dir, "admin.sock")
}

// listenAt makes a node listen at a socket alone.
func (n *fakeNode) listenAt(t *testing.T, path string) {
	t.Helper()
	n.stop()
	n.wrap = func(l net.Listener) net.Listener {
		_ = l.Close()
		socket, err := net.Listen("unix", path)
		if err != nil {
			t.Error(err)
			return l
		}
		return socket
	}
	n.restart()
}

// Over the network the caller would be another one.
func TestAClientOfASocketStaysThere(t *testing.T) {
	t.Parallel()
	cluster, path := newFakeCluster(t, 2), socketPath(t)
	cluster.nodes[0].listenAt(t, path)
	leading := cluster.nodes[1].speak(t, nil, true)
	cluster.with(func() { cluster.leader = 1 })
	c := cluster.client(t, Config{Servers: []string{"unix:" + path}})
	for i := range 3 {
		mustAppend(t, c, "s", name("e", i))
	}
	if _, err := c.StatusOf(testContext(t), cluster.nodes[1].url); err == nil {
		t.Error("the other node was asked")
	}
	if n := leading.plain.Load(); n != 0 {
		t.Errorf("%d connections over the network", n)
	}
	cluster.nodes[0].stop()
	cluster.nodes[0].restart()
	mustAppend(t, c, "s", "after a restart")
}

func TestAClientOfASocketWithCertificatesCallsMembers(t *testing.T) {
	t.Parallel()
	cluster, a, path, dir := newFakeCluster(t, 2), newAuthority(t), socketPath(t), t.TempDir()
	cluster.nodes[0].listenAt(t, path)
	leading := cluster.nodes[1].speak(t, a, true)
	cluster.with(func() { cluster.leader = 1 })
	writeFolder(t, dir, pki.Client, a, a)
	c := cluster.client(t, Config{Servers: []string{"unix://" + path}, TLS: tlsFolder(t, dir)})
	mustAppend(t, c, "s", "1")
	if leading.secured.Load() == 0 || leading.plain.Load() != 0 {
		t.Errorf("%d connections by TLS, %d in plain text", leading.secured.Load(), leading.plain.Load())
	}
}

// A cluster cannot send its clients to files of their own machines.
func TestNoMemberIsASocket(t *testing.T) {
	t.Parallel()
	cfg, err := Config{Servers: []string{"127.0.0.1"}}.normalised()
	if err != nil {
		t.Fatal(err)
	}
	if got, err := cfg.addresses().MemberURL("unix:/run/other.sock"); err == nil {
		t.Errorf("%s is called", got)
	}
}

func TestATokenIsNotSentToASocket(t *testing.T) {
	t.Parallel()
	cluster, path := newFakeCluster(t, 1), socketPath(t)
	var heard tokens
	cluster.nodes[0].heard = heard.hear
	cluster.nodes[0].listenAt(t, path)
	c := cluster.client(t, Config{Servers: []string{"unix:" + path}, Token: sends(secret)})
	mustAppend(t, c, "s", "1")
	if got := strings.Join(heard.distinct(), ","); got != "" {
		t.Errorf("it had %q", got)
	}
}
