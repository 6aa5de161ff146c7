package client

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/edri-io/edri/client/internal/transport"
	"github.com/edri-io/edri/event"
)

// DefaultServer is where a node listens by default.
const DefaultServer = "http://127.0.0.1:" + transport.DefaultPort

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
	// Defaults is the oldest release whose behavior the program needs, such as "0.7". New fails if this package is
	// older. It selects no behavior. Default: any release.
	Defaults string
	// AllowOlderNodes lets the client call nodes of the previous release, as tools do in a rolling upgrade. Such nodes
	// lack the newest checks. Default: calls fail until the nodes are upgraded.
	AllowOlderNodes bool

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
		base, err := cfg.addresses().Normalise(s)
		if err != nil {
			return cfg, err
		}
		if cfg.Token != nil && !transport.IsConfidential(base) {
			return cfg, fmt.Errorf("check server %q: a token is not sent in plain text over the network; write https://", s)
		}
		servers = append(servers, base)
	}
	cfg.Servers = servers
	if cfg.HTTPClient == nil {
		cfg.HTTPClient = transport.NewHTTPClient(cfg.TLS)
	}
	if cfg.Token != nil {
		cfg.HTTPClient = transport.WithToken(cfg.HTTPClient, cfg.Token)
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

func (cfg Config) addresses() transport.Addresses {
	return transport.Addresses{Servers: cfg.Servers, TLS: cfg.TLS != nil, Token: cfg.Token != nil}
}

// FromEnv returns the Config that the environment describes, as it does for the command edri:
//
//	EDRI_URL         Servers, with commas between them
//	EDRI_TLS         the folder of certificates; see TLSFolder
//	EDRI_TOKEN_FILE  the file of the token; see TokenFile
//	EDRI_TOKEN       the token itself, which overrides EDRI_TOKEN_FILE
//
// If none is set, it returns the zero Config. [New] returns the error of a folder or file that
// cannot be read, so that a program needs one line:
//
//	c, err := client.New(client.FromEnv())
func FromEnv() Config {
	var cfg Config
	if servers := os.Getenv("EDRI_URL"); servers != "" {
		cfg.Servers = strings.Split(servers, ",")
	}
	if dir := os.Getenv("EDRI_TLS"); dir != "" {
		cfg.TLS, cfg.err = TLSFolder(dir)
	}
	if token := os.Getenv("EDRI_TOKEN"); token != "" {
		cfg.Token = func(context.Context) (string, error) { return token, nil }
	} else if path := os.Getenv("EDRI_TOKEN_FILE"); path != "" && cfg.err == nil {
		cfg.Token, cfg.err = TokenFile(path)
	}
	return cfg
}
