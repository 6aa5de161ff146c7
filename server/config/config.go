package config

import (
	"cmp"
	"errors"
	"log/slog"
	"net"
	"net/netip"
	"path/filepath"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/secrets"
)

// ErrConfig is in the chain of every error about configuration: the operator
// must change something before another start can succeed.
var ErrConfig = errors.New("configuration")

// Config has the settings of a node. [Load] makes one from flags, environment and file;
// the settings table documents each field under its name.
type Config struct {
	NodeID  string // the node's name in the cluster
	DataDir string // the directory that holds the node's data
	Secrets string // folder of the secrets that links and pushes name; empty: "secrets" in DataDir

	Listen        string   // host:port of the API
	RaftListen    string   // host:port
	Advertise     string   // host:port or URL where clients dial the API; empty: Listen
	RaftAdvertise string   // host:port where peers dial; empty: RaftListen
	AllowHosts    []string // names by which browsers may reach the API over loopback; "*": any
	Peers         []Peer   // sorted by ID
	Join          []string // URLs of members' APIs; empty: this node is one of the initial Peers
	Replace       string   // name or server id of the member whose place it takes when it joins

	TLS       string    // folder of this node's certificates; empty: APICerts and PeerCerts, if any
	APICerts  CertFiles // instead of TLS, for certificates from another authority
	PeerCerts CertFiles // instead of TLS, for certificates from another authority
	Login     Login     // single sign-on with OpenID Connect
	Insecure  bool      // also accept connections without TLS

	MaxConnections           int           // to the API, not counting those from members' machines
	MaxConnectionsPerAddress int           // to the API, from one client address
	HeaderTimeout            time.Duration // also limits the TLS handshake
	IdleTimeout              time.Duration // of connections to the API

	PushMemory int64 // bytes for the requests of each node's pushes

	HoldFeatureLevel bool // the cluster's feature level does not rise above feature.Floor

	LogLevel  slog.Level // the lowest level that is logged
	LogFormat string     // "text" or "json"

	Limits event.Limits // the size limits of events

	DedupWindow   uint64        // events
	SegmentBytes  int64         // the size at which the journal starts a new file
	RetentionAge  time.Duration // with which a new cluster begins; 0: no limit
	FlushInterval time.Duration // the time between flushes of the state and the journal
	SessionTTL    time.Duration // how long an idle client session is kept

	SnapshotLogBytes int64 // growth of the Raft log after which it is truncated
	TrailingLogBytes int64 // how much Raft log is kept for followers that lag

	Archive       string        // folder or s3:// URL; empty: there is none
	ArchiveSecret string        // name of a secret, or "aws"
	ArchiveLag    time.Duration // how long a commit may wait before it is archived
	BackupKey     string        // name of the secret with the keys that encrypt the archive and backups; empty: no encryption

	ArchiveCheckBudget int64 // bytes of old objects that are read again in a day
	ArchiveMustFinish  bool  // Run fails if the node stops with writes that the archive may lack

	CatchupRate int64 // bytes a second

	ScrubRate     int64         // bytes a second
	ScrubInterval time.Duration // how often the stored data is checked for corruption
	DiskReserve   int64         // bytes; 0: consensus decides

	HeartbeatTimeout time.Duration // how long a follower waits for the leader before it starts an election
	ElectionTimeout  time.Duration // how long a candidate waits before it starts another election
	LeaseTimeout     time.Duration // 0: HeartbeatTimeout

	PushAllow []netip.Prefix // loopback and link-local networks to which pushes may go
	PushProxy PushProxy      // the HTTP proxy for pushes

	Gateway Gateway  // the gateway that runs inside the node
	Workers []Worker // only in the file, under "workers"
	Links   []Link   // only in the file
}

// Gateway is a web application that the node serves.
type Gateway struct {
	Site      string // folder; empty: there is none
	Listen    string // host:port
	Cert, Key string // files; empty: without TLS
	Insecure  bool   // allow a non-loopback address without TLS
	Rate      int    // requests a second from an address; 0: any number
	Develop   bool   // see gateway.Options; cannot be set by a setting

	TrustedProxies string // see gateway.Options

	MaxConnections, MaxConnectionsPerAddress int // see gateway.Service

	Spool      string // folder for uploads; empty: "spool" in the data directory
	SpoolQuota int64  // bytes
}

// CertFiles are the paths of a certificate, its key, and the authorities that sign the callers'
// certificates.
type CertFiles struct{ Cert, Key, CA string }

// Peer is a member of the set of nodes that make a cluster.
type Peer struct {
	ID      string
	Address string // host:port of its raft port
}

// APIURL returns the URL of this node's API that the cluster gives to clients.
func (c Config) APIURL() string {
	address := cmp.Or(c.Advertise, c.Listen)
	if isURL(address) {
		return address
	}
	return c.Scheme() + "://" + address
}

// Scheme is that of the API's URL. While a cluster moves to TLS, clients that have it call
// each node by https, whatever its URL says.
func (c Config) Scheme() string {
	if c.Secured() && !c.Insecure {
		return "https"
	}
	return "http"
}

// Secured reports whether the node has certificates.
func (c Config) Secured() bool {
	return c.TLS != "" || c.APICerts != CertFiles{} || c.PeerCerts != CertFiles{}
}

// RaftAddress is where peers dial.
func (c Config) RaftAddress() string {
	return cmp.Or(c.RaftAdvertise, c.RaftListen)
}

// SecretsDir returns the directory of this node's secrets.
func (c Config) SecretsDir() secrets.Dir {
	return secrets.Dir(cmp.Or(c.Secrets, filepath.Join(c.DataDir, secrets.Folder)))
}

// BootstrapDelay returns consensus.Config.BootstrapDelay. A leader calls a silent member at least every two seconds. A
// node that no other machine can reach starts at once, because development and tests create such nodes often.
func (c *Config) BootstrapDelay() time.Duration {
	hostname, _, _ := net.SplitHostPort(c.RaftAddress())
	if hostname == "localhost" || net.ParseIP(hostname).IsLoopback() {
		return 0
	}
	return 3 * time.Second
}
