package pki

import (
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"sync"
	"time"
)

// lookInterval is how long changed files may go unnoticed.
const lookInterval = time.Second

// Credentials are a certificate, its key and the authorities that its holder trusts. They are
// read again when their files change. All methods are safe for concurrent use.
type Credentials struct {
	files   Files
	logger  *slog.Logger
	revoked func(key [sha256.Size]byte) bool

	mu     sync.Mutex
	looked time.Time
	seen   [3]stamp // of the files, when they were read last
	failed bool     // they could not be used
	loaded *loaded
}

// loaded is the content of the files at one time. It never changes.
type loaded struct {
	pair        tls.Certificate
	authorities []*x509.Certificate
	pool        *x509.CertPool
}

// stamp tells whether a file was written since.
type stamp struct {
	modified time.Time
	size     int64
}

// Open reads credentials. The logger is told of files that cannot be used later on.
func Open(files Files, logger *slog.Logger) (*Credentials, error) {
	c := &Credentials{files: files, logger: logger, seen: stampsOf(files), looked: time.Now()}
	var err error
	if c.loaded, err = load(files); err != nil {
		return nil, err
	}
	return c, nil
}

// Refuse makes connections fail whose other side shows a key that is revoked. It is called
// before the credentials are used.
func (c *Credentials) Refuse(revoked func(key [sha256.Size]byte) bool) { c.revoked = revoked }

// Revoked reports whether a key is revoked, as far as Refuse says.
func (c *Credentials) Revoked(key [sha256.Size]byte) bool { return c.revoked != nil && c.revoked(key) }

// ErrRevoked says that the other side's key is revoked.
var ErrRevoked = errors.New("the certificate's key is revoked")

func (c *Credentials) checkRevoked(state tls.ConnectionState) error {
	if shown := state.PeerCertificates; len(shown) > 0 && c.Revoked(KeyHash(shown[0])) {
		return ErrRevoked
	}
	return nil
}

func load(files Files) (*loaded, error) {
	var pair tls.Certificate
	if files.Cert != "" {
		var err error
		if pair, err = LoadKeyPair(files.Cert, files.Key); err != nil {
			return nil, fmt.Errorf("read certificate %s with its key: %w", files.Cert, err)
		}
	}
	authorities, err := ReadCertificates(files.CA)
	if err != nil {
		return nil, err
	}
	pool := x509.NewCertPool()
	for _, cert := range authorities {
		pool.AddCert(cert)
	}
	return &loaded{pair, authorities, pool}, nil
}

func stampsOf(files Files) (list [3]stamp) {
	for i, path := range []string{files.Cert, files.Key, files.CA} {
		if info, err := os.Stat(path); err == nil {
			list[i] = stamp{info.ModTime(), info.Size()}
		}
	}
	return list
}

// current returns the newest content that was whole.
func (c *Credentials) current() *loaded {
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Since(c.looked) < lookInterval {
		return c.loaded
	}
	c.looked = time.Now()
	stamps := stampsOf(c.files)
	changed := stamps != c.seen
	if !changed && !c.failed {
		return c.loaded
	}
	next, err := load(c.files)
	c.seen, c.failed = stamps, err != nil
	if err != nil {
		if changed {
			c.logger.Warn("changed certificates cannot be used; the ones before them stay in force", "error", err)
		}
		return c.loaded
	}
	if next.pair.Leaf != nil {
		c.logger.Info("certificates were read again", "certificate", c.files.Cert, "valid_until", next.pair.Leaf.NotAfter)
	}
	c.loaded = next
	return next
}

// Certificate returns the holder's certificate; nil: it has none.
func (c *Credentials) Certificate() *x509.Certificate { return c.current().pair.Leaf }

// Authorities returns the certificates of the authorities that the holder trusts.
func (c *Credentials) Authorities() []*x509.Certificate { return c.current().authorities }

// ClientConfig returns the configuration of a connection to a server, which must have the name. It is for
// one connection: the next one may need newer certificates.
func (c *Credentials) ClientConfig(serverName string) *tls.Config {
	now := c.current()
	cfg := &tls.Config{MinVersion: tls.VersionTLS12, ServerName: serverName, RootCAs: now.pool}
	if now.pair.Leaf != nil {
		cfg.Certificates = []tls.Certificate{now.pair}
	}
	return cfg
}

// ServerConfig returns the configuration of a port whose callers show certificates as auth
// says. Sessions are not resumed, so that each connection shows its certificate.
func (c *Credentials) ServerConfig(auth tls.ClientAuthType, protocols ...string) *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS12,
		NextProtos: protocols,
		GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
			now := c.current()
			return &tls.Config{
				MinVersion:             tls.VersionTLS12,
				NextProtos:             protocols,
				Certificates:           []tls.Certificate{now.pair},
				ClientAuth:             auth,
				ClientCAs:              now.pool,
				SessionTicketsDisabled: true,
				VerifyConnection:       c.checkRevoked,
			}, nil
		},
	}
}

// PeerConfig returns the configuration of one connection between nodes, for either side. Each
// shows a certificate of an authority that the other trusts. Host names do not matter: who the
// other one must be, the caller checks in the connection's state.
func (c *Credentials) PeerConfig() *tls.Config {
	now := c.current()
	return &tls.Config{
		MinVersion:             tls.VersionTLS13,
		Certificates:           []tls.Certificate{now.pair},
		ClientAuth:             tls.RequireAnyClientCert,
		InsecureSkipVerify:     true, // VerifyConnection does it, without the host's name
		SessionTicketsDisabled: true,
		// Raft's messages are large or alone: small records would cost a call of the kernel each.
		DynamicRecordSizingDisabled: true,
		VerifyConnection: func(state tls.ConnectionState) error {
			if err := verifyChain(state.PeerCertificates, now.pool); err != nil {
				return err
			}
			return c.checkRevoked(state)
		},
	}
}

func verifyChain(chain []*x509.Certificate, authorities *x509.CertPool) error {
	if len(chain) == 0 {
		return errors.New("there is no certificate")
	}
	between := x509.NewCertPool()
	for _, cert := range chain[1:] {
		between.AddCert(cert)
	}
	_, err := chain[0].Verify(x509.VerifyOptions{
		Roots: authorities, Intermediates: between, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny},
	})
	return err
}
