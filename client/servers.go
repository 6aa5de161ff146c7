package client

import (
	"bytes"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
)

// Each of these types holds an RPC message in its encoded form.
type (
	commitFrame       = wire.Frame[edriv1.Commit]
	commitResultFrame = wire.Frame[edriv1.CommitResult]
	commitsFrame      = wire.Frame[edriv1.CommitFrame]
	resultsFrame      = wire.Frame[edriv1.CommitResultFrame]
	responseFrame     = wire.Frame[edriv1.ReadResponse]
	recordedFrame     = wire.Frame[edriv1.RecordedEvent]
	memberFrame       = wire.Frame[edriv1.DeliverRequest]
	deliveriesFrame   = wire.Frame[edriv1.DeliverResponse]
	sendFrame         = wire.Frame[edriv1.SendRequest]
	outcomeFrame      = wire.Frame[edriv1.RequestOutcome]
	getManyFrame      = wire.Frame[edriv1.GetManyKeysRequest]
	foundFrame        = wire.Frame[edriv1.GetManyKeysResponse]
)

// server holds the client's state for calling one node.
type server struct {
	url string
	// heeded is when the node last said that it belongs to the client's cluster. It is guarded by servers.mu.
	heeded  time.Time
	epochs  *epochs     // tracks the cluster's epoch; nil if the client ignores this node's epoch
	epoch   event.Epoch // the epoch in the node's last response; guarded by epochs.mu
	applied appliedWrites

	http connect.HTTPClient
	base string // the URL prefix of all RPCs; differs from url for a Unix socket
	// clients has a *connect.Client for each procedure that was called, by name.
	clients  sync.Map
	monitor  *monitor // detects a failure of the node; may be nil
	distance distance // measured round-trip times; only the goroutine of keepChoosing uses them

	beginCalls sync.Once
	calls      *calls // the open requests at this node; created by callsOf
}

func newServer(callers callers, address string) *server {
	h, base := callers.of(address)
	return &server{url: address, http: h, base: base}
}

// shunTime is how long the client ignores a leader that it could not reach. The other nodes keep naming a
// failed leader until they notice the failure.
const shunTime = 1 * time.Second

// heedTime is how long the client trusts that a discovered node still belongs to its cluster.
const heedTime = 5 * time.Second

// servers tracks the configured nodes, the other nodes that they have reported, and the leader.
//
// The configured nodes identify the cluster, even after a restore has changed its epoch. A discovered node is used
// only while it has the epoch that a configured node reported last. The discovered node may have moved, and a node of
// another cluster may now use its old URL.
type servers struct {
	cfg     Config
	callers callers
	// level is the feature level that a server reported last. levelAsked is when tracesRuns last asked for it.
	level      atomic.Uint32
	levelAsked atomic.Pointer[time.Time]
	client     *Client // runs the goroutines that detect node failures; nil in tests
	// chosen is the server that the client prefers because of its measured latency. It is nil if no server was
	// chosen, or if that server has failed since.
	chosen atomic.Pointer[server]
	used   atomic.Bool // a call was made since the client last looked for a faster server

	mu    sync.Mutex
	epoch []byte // the cluster's epoch; nil until a server has reported it
	known map[string]*server
	// urls lists the configured nodes, and then the discovered nodes. Without the discovered nodes, a client would
	// lose a cluster whose nodes are replaced one after the other.
	urls   []string
	next   int    // index in urls to ask next
	leader string // URL of the last reported leader, or "" if unknown
	failed map[string]time.Time
}

// newServers returns the initial list of servers. cfg must be a result of Config.normalised.
func newServers(cfg Config, callers callers) *servers {
	return &servers{
		cfg:     cfg,
		callers: callers,
		urls:    cfg.Servers,
		known:   make(map[string]*server),
		failed:  make(map[string]time.Time),
	}
}

// atLocked returns the client's state for the node at a URL, and creates that state on first use.
func (s *servers) atLocked(url string) *server {
	n, ok := s.known[url]
	if !ok {
		n = newServer(s.callers, url)
		n.monitor = newMonitor(s.client, n)
		if s.client != nil {
			n.epochs = &s.client.epochs
		}
		s.known[url] = n
	}
	return n
}

// heed adopts the epoch, list of nodes and feature level from a server's status. After an error, the next call goes
// to another server.
func (s *servers) heed(n *server, status *edriv1.StatusResponse) *event.Error {
	if err := s.speaksForCluster(n, status); err != nil {
		s.failedAt(n)
		return err
	}
	if n.epochs != nil {
		n.epochs.meet(n, epochOf(status.Epoch))
	}
	s.learn(status.Members)
	s.level.Store(status.FeatureLevel)
	return nil
}

// speaksForCluster returns an error if the server has not started, or belongs to another cluster.
func (s *servers) speaksForCluster(n *server, status *edriv1.StatusResponse) *event.Error {
	if len(status.Epoch) == 0 {
		return event.Errorf(event.CodeUnavailable, "server %s has not started yet: %s", n.url, status.Reason)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if !slices.Contains(s.cfg.Servers, n.url) && !bytes.Equal(s.epoch, status.Epoch) {
		return event.Errorf(event.CodeUnavailable, "server %s now belongs to another cluster", n.url)
	}
	s.epoch, n.heeded = status.Epoch, time.Now()
	return nil
}

// doubts reports whether a server may belong to another cluster by now. That is true for a discovered node that has
// not confirmed its cluster within heedTime.
func (s *servers) doubts(n *server) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return !slices.Contains(s.cfg.Servers, n.url) && time.Since(n.heeded) > heedTime
}

// learn replaces the list of discovered nodes with the nodes that a server has reported.
func (s *servers) learn(members []*edriv1.Member) {
	urls := slices.Clip(s.cfg.Servers)
	for _, m := range members {
		if url, err := s.cfg.memberURL(m.ApiUrl); err == nil && !slices.Contains(urls, url) {
			urls = append(urls, url)
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	asked := s.nextLocked()
	s.urls = urls
	s.next = max(0, slices.Index(urls, asked))
}

// allRefuse reports whether connections to every server fail for a reason that a person must fix, such as an
// untrusted certificate.
func (s *servers) allRefuse() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return !slices.ContainsFunc(s.urls, func(url string) bool { return !s.callers.refused(url) })
}

// allAmong reports whether the given list contains the URL of every known server.
func (s *servers) allAmong(urls []string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return !slices.ContainsFunc(s.urls, func(url string) bool { return !slices.Contains(urls, url) })
}

func (s *servers) nextLocked() string { return s.urls[s.next%len(s.urls)] }

// currentLocked returns the server that was chosen for its low latency, or else the next server in the list.
func (s *servers) currentLocked() *server {
	if n := s.chosen.Load(); n != nil {
		return n
	}
	return s.atLocked(s.nextLocked())
}

func (s *servers) markUsed() { s.used.Store(true) }

// This method returns the server for a call that every node can answer.
func (s *servers) any() *server {
	s.markUsed()
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.currentLocked()
}

// alternatives returns the server that the client currently uses for reads, and the other configured servers.
func (s *servers) alternatives() (current *server, others []*server) {
	s.mu.Lock()
	defer s.mu.Unlock()
	current = s.currentLocked()
	for _, url := range s.cfg.Servers {
		if n := s.atLocked(url); n != current && !slices.Contains(others, n) {
			others = append(others, n)
		}
	}
	return current, others
}

// forgetLeaderUnless forgets the cached leader if a node has just reported a different URL for the leader.
func (s *servers) forgetLeaderUnless(url string) {
	base, err := s.cfg.memberURL(url)
	s.mu.Lock()
	defer s.mu.Unlock()
	if err == nil && base != s.leader {
		s.leader = ""
	}
}

// inOrder returns the first configured server, or a later server after a failure. It ignores latency, because it is
// for calls whose answer depends on the node, such as Status.
func (s *servers) inOrder() *server {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.atLocked(s.nextLocked())
}

// towardsLeader returns the last known leader, or else the server that the client currently uses for reads.
func (s *servers) towardsLeader() *server {
	s.markUsed()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.leader != "" && s.epoch != nil {
		return s.atLocked(s.leader)
	}
	return s.currentLocked()
}

// isLeader reports whether n has the URL of the last known leader.
func (s *servers) isLeader(n *server) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return n.url == s.leader
}

// named records the leader's URL and returns its server. It returns nil if url is empty, or if that server
// failed within shunTime.
func (s *servers) named(url string) *server {
	if url == "" {
		return nil
	}
	base, err := s.cfg.memberURL(url)
	if err != nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if at, ok := s.failed[base]; ok && time.Since(at) < shunTime {
		return nil
	}
	s.leader = base
	return s.atLocked(base)
}

// failedAt records that a server did not answer, so that others are asked.
func (s *servers) failedAt(n *server) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.failed[n.url] = time.Now()
	s.passLocked(n)
	// Forget a node that is no longer a member and has not failed recently.
	for url, at := range s.failed {
		if time.Since(at) > shunTime {
			delete(s.failed, url)
			if !slices.Contains(s.urls, url) && url != s.leader {
				delete(s.known, url)
			}
		}
	}
}

// witness returns a server that the client can ask whether n has failed, or nil if n is the only server. Increasing the
// counter (turn) rotates through the other servers.
func (s *servers) witness(n *server, turn int) *server {
	s.mu.Lock()
	defer s.mu.Unlock()
	others := slices.DeleteFunc(slices.Clone(s.urls), func(url string) bool { return url == n.url })
	if len(others) == 0 {
		return nil
	}
	return s.atLocked(others[turn%len(others)])
}

// leave records that the cluster has lost contact with node n, and records the current leader's URL.
func (s *servers) leave(n *server, leaderURL string) {
	s.failedAt(n)
	s.named(leaderURL)
}

// passOver sends the next call to another server. Unlike failedAt, it lets the client return to n at once
// if n is named as the leader, because a new leader is unavailable for a moment.
func (s *servers) passOver(n *server) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.passLocked(n)
}

func (s *servers) passLocked(n *server) {
	n.heeded = time.Time{}
	s.chosen.CompareAndSwap(n, nil)
	if s.leader == n.url {
		s.leader = ""
	}
	if s.nextLocked() == n.url {
		s.next = (s.next + 1) % len(s.urls)
	}
}
