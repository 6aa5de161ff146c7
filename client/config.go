package client

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/event"
)

// DefaultServer is where a node listens by default.
const DefaultServer = "http://127.0.0.1:" + defaultPort

const defaultPort = "7420"

// Config says how to reach a cluster. The zero Config connects to a node on this machine.
type Config struct {
	// Servers are base URLs of nodes, such as "http://10.0.0.1:7420". One is enough. If a node does
	// not answer, the client tries the next. Default: the node on this machine.
	//
	// The default port is 7420. The default scheme is http. It is https if TLS is set, or if Token
	// is set and the node is on another machine.
	//
	// "unix:/var/lib/edri/admin.sock" is the socket in the data directory of a node on this
	// machine. A client with such an address and neither TLS nor Token calls only the listed
	// servers. Other servers would see it as a different caller with different rights.
	Servers []string
	// TLS returns the certificates for a new HTTPS connection. In the result, RootCAs has the authorities that the
	// client trusts, and Certificates has the client's own certificates. The function is called for each connection, so
	// that certificates can change while the program runs; see TLSFolder. Default: the authorities that the system
	// trusts, and no certificate.
	//
	// If TLS is set, the client calls every member by https, even if the cluster lists it with
	// http, as it does while moving to TLS. Only servers listed in Servers with http:// are called
	// in plain text. The client then also ignores proxy settings in the environment.
	TLS func() (*tls.Config, error)
	// Token returns the token that names the caller, without "Bearer". It is called for each request and must be quick;
	// see TokenFile.
	//
	// The token is sent to other machines only over HTTPS. The function New refuses the URLs of other machines if they
	// begin with http://, and the client uses https even for members that the cluster lists with http://. The token is
	// not sent to a socket, which needs none.
	Token func(context.Context) (string, error)
	// HTTPClient sends all requests except those to sockets. It must support HTTP/2, for http:// URLs also without
	// TLS. It must not have a Timeout, which would end long-lived reads such as Client.Tail. It brings its own
	// certificates, so do not set TLS too. Default: a client with connect timeouts and pings.
	HTTPClient *http.Client
	// Logger gets a debug line for each reconnect, and warnings, for example if no server has been available for 3 s.
	// If Logger is nil, slog.Default still gets the warnings about missing events, starts of runs, schedules and
	// restores.
	Logger *slog.Logger
	// Silence lists the codes of warnings that are not logged, separated by commas; see docs/reference/warnings.md.
	Silence string
	// GiveUpAfter is how long a call retries while no server is available. The call then fails as if its context had
	// ended. It fails at once if TLS fails with all servers for a permanent reason, such as an unknown authority. If
	// GiveUpAfter is 0, the call retries until its context ends.
	GiveUpAfter time.Duration
	// Source is the source attribute of the events that the functions Append, Call and Send create. It is a URI
	// reference for your program, such as "/shop". Default: "/edri/client".
	Source string
	// Defaults declares the release whose defaults the program wants. New programs set "0.7", which needs a cluster
	// with feature level 7; docs/reference/defaults.md lists the differences. Managers and runners that use this
	// client share the declaration. Default: the behaviour of 0.6, except in the handlers and steps of a worker that
	// has a declaration.
	Defaults string

	err error // an error from FromEnv, which New returns
}

func (cfg Config) normalised() (Config, error) {
	if cfg.err != nil {
		return cfg, cfg.err
	}
	if cfg.TLS != nil && cfg.HTTPClient != nil {
		return cfg, errors.New("check TLS: HTTPClient is set too, and has its own certificates; set only one of the two")
	}
	if len(cfg.Servers) == 0 {
		cfg.Servers = []string{"127.0.0.1"}
	}
	servers := make([]string, 0, len(cfg.Servers))
	for _, s := range cfg.Servers {
		base, err := cfg.normaliseServer(s)
		if err != nil {
			return cfg, err
		}
		if cfg.Token != nil && !isConfidential(base) {
			return cfg, fmt.Errorf("check server %q: a token is not sent in plain text over the network; write https://", s)
		}
		servers = append(servers, base)
	}
	cfg.Servers = servers
	if cfg.HTTPClient == nil {
		cfg.HTTPClient = newHTTPClient(cfg.TLS)
	}
	if cfg.Token != nil {
		cfg.HTTPClient = withToken(cfg.HTTPClient, cfg.Token)
	}
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	if cfg.GiveUpAfter < 0 {
		return cfg, fmt.Errorf("check GiveUpAfter: %v is negative; use 0 for no limit", cfg.GiveUpAfter)
	}
	cfg.Source = cmp.Or(cfg.Source, defaultSource)
	probe := event.Event{ID: "probe", Source: cfg.Source, Type: "probe"}
	if err := probe.Validate(); err != nil {
		return cfg, fmt.Errorf("check Source: %w", err)
	}
	return cfg, nil
}

// memberURL converts the URL that a node advertises to the URL that this client must call. The result has the same
// normalised form as Config.Servers.
func (cfg Config) memberURL(named string) (string, error) {
	base, err := cfg.normaliseServer(named)
	if err != nil || slices.Contains(cfg.Servers, base) {
		return base, err
	}
	if strings.HasPrefix(base, socketScheme) || cfg.TLS == nil && cfg.Token == nil && slices.ContainsFunc(cfg.Servers, isSocket) {
		return "", fmt.Errorf("cannot call %s: this client has a socket, and no credentials for the network; give it a certificate or a token", base)
	}
	if rest, plain := strings.CutPrefix(base, "http://"); plain && (cfg.TLS != nil || cfg.Token != nil && !isConfidential(base)) {
		return "https://" + rest, nil
	}
	return base, nil
}

// socketScheme is the prefix of a Unix socket's address.
const socketScheme = "unix:"

func isSocket(server string) bool { return strings.HasPrefix(server, socketScheme) }

func (cfg Config) normaliseServer(s string) (string, error) {
	raw := strings.TrimSpace(s)
	if path, ok := strings.CutPrefix(raw, socketScheme); ok {
		path = strings.TrimPrefix(path, "//") // as in URLs: unix:///var/lib/edri/admin.sock
		if path == "" {
			return "", fmt.Errorf("check server %q: the socket's path is missing; write unix:/PATH/admin.sock", s)
		}
		return socketScheme + path, nil
	}
	short := !strings.Contains(raw, "://")
	if address, err := netip.ParseAddr(raw); err == nil && address.Is6() {
		raw = "[" + raw + "]"
	}
	if short {
		raw = "http://" + raw
	}
	u, err := url.Parse(raw)
	if err != nil {
		return "", fmt.Errorf("check server %q: %w", s, err)
	}
	if short && u.Hostname() != "" && u.Port() == "" {
		u.Host = strings.TrimSuffix(u.Host, ":") + ":" + defaultPort
	}
	if short && (cfg.TLS != nil || cfg.Token != nil && !isLoopback(u.Hostname())) {
		u.Scheme = "https"
	}
	switch {
	case u.Scheme != "http" && u.Scheme != "https":
		return "", fmt.Errorf("check server %q: scheme %q is neither http, https nor unix", s, u.Scheme)
	case u.Host == "":
		return "", fmt.Errorf("check server %q: no host; write a URL such as http://127.0.0.1:7420", s)
	case u.RawQuery != "" || u.Fragment != "" || u.User != nil:
		return "", fmt.Errorf("check server %q: the URL has more than scheme, host and path; remove the rest", s)
	}
	return u.Scheme + "://" + u.Host + strings.TrimRight(u.Path, "/"), nil
}
