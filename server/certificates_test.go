package server

import (
	"context"
	"crypto/tls"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/pki"
	"github.com/edri-io/edri/server/config"
)

// certified makes certificates of one authority.
type certified struct {
	t *testing.T
	*pki.Authority
}

func newCertified(t *testing.T) certified {
	t.Helper()
	a, err := pki.NewAuthority(time.Now())
	if err != nil {
		t.Fatal(err)
	}
	return certified{t, a}
}

// folder makes the folder of a holder, with a certificate that was made at a time.
func (c certified) folder(h pki.Holder, at time.Time) string {
	c.t.Helper()
	pair, err := c.Issue(h, []string{"127.0.0.1", "localhost"}, at)
	if err != nil {
		c.t.Fatal(err)
	}
	files, err := pki.FilesWith(pki.FilesOf("", h.Kind), pair, c.Certificate)
	if err != nil {
		c.t.Fatal(err)
	}
	dir := filepath.Join(c.t.TempDir(), h.Name)
	if err := pki.CreateFolder(nil, dir, files); err != nil {
		c.t.Fatal(err)
	}
	return dir
}

func (c certified) node(name string) string {
	return c.folder(pki.Holder{Kind: pki.Node, Name: name}, time.Now())
}

// caller returns an HTTP client with a certificate; without one where none is asked for.
func (c certified) caller(withCertificate bool) *http.Client {
	c.t.Helper()
	files, err := pki.In(c.folder(pki.Holder{Kind: pki.Client, Name: "admin"}, time.Now()))
	if err != nil {
		c.t.Fatal(err)
	}
	credentials, err := pki.Open(files, slog.New(slog.DiscardHandler))
	if err != nil {
		c.t.Fatal(err)
	}
	config := credentials.ClientConfig("")
	if !withCertificate {
		config.Certificates = nil
	}
	transport := &http.Transport{TLSClientConfig: config, ForceAttemptHTTP2: true}
	c.t.Cleanup(transport.CloseIdleConnections)
	return &http.Client{Transport: transport}
}

func status(t *testing.T, c *http.Client, url string) (code int, body string) {
	t.Helper()
	response, err := c.Get(url)
	if err != nil {
		return 0, err.Error()
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return response.StatusCode, string(text)
}

// awaitReady waits until the node serves.
func (r running) awaitReady(t *testing.T) {
	t.Helper()
	again := time.NewTicker(10 * time.Millisecond)
	defer again.Stop()
	for range 2000 {
		if r.Node().Ready() == nil {
			return
		}
		<-again.C // nothing announces it
	}
	t.Fatalf("the node is not ready: %v", r.Node().Ready())
}

func TestANodeWithCertificatesServesOnlyTheirHolders(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	certs := newCertified(t)
	cfg := single(t)
	cfg.TLS = certs.node("n1")
	for _, insecure := range []bool{false, true} {
		cfg.Insecure = insecure
		cfg.RaftListen = freeAddress(t)
		cfg.Peers = []config.Peer{{ID: "n1", Address: cfg.RaftListen}}
		cfg.DataDir = filepath.Join(t.TempDir(), "data")
		s := start(t, cfg)
		s.awaitReady(t)
		secure, plain := "https://"+s.cfg.Listen, "http://"+s.cfg.Listen
		if want := map[bool]string{false: secure, true: plain}[insecure]; s.cfg.APIURL() != want {
			t.Errorf("insecure %v: the node says that it is at %s, want %s", insecure, s.cfg.APIURL(), want)
		}
		for _, c := range []struct {
			name   string
			caller *http.Client
			url    string
			want   int // 0: no answer, or none in HTTP
		}{
			{"with a certificate", certs.caller(true), secure + "/v1/events", 200},
			{"without one", certs.caller(false), secure + "/v1/events", map[bool]int{false: 401, true: 200}[insecure]},
			{"without one, of its health", certs.caller(false), secure + "/livez", 200},
			{"of another authority", newCertified(t).caller(true), secure + "/livez", 0},
			{"without TLS", http.DefaultClient, plain + "/v1/events", map[bool]int{false: 400, true: 200}[insecure]},
		} {
			if code, body := status(t, c.caller, c.url); code != c.want {
				t.Errorf("insecure %v, a caller %s: %d %s, want %d", insecure, c.name, code, body, c.want)
			}
		}
	}
}

// shortDir returns a folder for a node whose socket is used: its path has at most 107 bytes.
func shortDir(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "edri")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	return dir
}

func TestTheSocketIsTheAdministrators(t *testing.T) {
	t.Parallel()
	certs := newCertified(t)
	cfg := single(t)
	cfg.TLS = certs.node("n1")
	cfg.DataDir = shortDir(t)
	s := start(t, cfg)
	s.awaitReady(t)
	path := filepath.Join(cfg.DataDir, socketFile)
	info, err := os.Stat(path)
	if err != nil || info.Mode().Perm() != 0o600 {
		t.Fatalf("the socket: %v, %v", info, err)
	}
	transport := &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", path)
	}}
	defer transport.CloseIdleConnections()
	local := &http.Client{Transport: transport}
	for _, path := range []string{"/v1/events", "/debug/pprof/cmdline"} {
		if code, body := status(t, local, "http://local"+path); code != 200 {
			t.Errorf("%s: %d %s", path, code, body)
		}
	}
	transport.CloseIdleConnections()
	if err := s.stop(); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(path); !os.IsNotExist(err) {
		t.Errorf("the socket is left: %v", err)
	}
}

func TestCertificatesThatDoNotFitTheNodeAreRefused(t *testing.T) {
	t.Parallel()
	certs := newCertified(t)
	n1, client := certs.node("n1"), certs.folder(pki.Holder{Kind: pki.Client, Name: "x"}, time.Now())
	files := config.CertFiles(pki.FilesOf(n1, pki.Node))
	for name, c := range map[string]struct {
		change func(*config.Config)
		want   string
	}{
		"another node's":     {func(c *config.Config) { c.TLS = certs.node("n2") }, "edri://node/n2, but this node is n1"},
		"a client's":         {func(c *config.Config) { c.TLS = client }, "has a client's certificate"},
		"no folder":          {func(c *config.Config) { c.TLS = "nowhere" }, "nowhere"},
		"a folder and files": {func(c *config.Config) { c.TLS, c.APICerts = n1, files }, "tls-cert"},
		"files for one port": {func(c *config.Config) { c.APICerts = files }, "peer-cert"},
		"a key is left out": {func(c *config.Config) {
			c.APICerts, c.PeerCerts = files, config.CertFiles{Cert: files.Cert, CA: files.CA}
		}, "peer-key"},
		"one for all unnamed": {func(c *config.Config) { f := unnamed(t, certs); c.APICerts, c.PeerCerts = f, f }, "signs only nodes"},
	} {
		cfg := single(t)
		c.change(&cfg)
		s, err := New(cfg, Options{Exit: func(int) {}})
		if err == nil {
			t.Errorf("%s: the node starts", name)
			_ = s.Close()
			continue
		}
		if !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q in it", name, err, c.want)
		}
	}
}

// unnamed are the files of a certificate as other authorities sign them, without a holder's URI.
func unnamed(t *testing.T, by certified) config.CertFiles {
	t.Helper()
	self := newCertified(t).node("n1")
	files := pki.FilesOf(self, pki.Node)
	authority := filepath.Join(self, "authority.crt")
	if err := os.WriteFile(authority, pki.EncodeCertificates(by.Certificate), 0o600); err != nil {
		t.Fatal(err)
	}
	// An authority's own certificate names nobody.
	key, err := pki.EncodeKey(by.Key)
	if err != nil {
		t.Fatal(err)
	}
	for path, text := range map[string][]byte{files.Cert: pki.EncodeCertificates(by.Certificate), files.Key: key} {
		if err := os.WriteFile(path, text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return config.CertFiles{Cert: files.Cert, Key: files.Key, CA: authority}
}

// told is whom a node tells of its alarms.
type told map[string]string

func (m told) Alarm(subject, what string) { m[subject] = what }
func (m told) ClearAlarm(subject string)  { delete(m, subject) }

func TestPeopleAreToldBeforeACertificateEnds(t *testing.T) {
	t.Parallel()
	const day = 24 * time.Hour
	ending, err := pki.NewAuthority(time.Now().Add(6*day - pki.AuthorityLife)) // its certificates last for six days
	if err != nil {
		t.Fatal(err)
	}
	for name, test := range map[string]struct {
		certs certified
		told  time.Duration // before the end
	}{"one of five years": {newCertified(t), renewBefore}, "one of six days": {certified{t, ending}, day}} {
		cfg := single(t)
		cfg.TLS = test.certs.node("n1")
		c, err := openCertificates(cfg, nil, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		alarms := told{}
		for _, want := range []struct {
			before time.Duration
			text   string
		}{
			{test.told + time.Hour, ""}, {test.told - time.Hour, "the certificate of node n1 expires at"},
			{-time.Hour, "the certificate of node n1 has expired"}, {test.told + time.Hour, ""},
		} {
			c.judge(alarms, c.first().NotAfter.Add(-want.before))
			if got := alarms[certificateAlarm]; !strings.Contains(got, want.text) || want.text == "" && got != "" {
				t.Errorf("%s, %v before its end: %q, want %q", name, want.before, got, want.text)
			}
		}
	}
}

// A certificate that is not trusted ends the connection before there is a request; it is noted.
func TestUntrustedCertificatesAreNoted(t *testing.T) {
	t.Parallel()
	cfg := single(t)
	cfg.TLS = newCertified(t).node("n1")
	certs, err := openCertificates(cfg, func([32]byte) bool { return false }, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	noted := make(chan string, 10)
	certs.wrong = func(address string, _ error) { noted <- address }
	port, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{ConnState: certs.watch, Handler: http.NotFoundHandler(), ErrorLog: slog.NewLogLogger(slog.DiscardHandler, slog.LevelDebug)}
	served := make(chan error, 1)
	go func() { served <- server.Serve(certs.listener(port, false, time.Second)) }()
	defer func() {
		_ = server.Close()
		<-served
	}()
	stranger := newCertified(t).caller(true)
	config := stranger.Transport.(*http.Transport).TLSClientConfig
	config.InsecureSkipVerify = true // else it would refuse the node first
	config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &config.Certificates[0], nil }
	if code, body := status(t, stranger, "https://"+port.Addr().String()); code != 0 {
		t.Errorf("a stranger is served: %d %s", code, body)
	}
	select {
	case <-noted:
	case <-time.After(20 * time.Second):
		t.Error("nobody was told")
	}
	silent, err := net.Dial("tcp", port.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	_ = silent.Close()
	if err := server.Shutdown(t.Context()); err != nil {
		t.Error(err)
	}
	if len(noted) > 0 {
		t.Error("a connection without a certificate counts as a wrong one")
	}
}
