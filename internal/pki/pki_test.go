package pki

import (
	"crypto/tls"
	"crypto/x509"
	"log/slog"
	"net"
	"os"
	"slices"
	"strings"
	"testing"
	"time"
)

func newAuthority(t *testing.T) *Authority {
	t.Helper()
	a, err := NewAuthority(time.Now())
	if err != nil {
		t.Fatal(err)
	}
	return a
}

func issue(t *testing.T, a *Authority, h Holder, hosts ...string) Pair {
	t.Helper()
	pair, err := a.Issue(h, hosts, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	return pair
}

// write puts a holder's folder into place.
func write(t *testing.T, files Files, pair Pair, authorities ...*Authority) {
	t.Helper()
	key, err := EncodeKey(pair.Key)
	if err != nil {
		t.Fatal(err)
	}
	var trusted []*x509.Certificate
	for _, a := range authorities {
		trusted = append(trusted, a.Certificate)
	}
	for path, text := range map[string][]byte{
		files.Cert: EncodeCertificates(pair.Certificate), files.Key: key, files.CA: EncodeCertificates(trusted...),
	} {
		if err := os.WriteFile(path, text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

func open(t *testing.T, files Files) *Credentials {
	t.Helper()
	c, err := Open(files, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// lookNow makes the next use look at the files.
func (c *Credentials) lookNow() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.looked = time.Time{}
}

func TestACertificateNamesItsHolder(t *testing.T) {
	t.Parallel()
	a := newAuthority(t)
	node := issue(t, a, Holder{Node, "n1"}, "10.0.0.1", "edri.example.org")
	if got, ok := HolderOf(node.Certificate); !ok || got != (Holder{Node, "n1"}) {
		t.Errorf("the node's certificate names %v %v", got, ok)
	}
	for _, host := range []string{"10.0.0.1", "edri.example.org"} {
		if err := node.Certificate.VerifyHostname(host); err != nil {
			t.Errorf("%s: %v", host, err)
		}
	}
	if got := Hostnames(node.Certificate); !slices.Equal(got, []string{"edri.example.org", "10.0.0.1"}) {
		t.Errorf("hosts %v", got)
	}
	client := issue(t, a, Holder{Client, "billing"})
	if got, ok := HolderOf(client.Certificate); !ok || got != (Holder{Client, "billing"}) {
		t.Errorf("the client's certificate names %v %v", got, ok)
	}
	if _, ok := HolderOf(a.Certificate); ok {
		t.Error("the authority's certificate names a holder")
	}
}

func TestARenewedCertificateKeepsItsKeyAndHosts(t *testing.T) {
	t.Parallel()
	a := newAuthority(t)
	old := issue(t, a, Holder{Node, "n1"}, "10.0.0.1", "localhost")
	renewed, err := a.Certify(Holder{Node, "n1"}, Hostnames(old.Certificate), old.Key, time.Now().Add(24*time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	if KeyHash(old.Certificate) != KeyHash(renewed.Certificate) {
		t.Error("the key is another")
	}
	if got := renewed.Certificate.NotAfter.Sub(old.Certificate.NotAfter); got < 23*time.Hour || got > 25*time.Hour {
		t.Errorf("a day later it lasts %v longer", got)
	}
	late, err := a.Certify(Holder{Node, "n1"}, nil, old.Key, time.Now().Add(AuthorityLife-time.Hour))
	if err != nil || !late.Certificate.NotAfter.Equal(a.Certificate.NotAfter) {
		t.Errorf("it lasts until %v, its authority until %v, %v", late.Certificate.NotAfter, a.Certificate.NotAfter, err)
	}
	if !slices.Equal(Hostnames(old.Certificate), Hostnames(renewed.Certificate)) {
		t.Errorf("hosts %v, before %v", Hostnames(renewed.Certificate), Hostnames(old.Certificate))
	}
	if other := issue(t, a, Holder{Node, "n1"}); KeyHash(other.Certificate) == KeyHash(old.Certificate) {
		t.Error("two certificates have one key")
	}
}

// handshake connects a client to a server and returns both sides' errors.
func handshake(t *testing.T, client, server *tls.Config) (clientErr, serverErr error) {
	t.Helper()
	port, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = port.Close() }()
	done := make(chan error, 1)
	go func() {
		raw, err := port.Accept()
		if err != nil {
			done <- err
			return
		}
		conn := tls.Server(raw, server)
		if err = conn.Handshake(); err == nil {
			_, err = conn.Write([]byte{1})
		}
		_ = raw.Close()
		done <- err
	}()
	raw, err := net.Dial("tcp", port.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = raw.Close() }()
	conn := tls.Client(raw, client)
	if clientErr = conn.Handshake(); clientErr == nil {
		_, clientErr = conn.Read(make([]byte, 1)) // TLS 1.3 refuses a client's certificate only now
	}
	_ = raw.Close()
	return clientErr, <-done
}

func TestOnlyHoldersOfTheAuthorityTalk(t *testing.T) {
	t.Parallel()
	a, other := newAuthority(t), newAuthority(t)
	folder := func(kind Kind, by *Authority, hosts ...string) *Credentials {
		files := FilesOf(t.TempDir(), kind)
		write(t, files, issue(t, by, Holder{kind, "x"}, hosts...), a)
		return open(t, files)
	}
	server := folder(Node, a, "10.0.0.1").ServerConfig(tls.RequireAndVerifyClientCert)
	for _, c := range []struct {
		name   string
		client *Credentials
		server *tls.Config
		host   string
		works  bool
	}{
		{"a client", folder(Client, a), server, "10.0.0.1", true},
		{"a node as a client", folder(Node, a), server, "10.0.0.1", true},
		{"a client of another authority", folder(Client, other), server, "10.0.0.1", false},
		{"a server under another name", folder(Client, a), server, "10.0.0.2", false},
		{"a client as a server", folder(Client, a), folder(Client, a, "10.0.0.1").ServerConfig(tls.NoClientCert), "10.0.0.1", false},
		{"a server of another authority", folder(Client, a), folder(Node, other, "10.0.0.1").ServerConfig(tls.NoClientCert), "10.0.0.1", false},
	} {
		clientErr, serverErr := handshake(t, c.client.ClientConfig(c.host), c.server)
		if works := clientErr == nil && serverErr == nil; works != c.works {
			t.Errorf("%s: client %v, server %v", c.name, clientErr, serverErr)
		}
	}
}

func TestChangedFilesAreReadAgainOnceTheyAreWhole(t *testing.T) {
	t.Parallel()
	first, second := newAuthority(t), newAuthority(t)
	files := FilesOf(t.TempDir(), Node)
	before, after := issue(t, first, Holder{Node, "n1"}), issue(t, second, Holder{Node, "n1"})
	write(t, files, before, first)
	c := open(t, files)
	is := func(want Pair, authorities int, when string) {
		t.Helper()
		c.lookNow()
		if got := c.Certificate(); !got.Equal(want.Certificate) {
			t.Errorf("%s: another certificate is in force", when)
		}
		if got := len(c.Authorities()); got != authorities {
			t.Errorf("%s: %d authorities, want %d", when, got, authorities)
		}
	}
	replace := func(path string, text []byte) {
		t.Helper()
		if err := os.WriteFile(path, text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	is(before, 1, "at the start")
	replace(files.CA, EncodeCertificates(first.Certificate, second.Certificate))
	is(before, 2, "with both authorities")
	text := EncodeCertificates(after.Certificate)
	replace(files.Cert, text[:len(text)/2])
	is(before, 2, "with half a certificate")
	replace(files.Cert, text)
	is(before, 2, "with the old key")
	key, err := EncodeKey(after.Key)
	if err != nil {
		t.Fatal(err)
	}
	replace(files.Key, key)
	is(after, 2, "with all files")
	replace(files.CA, nil)
	is(after, 2, "without an authority")
	if err := os.Remove(files.Cert); err != nil {
		t.Fatal(err)
	}
	is(after, 2, "without a certificate")
}

func TestFilesThatAreNoCredentialsAreRefused(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if _, err := In(dir); err == nil {
		t.Error("an empty folder has certificates")
	}
	a := newAuthority(t)
	files := FilesOf(dir, Client)
	write(t, files, issue(t, a, Holder{Client, "x"}), a)
	if got, err := In(dir); err != nil || got != files {
		t.Errorf("got %v, %v", got, err)
	}
	if _, err := ReadCertificates(files.Key); err == nil {
		t.Error("a key was read as an authority")
	}
	if _, err := ReadAuthority(dir); err == nil {
		t.Error("a client's folder was read as an authority's")
	}
}

func TestFilesMayBeginWithAByteOrderMark(t *testing.T) {
	t.Parallel()
	a, files := newAuthority(t), FilesOf(t.TempDir(), Client)
	write(t, files, issue(t, a, Holder{Client, "x"}), a)
	change := func(path string, f func(string) string) {
		text, err := os.ReadFile(path)
		if err == nil {
			err = os.WriteFile(path, []byte(f(string(text))), 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, path := range []string{files.Cert, files.Key, files.CA} {
		change(path, func(text string) string { return "\ufeff" + strings.ReplaceAll(text, "\n", "\r\n") })
	}
	open(t, files)
	change(files.CA, func(text string) string { return text + text })
	if joined, err := ReadCertificates(files.CA); len(joined) != 2 {
		t.Errorf("two joined files give %d certificates and %v", len(joined), err)
	}
	change(files.CA, func(text string) string { return strings.Join(strings.Split(text, ""), "\x00") })
	if _, err := ReadCertificates(files.CA); err == nil || !strings.Contains(err.Error(), "is UTF-16") {
		t.Errorf("got %v, want an error that names the encoding", err)
	}
}
