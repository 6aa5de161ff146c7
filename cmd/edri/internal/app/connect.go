package app

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/internal/base/redact"
)

// The settings that say where the cluster is and who calls. All but the token are flags too.
const (
	serverSetting    = "server"
	tlsSetting       = "tls"
	tokenFileSetting = "token-file"
	tokenSetting     = "token"
)

// accessEnv are the variables of these settings.
var accessEnv = map[string]string{
	serverSetting: "EDRI_URL", tlsSetting: "EDRI_TLS", tokenFileSetting: "EDRI_TOKEN_FILE", tokenSetting: "EDRI_TOKEN",
}

func (a *App) accessFlags(flags *pflag.FlagSet) {
	server := client.DefaultServer
	if v, _ := a.LookupEnv(accessEnv[serverSetting]); v != "" {
		server = v
	}
	flags.String(serverSetting, server, "nodes to call, separated by commas: URL, HOST, HOST:PORT or unix:PATH; or set EDRI_URL")
	flags.Lookup(serverSetting).DefValue = redact.Hide(server) // which --help shows
	flags.String(tlsSetting, "", "directory with ca.crt, client.crt and client.key, to connect with TLS; or set EDRI_TLS")
	flags.String(tokenFileSetting, "", "file with your access token; or set EDRI_TOKEN_FILE, or put the token in EDRI_TOKEN")
	flags.String(contextFlag, "", "saved servers and credentials to use (see 'edri context'); or set "+contextEnv)
}

// access are settings by their names. One that is not there was not given.
type access map[string]string

// over returns the settings with those of lower that they leave out. Of two tokens only the
// higher one counts.
func (s access) over(lower access) access {
	all := maps.Clone(lower)
	if _, file := s[tokenFileSetting]; file || s[tokenSetting] != "" {
		delete(all, tokenFileSetting)
		delete(all, tokenSetting)
	}
	maps.Copy(all, s)
	return all
}

// access returns the settings for this run: of flags, else of the environment, else of a
// context. One that --context names goes before the environment, as other flags do. Another
// one is for its own servers: nobody sends its credentials elsewhere by accident.
func (a *App) access() (access, error) {
	flags, env := access{}, access{}
	for name, variable := range accessEnv {
		if name != tokenSetting && a.Flags.Changed(name) { // --token of a link names a secret
			flags[name] = a.Flags.Lookup(name).Value.String()
		}
		if v, _ := a.LookupEnv(variable); v != "" {
			env[name] = v
		}
	}
	if env[tokenSetting] != "" {
		delete(env, tokenFileSetting)
	}
	said := flags
	if !a.Flags.Changed(contextFlag) {
		if said = flags.over(env); said[serverSetting] != "" {
			return said, nil
		}
	}
	saved, err := a.savedContext(a.NamedContext())
	return said.over(saved), err
}

// ClientConfig returns how to reach the cluster, and as whom.
func (a *App) ClientConfig(giveUpAfter time.Duration, logger *slog.Logger) (client.Config, error) {
	s, err := a.access()
	if err != nil {
		return client.Config{}, err
	}
	cfg, err := s.clientConfig()
	cfg.GiveUpAfter, cfg.Logger = giveUpAfter, logger
	cfg.Silence = a.Silence()
	return cfg, err
}

func (s access) clientConfig() (cfg client.Config, err error) {
	cfg.AllowOlderNodes = true // operators use the command line during a rolling upgrade
	server, given := s[serverSetting]
	if !given {
		server = "127.0.0.1" // by https or http, as the other settings say
	}
	for u := range strings.SplitSeq(server, ",") {
		if u = strings.TrimSpace(u); u != "" && !slices.Contains(cfg.Servers, u) {
			cfg.Servers = append(cfg.Servers, u)
		}
	}
	if len(cfg.Servers) == 0 {
		return cfg, cli.Usagef("--server: no URL given")
	}
	if dir := s[tlsSetting]; dir != "" {
		if cfg.TLS, err = client.TLSFolder(dir); err != nil {
			return cfg, cli.Usagef("--tls: %w", err)
		}
	}
	if path := s[tokenFileSetting]; path != "" {
		if cfg.Token, err = client.TokenFile(path); err != nil {
			return cfg, cli.Usagef("--token-file: %w", err)
		}
	}
	if token := s[tokenSetting]; token != "" {
		cfg.Token = func(context.Context) (string, error) { return token, nil }
	}
	return cfg, nil
}

// Connect returns a client whose calls give up after a time without any server.
// The caller closes it.
func (a *App) Connect(giveUpAfter time.Duration) (*client.Client, error) {
	return a.ConnectLogging(giveUpAfter, a.clientLogger())
}

// ConnectToStay is connect for a command that runs until it is interrupted: it waits for a
// cluster that is away, and says so, unless --timeout was given.
func (a *App) ConnectToStay() (*client.Client, error) {
	if a.TimeoutGiven {
		return a.Connect(a.Timeout)
	}
	level := slog.LevelWarn
	if a.Verbose {
		level = slog.LevelDebug
	}
	return a.ConnectLogging(0, slog.New(slog.NewTextHandler(a.Stderr, &slog.HandlerOptions{Level: level})))
}

// ConnectLogging is like Connect, with the caller's logger.
func (a *App) ConnectLogging(giveUpAfter time.Duration, logger *slog.Logger) (*client.Client, error) {
	cfg, err := a.ClientConfig(giveUpAfter, logger)
	if err != nil {
		return nil, err
	}
	c, err := client.New(cfg)
	if err != nil {
		return nil, cli.Usagef("--server: %w", err)
	}
	return c, nil
}
