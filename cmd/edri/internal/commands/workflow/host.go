package workflow

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/connlimit"
	"github.com/edri-io/edri/internal/base/oslimit"
	"github.com/edri-io/edri/internal/pki"
	"github.com/edri-io/edri/server/config"
	"github.com/edri-io/edri/server/host"
)

// admitWithin is how long the cluster may take to accept a worker's token. The worker then tries another host.
const admitWithin = 3 * time.Second

// finishStarts is how long a stop waits for the at-most-once steps whose start is recorded.
const finishStarts = 800 * time.Millisecond

// maxHostConnections bounds the workers of one host, and those who only connect to it.
const maxHostConnections = 10_000

func hostCommand(a *app.App) *cobra.Command {
	var listen, cert, key string
	var insecure bool
	cmd := &cobra.Command{
		Use:   "host",
		Short: "Serve Python and TypeScript workers outside the nodes",
		Long: `Run a workflow host, the server to which Python and TypeScript workers connect, until
interrupted. Every node can also serve these workers, so a separate host is optional. Run
this command near workers that are far from the cluster, or to take their load off the
nodes. Set the workers' environment variable EDRI_HOST_URL to this host's URL. If this
host stops, the workers fail over to the next host in their list.

The host has no permissions of its own. It passes each worker's token on to the cluster, and
uses neither your token nor your certificate. From the --tls directory, it uses only ca.crt.

To listen on an address other than loopback, give --cert and --key. Workers then need a
token. Use --insecure instead if a proxy in front of the host provides TLS.`,
		Example: `  edri workflow host
  edri workflow host --listen :7422 --cert host.crt --key host.key`,
		Args: cobra.NoArgs,
	}
	flags := cmd.Flags()
	flags.StringVar(&listen, "listen", "127.0.0.1:7422", "HOST:PORT to listen on")
	flags.StringVar(&cert, "cert", "", "file with the host's certificate chain")
	flags.StringVar(&key, "key", "", "file with the certificate's key")
	flags.BoolVar(&insecure, "insecure", false, "allow workers without TLS or token on addresses other than loopback")
	cmd.RunE = a.Action(func(ctx context.Context, _ []string) error {
		exposed := !insecure && !config.IsLoopback(listen)
		switch {
		case (cert == "") != (key == ""):
			return cli.Usagef("give both --cert and --key, or neither")
		case cert == "" && exposed:
			return cli.Usagef("--listen %s is not on the loopback interface: without TLS anyone on the network can read the workers' tokens; give --cert and --key, or --insecure", listen)
		}
		h, err := newWorkerHost(a, exposed)
		if err != nil {
			return err
		}
		listener, url, err := listenForWorkers(listen, cert, key, h.logger)
		if err != nil {
			return err
		}
		defer listener.Close()
		if _, err := fmt.Fprintf(a.Stdout, "workers connect to %s\n", url); err != nil {
			return output.WrapWrite(err)
		}
		return h.serve(ctx, listener)
	})
	return cmd
}

func listenForWorkers(address, cert, key string, logger *slog.Logger) (_ net.Listener, url string, err error) {
	var credentials *pki.Credentials
	if cert != "" { // no client shows a certificate, so the authorities do not matter
		if credentials, err = pki.Open(pki.Files{Cert: cert, Key: key, CA: cert}, logger); err != nil {
			return nil, "", cli.Usagef("--cert: %w", err)
		}
	}
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return nil, "", err
	}
	// Each worker also needs a connection to the cluster.
	listener = connlimit.New(connlimit.Config{Name: "host", User: oslimit.Client, Most: min(maxHostConnections, oslimit.Files()/2), Logger: logger}).Listener(listener)
	if credentials == nil {
		return listener, "http://" + listener.Addr().String(), nil
	}
	return tls.NewListener(listener, credentials.ServerConfig(tls.NoClientCert, "http/1.1")), "https://" + listener.Addr().String(), nil
}

// workerHost is a host outside the nodes.
type workerHost struct {
	*host.Host
	cluster client.Config // without credentials
	// exposed says that a worker needs a token. Otherwise the host would open a cluster to the network
	// that only listens on loopback.
	exposed bool
	logger  *slog.Logger
}

func newWorkerHost(a *app.App, exposed bool) (*workerHost, error) {
	logger := a.WorkerLogger()
	cfg, err := a.ClientConfig(0, logger)
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(cfg.Servers, func(s string) bool { return strings.HasPrefix(s, "unix:") }) {
		return nil, cli.Usagef("--server: a node's socket would give every worker all rights; give the nodes' URLs")
	}
	cfg.Token = nil
	cfg.AllowOlderNodes = true
	if cfg.TLS != nil {
		own := cfg.TLS
		cfg.TLS = func() (*tls.Config, error) {
			all, err := own()
			if err != nil {
				return nil, err
			}
			return &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: all.RootCAs}, nil
		}
	}
	probe, err := client.New(cfg)
	if err != nil {
		return nil, cli.Usagef("--server: %w", err)
	}
	return &workerHost{Host: host.New(logger), cluster: cfg, exposed: exposed, logger: logger}, probe.Close()
}

// serve serves workers until ctx ends.
func (h *workerHost) serve(ctx context.Context, listener net.Listener) error {
	serving, stop := context.WithCancel(context.WithoutCancel(ctx))
	mux := http.NewServeMux()
	mux.HandleFunc("GET "+host.Path, h.serveWorker)
	s := &http.Server{
		Handler: mux, ReadHeaderTimeout: 10 * time.Second, IdleTimeout: time.Minute, MaxHeaderBytes: 64 << 10,
		BaseContext: func(net.Listener) context.Context { return serving },
		ErrorLog:    slog.NewLogLogger(h.logger.Handler(), slog.LevelDebug),
	}
	defer context.AfterFunc(ctx, func() {
		finishing, cancel := context.WithTimeout(serving, finishStarts)
		defer cancel()
		h.FinishStarts(finishing)
		_ = s.Close() // Serve reports a failure
	})()
	err := s.Serve(listener)
	stop()
	h.Wait()
	if errors.Is(err, http.ErrServerClosed) {
		return nil
	}
	return err
}

func (h *workerHost) serveWorker(w http.ResponseWriter, r *http.Request) {
	c, err := h.admit(r)
	if err != nil {
		status := map[event.Code]int{
			event.CodeInvalid: http.StatusBadRequest, event.CodeUnauthenticated: http.StatusUnauthorized, event.CodeDenied: http.StatusForbidden,
		}[event.CodeOf(err)]
		status = cmp.Or(status, http.StatusServiceUnavailable)
		h.logger.Debug("a worker was refused", "remote", r.RemoteAddr, "error", err)
		http.Error(w, err.Error(), status)
		return
	}
	defer c.Close()
	if socket := host.Accept(w, r); socket != nil {
		_ = h.Serve(r.Context(), socket, c) // it logs why the connection has ended
	}
}

// admit returns a client with the worker's token, once the cluster has accepted it.
func (h *workerHost) admit(r *http.Request) (*client.Client, error) {
	if err := host.Check(r); err != nil {
		return nil, err
	}
	cfg, header := h.cluster, r.Header.Get("Authorization")
	switch scheme, token, _ := strings.Cut(header, " "); {
	case strings.EqualFold(scheme, "Bearer") && strings.TrimSpace(token) != "":
		cfg.Token = func(context.Context) (string, error) { return strings.TrimSpace(token), nil }
	case header != "" || h.exposed:
		return nil, event.Errorf(event.CodeUnauthenticated, "this host serves only workers with a token; 'edri tokens create' makes one")
	}
	c, err := client.New(cfg)
	if err != nil {
		return nil, event.Errorf(event.CodeDenied, "the host cannot pass the token on: %v", err)
	}
	ctx, cancel := context.WithTimeout(r.Context(), admitWithin)
	defer cancel()
	if _, err := c.Epoch(ctx); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}
