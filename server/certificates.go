package server

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/edri-io/edri/consensus/transport"
	"github.com/edri-io/edri/internal/pki"
	"github.com/edri-io/edri/server/config"
	"github.com/edri-io/edri/server/internal/metrics"
)

const (
	// revokedInterval is how long a connection may outlive the revocation of its key.
	revokedInterval = time.Second
	// renewBefore is how long before the end of a certificate people are told, and a sixth of its
	// time at most: programs renew a certificate when a third of it is left.
	renewBefore = 30 * 24 * time.Hour
)

// certificates are a node's, and the connections of clients that have shown theirs.
type certificates struct {
	node  string // its name
	api   *pki.Credentials
	peers *transport.Security
	open  pki.Connections
	// wrong is told of certificates of callers that are not trusted, by the address.
	wrong func(address string, why error)
}

// openCertificates reads the certificates of the configuration; nil: it has none.
func openCertificates(cfg config.Config, revoked func(key [32]byte) bool, logger *slog.Logger) (*certificates, error) {
	if !cfg.Secured() {
		return nil, nil
	}
	c, err := readCertificates(cfg, logger)
	if err == nil {
		err = c.check(cfg)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", config.ErrConfig, err)
	}
	c.api.Refuse(revoked)
	c.peers.Credentials.Refuse(revoked)
	return c, nil
}

func readCertificates(cfg config.Config, logger *slog.Logger) (*certificates, error) {
	if cfg.TLS != "" {
		if config.IsClients(cfg.TLS) {
			return nil, fmt.Errorf("tls: folder %s has a client's certificate; make a folder with node.crt by running 'edri certs node'", cfg.TLS)
		}
		files := pki.FilesOf(cfg.TLS, pki.Node)
		cfg.APICerts, cfg.PeerCerts = config.CertFiles(files), config.CertFiles(files)
	}
	api, err := pki.Open(pki.Files(cfg.APICerts), logger)
	if err != nil {
		return nil, err
	}
	peers := api
	if cfg.PeerCerts != cfg.APICerts {
		if peers, err = pki.Open(pki.Files(cfg.PeerCerts), logger); err != nil {
			return nil, err
		}
	}
	_, named := pki.HolderOf(peers.Certificate())
	return &certificates{node: cfg.NodeID, api: api, peers: &transport.Security{Credentials: peers, AnyHolder: !named, Plain: cfg.Insecure}}, nil
}

// check refuses certificates with which this node would not be taken for itself, or clients
// would be taken for nodes.
func (c *certificates) check(cfg config.Config) error {
	if !c.peers.AnyHolder {
		if h, _ := pki.HolderOf(c.peers.Credentials.Certificate()); h != (pki.Holder{Kind: pki.Node, Name: cfg.NodeID}) {
			return fmt.Errorf("the certificate belongs to %s, but this node is %s; use this node's certificate", h, cfg.NodeID)
		}
		return nil
	}
	for _, client := range c.api.Authorities() {
		for _, node := range c.peers.Credentials.Authorities() {
			if client.Equal(node) {
				return errors.New("certificates that do not name their node need an authority that signs only nodes: " +
					"use different authorities in tls-client-ca and peer-ca")
			}
		}
	}
	return nil
}

// security returns that of the raft port; nil: without certificates.
func (c *certificates) security() *transport.Security {
	if c == nil {
		return nil
	}
	return c.peers
}

// listener returns the API's port with TLS on it, and without it too if plain. Then a connection
// must begin within a time.
func (c *certificates) listener(port net.Listener, plain bool, begin time.Duration) net.Listener {
	config := c.api.ServerConfig(tls.VerifyClientCertIfGiven, "h2", "http/1.1")
	if plain {
		return listenMixed(port, config, begin)
	}
	return tls.NewListener(port, config)
}

// watch is the hook of the HTTP server that follows connections.
func (c *certificates) watch(conn net.Conn, state http.ConnState) {
	secured, ok := conn.(*tls.Conn)
	if !ok {
		return
	}
	switch state {
	case http.StateActive: // the handshake is done
		c.open.Add(secured)
	case http.StateClosed, http.StateHijacked:
		c.open.Remove(secured)
		if why := refusedFor(secured); why != nil {
			c.wrong(conn.RemoteAddr().String(), why)
		}
	}
}

// refusedFor returns why a connection that is closed had no trusted certificate; nil: that was not
// the reason.
func refusedFor(conn *tls.Conn) error {
	err := conn.Handshake() // was called before: this returns its error
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok || errors.Is(err, pki.ErrRevoked) {
		return err
	}
	return nil
}

// first returns the certificate that ends first.
func (c *certificates) first() *x509.Certificate {
	api, peers := c.api.Certificate(), c.peers.Credentials.Certificate()
	if peers.NotAfter.Before(api.NotAfter) {
		return peers
	}
	return api
}

// alarmer is the part of a node that tells people.
type alarmer interface {
	Alarm(subject, what string)
	ClearAlarm(subject string)
}

const certificateAlarm = "certificate"

// run closes the connections of revoked keys, and raises an alarm before a certificate ends,
// until ctx ends.
func (c *certificates) run(ctx context.Context, node alarmer, logger *slog.Logger) {
	ticker := time.NewTicker(revokedInterval)
	defer ticker.Stop()
	for {
		if n := c.open.EndRevoked(c.api); n > 0 {
			logger.Warn("connections of revoked certificates were closed", "connections", n)
		}
		c.judge(node, time.Now())
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
	}
}

func (c *certificates) judge(node alarmer, now time.Time) {
	cert := c.first()
	end := cert.NotAfter
	const advice = "renew it, as with 'edri certs renew'"
	switch {
	case now.After(end):
		node.Alarm(certificateAlarm, fmt.Sprintf("the certificate of node %s has expired at %s, and nobody can connect: %s", c.node, end.Format(time.DateTime), advice))
	case now.After(end.Add(-min(renewBefore, end.Sub(cert.NotBefore)/6))):
		node.Alarm(certificateAlarm, fmt.Sprintf("the certificate of node %s expires at %s: %s", c.node, end.Format(time.DateTime), advice))
	default:
		node.ClearAlarm(certificateAlarm)
	}
}

// forClients returns the certificates of this node's own clients; nil: they have none.
func (c *certificates) forClients() func() (*tls.Config, error) {
	if c == nil {
		return nil
	}
	return func() (*tls.Config, error) { return c.api.ClientConfig(""), nil }
}

var descCertificateEnd = metrics.GaugeDesc("certificate_end_timestamp_seconds", "Earliest expiry time of the node's TLS certificates, as a Unix time.")

// Describe implements prometheus.Collector.
func (c *certificates) Describe(ch chan<- *prometheus.Desc) { ch <- descCertificateEnd }

// Collect implements prometheus.Collector.
func (c *certificates) Collect(ch chan<- prometheus.Metric) {
	if c != nil {
		ch <- prometheus.MustNewConstMetric(descCertificateEnd, prometheus.GaugeValue, float64(c.first().NotAfter.Unix()))
	}
}
