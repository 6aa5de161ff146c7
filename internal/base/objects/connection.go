package objects

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
)

const (
	attempts = 4
	// stallTimeout ends an attempt during which no byte moves. The next attempt has a new connection.
	stallTimeout = 30 * time.Second
)

// connection keeps the library's client, and replaces it when the secret changes.
type connection struct {
	cfg      S3Config
	endpoint *url.URL
	dial     func(ctx context.Context, network, address string) (net.Conn, error)

	sawVersion atomic.Bool // an answer has named a version of an object

	mu   sync.Mutex
	keys keys // of api
	api  *minio.Core
}

func newConnection(cfg S3Config) (*connection, error) {
	u, err := url.Parse(cfg.Endpoint)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.User != nil || strings.Trim(u.Path, "/") != "" {
		return nil, errors.New("the endpoint must be https://HOST or http://HOST, with an optional port")
	}
	c := &connection{cfg: cfg, endpoint: u, dial: (&net.Dialer{Timeout: stallTimeout}).DialContext}
	signer := credentials.NewStaticV4(cfg.AccessKey, cfg.SecretKey, cfg.SessionToken)
	switch {
	case cfg.secretName == RoleSecret:
		signer = credentials.New(newRole())
	case cfg.secretName != "":
		if cfg.secretErr != nil {
			return nil, cfg.secretErr
		}
	case cfg.AccessKey == "" || cfg.SecretKey == "":
		return nil, ErrNoCredentials // the library would go on as anonymous
	}
	c.api, err = c.newClient(signer, nil) // with a secret's file, this only checks the endpoint
	return c, err
}

// client returns a client with the current keys.
func (c *connection) client() (*minio.Core, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	name := c.cfg.secretName
	if name == "" || name == RoleSecret {
		return c.api, nil
	}
	text, err := c.cfg.readSecret()
	if err != nil {
		return nil, errors.New(err.Error()) // a missing secret must not look like a missing object
	}
	if err := c.useLocked(text); err != nil {
		return nil, fmt.Errorf("secret %s: %w", name, err)
	}
	return c.api, nil
}

func (c *connection) useLocked(secret string) error {
	k, err := parseKeys(secret)
	if err != nil || k == c.keys {
		return err
	}
	roots, err := k.roots()
	if err != nil {
		return err
	}
	api, err := c.newClient(credentials.NewStaticV4(k.access, k.secret, k.session), roots)
	if err != nil {
		return err
	}
	c.keys = k
	c.api = api
	return nil
}

func (c *connection) newClient(signer *credentials.Credentials, roots *x509.CertPool) (*minio.Core, error) {
	transport := &http.Transport{
		Proxy:               proxy,
		TLSClientConfig:     &tls.Config{RootCAs: roots},
		MaxIdleConnsPerHost: 16,
		IdleConnTimeout:     stallTimeout / 2,
		DisableCompression:  true,
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := c.dial(ctx, network, address)
			if err != nil {
				return nil, err
			}
			return watchedConn{conn}, nil
		},
	}
	return minio.NewCore(c.endpoint.Host, &minio.Options{
		Creds: signer, Secure: c.endpoint.Scheme == "https", Region: c.cfg.Region, MaxRetries: attempts,
		Transport: s3Transport{next: transport, keys: signer, sawVersion: &c.sawVersion},
	})
}

// proxy follows the environment, except for a link-local address: there a proxy would get its own machine's role.
func proxy(r *http.Request) (*url.URL, error) {
	if net.ParseIP(r.URL.Hostname()).IsLinkLocalUnicast() {
		return nil, nil
	}
	return http.ProxyFromEnvironment(r)
}

// watchedConn fails when no byte has moved in either direction for stallTimeout.
type watchedConn struct{ net.Conn }

func (c watchedConn) Read(p []byte) (int, error) {
	c.extend()
	return c.Conn.Read(p)
}

func (c watchedConn) Write(p []byte) (int, error) {
	c.extend()
	return c.Conn.Write(p)
}

func (c watchedConn) extend() {
	_ = c.SetDeadline(time.Now().Add(stallTimeout)) // the read or write reports a closed connection
}
