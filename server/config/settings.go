package config

import (
	"log/slog"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/connlimit"
	"github.com/edri-io/edri/internal/base/remote"
)

// Setting is the one definition of a setting: flags, environment, YAML file,
// --print-config and the documentation are all made from it.
type Setting struct {
	// Name is the flag and the key in the YAML file.
	Name string
	// Value is the placeholder of the value in help, as in HOST:PORT; empty for a
	// switch, which is true or false.
	Value string
	// Default is the default value, as a user would write it.
	Default string
	// Doc is one sentence without a full stop. It names bounds, if any.
	Doc string

	set func(*Config, string) error
	get func(*Config) string
}

// Env is the name of the setting's environment variable.
func (s Setting) Env() string {
	return "EDRI_" + strings.ToUpper(strings.ReplaceAll(s.Name, "-", "_"))
}

const (
	mib = 1 << 20
	gib = 1 << 30
)

// settings is the table, in the order of help and --print-config.
var settings = []Setting{
	text("node-id", "NAME", "", "name of this node, unique in the cluster: letters, digits, '.', '_' and '-'",
		func(c *Config) *string { return &c.NodeID }),
	{Name: "data-dir", Value: "DIR", Doc: "directory for the node's data; created if it does not exist",
		set: func(c *Config, s string) (err error) { c.DataDir, err = parsePath(s); return err },
		get: func(c *Config) string { return c.DataDir }},
	path("secrets", "DIR", "directory with the secret files for links, pushes and webhooks; by default the subdirectory secrets of data-dir",
		func(c *Config) *string { return &c.Secrets }),
	text("listen", "HOST:PORT", "127.0.0.1:7420", "address on which the API listens",
		func(c *Config) *string { return &c.Listen }),
	text("raft-listen", "HOST:PORT", "127.0.0.1:7421", "address on which this node listens for other nodes",
		func(c *Config) *string { return &c.RaftListen }),
	text("advertise", "HOST:PORT|URL", "", "address at which clients reach the API, if it differs from listen",
		func(c *Config) *string { return &c.Advertise }),
	text("raft-advertise", "HOST:PORT", "", "address at which other nodes reach this one, if it differs from raft-listen",
		func(c *Config) *string { return &c.RaftAdvertise }),
	{Name: "allow-hosts", Value: "NAME,...",
		Doc: "extra host names under which a browser or proxy on the node's own machine may reach the node (* allows all names); localhost and the hosts in the settings 'listen' and 'advertise' are always allowed",
		set: func(c *Config, s string) (err error) { c.AllowHosts, err = parseHostnames(s); return err },
		get: func(c *Config) string { return strings.Join(c.AllowHosts, ",") }},
	{Name: "peers", Value: "ID=HOST:PORT,...",
		Doc: "Raft addresses of all 1, 3 or 5 nodes, including this one; must be the same on every node",
		set: func(c *Config, s string) (err error) { c.Peers, err = parsePeers(s); return err },
		get: func(c *Config) string { return formatPeers(c.Peers) }},
	{Name: "join", Value: "URL,...",
		Doc: "API addresses of an existing cluster to join; use it instead of the setting peers; ignored once the node is a member",
		set: func(c *Config, s string) (err error) { c.Join, err = parseJoin(s); return err },
		get: func(c *Config) string { return strings.Join(c.Join, ",") }},
	text("replace", "NAME", "", "member that this node replaces when it joins, for example after a disk failure",
		func(c *Config) *string { return &c.Replace }),
	path("tls", "DIR", "directory with this node's certificates from 'edri certs create'; turns on TLS for clients and between nodes",
		func(c *Config) *string { return &c.TLS }),
	path("tls-cert", "FILE", "TLS certificate for the API, if you use your own certificate authority instead of the setting tls",
		func(c *Config) *string { return &c.APICerts.Cert }),
	path("tls-key", "FILE", "private key for tls-cert",
		func(c *Config) *string { return &c.APICerts.Key }),
	path("tls-client-ca", "FILE", "certificate authorities that sign the certificates of clients",
		func(c *Config) *string { return &c.APICerts.CA }),
	path("peer-cert", "FILE", "TLS certificate for connections between nodes, if you use your own certificate authority instead of the setting tls",
		func(c *Config) *string { return &c.PeerCerts.Cert }),
	path("peer-key", "FILE", "private key for peer-cert",
		func(c *Config) *string { return &c.PeerCerts.Key }),
	path("peer-ca", "FILE", "certificate authorities that sign the certificates of nodes; they must sign no other certificates",
		func(c *Config) *string { return &c.PeerCerts.CA }),
	text("oidc-issuer", "URL", "", "OpenID Connect issuer for single sign-on (SSO); the node accepts this issuer's tokens (JWT)",
		func(c *Config) *string { return &c.Login.Issuer }),
	text("oidc-audience", "NAME", "", "audience that OpenID tokens must have",
		func(c *Config) *string { return &c.Login.Audience }),
	text("oidc-claim", "NAME", "sub", "claim of an OpenID token that holds the caller's name; choose one that never changes",
		func(c *Config) *string { return &c.Login.Claim }),
	text("oidc-secret", "NAME", "", "file in the secrets directory with the client secret for logins to the console, if the issuer needs one",
		func(c *Config) *string { return &c.Login.Secret }),
	text("oidc-groups-claim", "NAME", "", "claim of an OpenID token that lists the caller's groups; the caller gets the roles of each group/NAME",
		func(c *Config) *string { return &c.Login.GroupsClaim }),
	text("oidc-scopes", "LIST", "", "additional scopes that a login to the console requests, such as profile,groups",
		func(c *Config) *string { return &c.Login.Scopes }),
	{Name: "insecure", Default: "false",
		Doc: "accept connections without TLS, even from other machines; they are neither encrypted nor authenticated",
		set: func(c *Config, s string) (err error) { c.Insecure, err = parseBool(s); return err },
		get: func(c *Config) string { return strconv.FormatBool(c.Insecure) }},
	count(connlimit.InAll, "10000", 1, 1_000_000, "maximum number of API connections, not counting those from this machine and other members",
		func(c *Config) *int { return &c.MaxConnections }),
	count(connlimit.PerAddress, "2000", 1, 1_000_000, "maximum number of API connections from one address or IPv6 /64 network",
		func(c *Config) *int { return &c.MaxConnectionsPerAddress }),
	interval("header-timeout", "10s", 10*time.Millisecond, 10*time.Minute, "time limit for the TLS handshake and for the headers of an API request",
		func(c *Config) *time.Duration { return &c.HeaderTimeout }),
	interval("idle-timeout", "2m", 10*time.Millisecond, 24*time.Hour, "time after which an idle API connection is closed",
		func(c *Config) *time.Duration { return &c.IdleTimeout }),
	path("site", "DIR", "directory of a web application that this node serves, see docs/web/gateway.md",
		func(c *Config) *string { return &c.Gateway.Site }),
	text("gateway-listen", "HOST:PORT", "127.0.0.1:8080", "address at which browsers reach the site",
		func(c *Config) *string { return &c.Gateway.Listen }),
	path("gateway-cert", "FILE", "TLS certificate chain with which the node serves the site over HTTPS",
		func(c *Config) *string { return &c.Gateway.Cert }),
	path("gateway-key", "FILE", "private key for gateway-cert",
		func(c *Config) *string { return &c.Gateway.Key }),
	{Name: "gateway-insecure", Default: "false", Doc: "allow serving the site without TLS on addresses other than loopback",
		set: func(c *Config, s string) (err error) { c.Gateway.Insecure, err = parseBool(s); return err },
		get: func(c *Config) string { return strconv.FormatBool(c.Gateway.Insecure) }},
	count("gateway-rate", "0", 0, 1_000_000, "rate limit: maximum requests per second to the site from one address or IPv6 /64 network; 0 for no limit",
		func(c *Config) *int { return &c.Gateway.Rate }),
	count("gateway-max-connections", "100000", 1, 10_000_000, "maximum number of connections to the site",
		func(c *Config) *int { return &c.Gateway.MaxConnections }),
	count("gateway-max-connections-per-address", "0", 0, 10_000_000, "maximum number of connections to the site from one address or IPv6 /64 network; 0 means seven eighths of the overall maximum",
		func(c *Config) *int { return &c.Gateway.MaxConnectionsPerAddress }),
	text("gateway-trusted-proxies", "NETWORKS", "", "addresses or networks of proxies, separated by commas; for requests through these proxies, gateway-rate takes the client's address from X-Forwarded-For",
		func(c *Config) *string { return &c.Gateway.TrustedProxies }),
	path("gateway-spool", "DIR", "directory for uploaded files; by default the subdirectory spool of data-dir",
		func(c *Config) *string { return &c.Gateway.Spool }),
	size("gateway-spool-quota", "10GiB", 1<<20, 1<<50, "maximum total size of the uploaded files on disk",
		func(c *Config) *int64 { return &c.Gateway.SpoolQuota }),
	size("push-memory", "32MiB", mib, 64*gib, "memory that each node may use for HTTP pushes in progress; the leader's value applies to all nodes",
		func(c *Config) *int64 { return &c.PushMemory }),
	{Name: "push-allow", Value: "NETWORKS",
		Doc: "loopback or link-local addresses and networks to which this node may push events, separated by commas; other such addresses are blocked",
		set: func(c *Config, s string) (err error) { c.PushAllow, err = remote.ParseProxies(s); return err },
		get: func(c *Config) string { return formatNetworks(c.PushAllow) }},
	text("push-proxy", "URL", "", "HTTP proxy through which this node pushes events",
		func(c *Config) *string { return &c.PushProxy.URL }),
	text("push-proxy-secret", "NAME", "", "file in the secrets directory with USER:PASSWORD for push-proxy",
		func(c *Config) *string { return &c.PushProxy.Secret }),
	text("push-proxy-except", "HOSTS", "", "domains, addresses and networks to which this node pushes events directly instead of through push-proxy, separated by commas",
		func(c *Config) *string { return &c.PushProxy.Except }),
	{Name: "archive", Value: "DIR|URL",
		Doc: "location of the continuous backup for point-in-time recovery: an existing directory that all nodes share, or s3://BUCKET/PREFIX?endpoint=URL",
		set: func(c *Config, s string) (err error) { c.Archive, err = parsePlace(s); return err },
		get: func(c *Config) string { return c.Archive }},
	text("archive-secret", "NAME", "", "file in the secrets directory with the access keys of the archive's S3 bucket, or aws to use the machine's IAM role",
		func(c *Config) *string { return &c.ArchiveSecret }),
	text("backup-key", "NAME", "", "file in the secrets directory with the keys that encrypt the archive and backups; create it with 'edri archive keygen'",
		func(c *Config) *string { return &c.BackupKey }),
	interval("archive-lag", "5s", 100*time.Millisecond, time.Hour, "longest time that a write waits for its upload to the archive",
		func(c *Config) *time.Duration { return &c.ArchiveLag }),
	size("archive-check-budget", "1GiB", mib, 1<<50, "amount of old archive data that the leader downloads again each day to detect corruption",
		func(c *Config) *int64 { return &c.ArchiveCheckBudget }),
	{Name: "archive-must-finish", Default: "true",
		Doc: "exit with an error if the node is stopped and the archive may lack its last writes",
		set: func(c *Config, s string) (err error) { c.ArchiveMustFinish, err = parseBool(s); return err },
		get: func(c *Config) string { return strconv.FormatBool(c.ArchiveMustFinish) }},
	{Name: "hold-feature-level", Default: "false",
		Doc: "keep the cluster's feature level from rising, so that an upgrade can be taken back; one member with this setting is enough",
		set: func(c *Config, s string) (err error) { c.HoldFeatureLevel, err = parseBool(s); return err },
		get: func(c *Config) string { return strconv.FormatBool(c.HoldFeatureLevel) }},
	{Name: "log-level", Value: "LEVEL", Default: "info", Doc: "lowest level to log: debug, info, warn or error",
		set: func(c *Config, s string) (err error) { c.LogLevel, err = parseLevel(s); return err },
		get: func(c *Config) string { return formatLevel(c.LogLevel) }},
	{Name: "log-format", Value: "FORMAT", Default: "text", Doc: "log format: text or json",
		set: func(c *Config, s string) (err error) { c.LogFormat, err = parseWord(s, "text", "json"); return err },
		get: func(c *Config) string { return c.LogFormat }},

	size("max-event-bytes", "1MiB", 1, mib, "maximum size of one event's data",
		func(c *Config) *int { return &c.Limits.EventData }),
	size("max-commit-bytes", "4MiB", 4<<10, 4*mib, "maximum size of one commit",
		func(c *Config) *int { return &c.Limits.Commit }),
	count("max-commit-ops", "1000", 1, 1000, "maximum number of operations in one commit",
		func(c *Config) *int { return &c.Limits.Ops }),
	count("dedup-window", "1000000", 1, core.MaxWindow,
		"number of recent events that are checked for duplicates by source and id; fixed when the cluster is created",
		func(c *Config) *uint64 { return &c.DedupWindow }),
	size("segment-bytes", "256MiB", 64<<10, 4*gib, "size of each file (segment) of the event history; fixed when the cluster is created",
		func(c *Config) *int64 { return &c.SegmentBytes }),
	{Name: "retention-age", Value: "DURATION|off", Default: "off",
		Doc: "maximum age of events in a new cluster; change it later with 'edri retention set' (1s to 3650d)",
		set: func(c *Config, s string) (err error) { c.RetentionAge, err = parseAge(s); return err },
		get: func(c *Config) string { return formatAge(c.RetentionAge) }},
	interval("flush-interval", "100ms", time.Millisecond, 10*time.Second, "time between flushes of the state and the event history to disk; a busy node may delay a flush by up to 1s; a crash loses nothing, because the Raft log has the unflushed changes",
		func(c *Config) *time.Duration { return &c.FlushInterval }),
	interval("session-ttl", "1h", time.Minute, 30*24*time.Hour, "time after which an idle client session expires",
		func(c *Config) *time.Duration { return &c.SessionTTL }),
	size("snapshot-log-bytes", "64MiB", mib, 16*gib, "growth of the Raft log after which the node takes a snapshot and deletes old log entries",
		func(c *Config) *int64 { return &c.SnapshotLogBytes }),
	size("trailing-log-bytes", "128MiB", mib, 64*gib, "amount of Raft log kept so that followers can catch up without a snapshot",
		func(c *Config) *int64 { return &c.TrailingLogBytes }),
	size("catchup-rate", "96MiB", 64<<10, 16*gib, "maximum bytes per second of event history sent to nodes that are catching up",
		func(c *Config) *int64 { return &c.CatchupRate }),
	size("scrub-rate", "4MiB", 64<<10, 4*gib, "bytes per second that the background check for data corruption reads",
		func(c *Config) *int64 { return &c.ScrubRate }),
	interval("scrub-interval", "24h", time.Second, 365*24*time.Hour,
		"time between background checks of all data for corruption",
		func(c *Config) *time.Duration { return &c.ScrubInterval }),
	{Name: "disk-reserve", Value: "SIZE|auto", Default: "auto",
		Doc: "disk space to keep free; writes are refused unless a majority of the nodes have this much (1MiB to 1024GiB; auto is the smaller of 512MiB and 5% of the disk)",
		set: func(c *Config, s string) (err error) { c.DiskReserve, err = parseReserve(s); return err },
		get: func(c *Config) string { return formatReserve(c.DiskReserve) }},
	interval("heartbeat-timeout", "350ms", 50*time.Millisecond, time.Minute,
		"time without contact from the leader after which a follower starts an election",
		func(c *Config) *time.Duration { return &c.HeartbeatTimeout }),
	interval("election-timeout", "350ms", 50*time.Millisecond, time.Minute,
		"time after which a leader election without a winner is repeated; it doubles with each repeat, and must be at least heartbeat-timeout",
		func(c *Config) *time.Duration { return &c.ElectionTimeout }),
	{Name: "lease-timeout", Value: "DURATION|auto", Default: "auto",
		Doc: "time without contact with a majority of the nodes after which a leader steps down (50ms to heartbeat-timeout; auto means heartbeat-timeout)",
		set: func(c *Config, s string) (err error) { c.LeaseTimeout, err = parseLease(s); return err },
		get: func(c *Config) string { return formatLease(c.LeaseTimeout) }},
}

// Settings returns all settings.
func Settings() []Setting { return append([]Setting(nil), settings...) }

func text(name, value, def, doc string, field func(*Config) *string) Setting {
	return Setting{Name: name, Value: value, Default: def, Doc: doc,
		set: func(c *Config, s string) error { *field(c) = s; return nil },
		get: func(c *Config) string { return *field(c) }}
}

func path(name, value, doc string, field func(*Config) *string) Setting {
	return Setting{Name: name, Value: value, Doc: doc,
		set: func(c *Config, s string) (err error) { *field(c), err = parsePath(s); return err },
		get: func(c *Config) string { return *field(c) }}
}

func size[T int | int64](name, def string, lo, hi int64, doc string, field func(*Config) *T) Setting {
	return Setting{Name: name, Value: "SIZE", Default: def,
		Doc: doc + " (" + formatBytes(lo) + " to " + formatBytes(hi) + ")",
		set: func(c *Config, s string) error {
			n, err := parseBytes(s, lo, hi)
			*field(c) = T(n)
			return err
		},
		get: func(c *Config) string { return formatBytes(int64(*field(c))) }}
}

func count[T int | uint64](name, def string, lo, hi int64, doc string, field func(*Config) *T) Setting {
	return Setting{Name: name, Value: "N", Default: def,
		Doc: doc + " (" + strconv.FormatInt(lo, 10) + " to " + strconv.FormatInt(hi, 10) + ")",
		set: func(c *Config, s string) error {
			n, err := parseCount(s, lo, hi)
			*field(c) = T(n)
			return err
		},
		get: func(c *Config) string { return strconv.FormatInt(int64(*field(c)), 10) }}
}

func interval(name, def string, lo, hi time.Duration, doc string, field func(*Config) *time.Duration) Setting {
	return Setting{Name: name, Value: "DURATION", Default: def,
		Doc: doc + " (" + event.FormatDays(lo) + " to " + event.FormatDays(hi) + ")",
		set: func(c *Config, s string) (err error) { *field(c), err = parseDuration(s, lo, hi); return err },
		get: func(c *Config) string { return event.FormatDuration(*field(c)) }}
}

func formatNetworks(networks []netip.Prefix) string {
	texts := make([]string, len(networks))
	for i, network := range networks {
		texts[i] = network.String()
	}
	return strings.Join(texts, ",")
}

var levels = []slog.Level{slog.LevelDebug, slog.LevelInfo, slog.LevelWarn, slog.LevelError}
