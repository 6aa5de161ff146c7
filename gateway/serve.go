package gateway

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/gateway/internal/limits"
	"github.com/edri-io/edri/internal/base/connlimit"
	"github.com/edri-io/edri/internal/base/freeport"
	"github.com/edri-io/edri/internal/base/oslimit"
	"github.com/edri-io/edri/internal/pki"
)

// stopTime is how long a stopping gateway waits for its requests.
const stopTime = 10 * time.Second

// Service says which site a gateway serves, and where.
type Service struct {
	Dir    string // the site's folder
	Listen string // HOST:PORT
	// Cert and Key are the files of the certificate; empty: the gateway serves without TLS. They are read
	// again each minute.
	Cert, Key string
	// MaxConnections limits the connections of all clients. Default: 100,000, or fewer if the process may
	// not open so many files.
	MaxConnections int
	// MaxConnectionsPerAddress limits the connections from one address or IPv6 /64 network. Behind TrustedProxies it
	// limits each client's WebSockets and event streams. Default: seven eighths of all.
	MaxConnectionsPerAddress int
	Options
	// Ready, if set, is called with the gateway's URL before the first request.
	Ready func(h *Handler, url string) error
}

// Serve serves the site, and each new version of it, until ctx ends. It then finishes open requests and
// returns the cause of ctx. If files have mistakes at the start, the error is Faults.
func (s Service) Serve(ctx context.Context, c *client.Client) error {
	if s.Logger == nil {
		s.Logger = slog.New(slog.DiscardHandler)
	}
	h, err := Open(c, s.Dir, s.Options)
	if err != nil {
		return err
	}
	defer h.Close()
	serving := Server(h, s.Logger)
	scheme := "http"
	if s.Cert != "" {
		scheme = "https"
		pair := &keyPair{cert: s.Cert, key: s.Key}
		if _, err := pair.get(nil); err != nil {
			return fmt.Errorf("read the certificate: %w", err)
		}
		serving.TLSConfig = &tls.Config{GetCertificate: pair.get}
	}
	port, err := freeport.Listen(s.Listen)
	if err != nil {
		return fmt.Errorf("listen: %w", err)
	}
	port = connlimit.New(connlimit.Config{
		Name: "gateway", User: oslimit.Visitor, Most: s.MaxConnections, MostOfOne: s.MaxConnectionsPerAddress,
		Proxies: h.rate.Proxies, Refused: connlimit.Refusals(ctx), Logger: s.Logger,
	}).Listener(port)
	serving.ConnContext = connlimit.ConnContext
	if s.Ready != nil {
		if err := s.Ready(h, scheme+"://"+port.Addr().String()); err != nil {
			return errors.Join(err, port.Close())
		}
	}
	var running sync.WaitGroup
	defer running.Wait()
	serves, end := context.WithCancel(ctx)
	defer end()
	running.Go(func() { h.Follow(serves) })
	running.Go(func() {
		<-serves.Done()
		h.Close() // or streams of events would stay open
		ending, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopTime)
		defer cancel()
		_ = serving.Shutdown(ending) // the rest is cut off
	})
	if scheme == "https" {
		err = serving.ServeTLS(port, "", "")
	} else {
		err = serving.Serve(port)
	}
	if !errors.Is(err, http.ErrServerClosed) {
		return fmt.Errorf("serve: %w", err)
	}
	return context.Cause(ctx)
}

// Server returns an HTTP server with size limits and timeouts for untrusted clients.
func Server(h http.Handler, logger *slog.Logger) *http.Server {
	return &http.Server{
		Handler: h, MaxHeaderBytes: limits.MaxHeader, ReadHeaderTimeout: limits.HeaderTime, WriteTimeout: limits.SendTime, IdleTimeout: limits.IdleTime,
		ErrorLog: slog.NewLogLogger(logger.Handler(), slog.LevelDebug),
	}
}

// keyPair is a certificate whose files may be replaced while it is in use.
type keyPair struct {
	cert, key string

	mu     sync.Mutex
	read   time.Time
	loaded *tls.Certificate
}

// get returns the certificate, read again each minute. While the files cannot be used, it is the last one.
func (p *keyPair) get(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if time.Since(p.read) < time.Minute {
		return p.loaded, nil
	}
	pair, err := pki.LoadKeyPair(p.cert, p.key)
	if err == nil {
		p.loaded = &pair
	}
	if p.loaded == nil {
		return nil, err
	}
	p.read = time.Now()
	return p.loaded, nil
}
