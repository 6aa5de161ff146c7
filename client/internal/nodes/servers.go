package nodes

import (
	"bytes"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/revisions"
	"github.com/edri-io/edri/client/internal/transport"
	"github.com/edri-io/edri/event"
)

// shunTime is how long the client ignores a leader that it could not reach. The other nodes keep naming a
// failed leader until they notice the failure.
const shunTime = 1 * time.Second

// heedTime is how long the client trusts that a discovered node still belongs to its cluster.
const heedTime = 5 * time.Second

// Servers tracks the configured nodes, the other nodes that they have reported, and the leader.
//
// The configured nodes identify the cluster, even after a restore has changed its epoch. A discovered node is used
// only while it has the epoch that a configured node reported last. The discovered node may have moved, and a node of
// another cluster may now use its old URL.
type Servers struct {
	addresses transport.Addresses
	callers   transport.Clients
	cluster   *Cluster // runs the goroutines that detect node failures; nil in tests
	// Chosen is the server that the client prefers because of its measured latency. It is nil if no server was
	// chosen, or if that server has failed since.
	Chosen atomic.Pointer[Server]
	used   atomic.Bool // a call was made since the client last looked for a faster server

	mu    sync.Mutex
	epoch []byte // the cluster's epoch; nil until a server has reported it
	known map[string]*Server
	// urls lists the configured nodes, and then the discovered nodes. Without the discovered nodes, a client would
	// lose a cluster whose nodes are replaced one after the other.
	urls   []string
	next   int    // index in urls to ask next
	leader string // URL of the last reported leader, or "" if unknown
	failed map[string]time.Time
}

// newServers returns the initial list of servers.
func newServers(addresses transport.Addresses, callers transport.Clients) *Servers {
	return &Servers{
		addresses: addresses,
		callers:   callers,
		urls:      addresses.Servers,
		known:     make(map[string]*Server),
		failed:    make(map[string]time.Time),
	}
}

// atLocked returns the client's state for the node at a URL, and creates that state on first use.
func (s *Servers) atLocked(url string) *Server {
	n, ok := s.known[url]
	if !ok {
		n = newServer(s.callers, url)
		n.monitor = newMonitor(s.cluster, n)
		if s.cluster != nil {
			n.epochs = &s.cluster.Epochs
		}
		s.known[url] = n
	}
	return n
}

// Adopt adopts the epoch and the list of nodes from a server's status. After an error, the next call goes
// to another server.
func (s *Servers) Adopt(n *Server, status *edriv1.StatusResponse) *event.Error {
	if err := s.speaksForCluster(n, status); err != nil {
		s.failedAt(n)
		return err
	}
	if n.epochs != nil {
		n.epochs.Meet(n.URL, &n.epoch, revisions.EpochOf(status.Epoch))
	}
	s.learn(status.Members)
	return nil
}

// speaksForCluster returns an error if the server has not started, or belongs to another cluster.
func (s *Servers) speaksForCluster(n *Server, status *edriv1.StatusResponse) *event.Error {
	if len(status.Epoch) == 0 {
		return event.Errorf(event.CodeUnavailable, "server %s has not started yet: %s", n.URL, status.Reason)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if !slices.Contains(s.addresses.Servers, n.URL) && !bytes.Equal(s.epoch, status.Epoch) {
		return event.Errorf(event.CodeUnavailable, "server %s now belongs to another cluster", n.URL)
	}
	s.epoch, n.heeded = status.Epoch, time.Now()
	return nil
}

// doubts reports whether a server may belong to another cluster by now. That is true for a discovered node that has
// not confirmed its cluster within heedTime.
func (s *Servers) doubts(n *Server) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return !slices.Contains(s.addresses.Servers, n.URL) && time.Since(n.heeded) > heedTime
}

// learn replaces the list of discovered nodes with the nodes that a server has reported.
func (s *Servers) learn(members []*edriv1.Member) {
	urls := slices.Clip(s.addresses.Servers)
	for _, m := range members {
		if url, err := s.addresses.MemberURL(m.ApiUrl); err == nil && !slices.Contains(urls, url) {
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
func (s *Servers) allRefuse() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return !slices.ContainsFunc(s.urls, func(url string) bool { return !s.callers.Refused(url) })
}

func (s *Servers) nextLocked() string { return s.urls[s.next%len(s.urls)] }

// currentLocked returns the server that was chosen for its low latency, or else the next server in the list.
func (s *Servers) currentLocked() *Server {
	if n := s.Chosen.Load(); n != nil {
		return n
	}
	return s.atLocked(s.nextLocked())
}

// MarkUsed records that the client is in use, so that it keeps looking for a faster server.
func (s *Servers) MarkUsed() { s.used.Store(true) }

// Any returns the server for a call that every node can answer.
func (s *Servers) Any() *Server {
	s.MarkUsed()
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.currentLocked()
}

// alternatives returns the server that the client currently uses for reads, and the other configured servers.
func (s *Servers) alternatives() (current *Server, others []*Server) {
	s.mu.Lock()
	defer s.mu.Unlock()
	current = s.currentLocked()
	for _, url := range s.addresses.Servers {
		if n := s.atLocked(url); n != current && !slices.Contains(others, n) {
			others = append(others, n)
		}
	}
	return current, others
}

// forgetLeaderUnless forgets the cached leader if a node has just reported a different URL for the leader.
func (s *Servers) forgetLeaderUnless(url string) {
	base, err := s.addresses.MemberURL(url)
	s.mu.Lock()
	defer s.mu.Unlock()
	if err == nil && base != s.leader {
		s.leader = ""
	}
}

// InOrder returns the first configured server, or a later server after a failure. It ignores latency, because it is
// for calls whose answer depends on the node, such as Status.
func (s *Servers) InOrder() *Server {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.atLocked(s.nextLocked())
}

// TowardsLeader returns the last known leader, or else the server that the client currently uses for reads.
func (s *Servers) TowardsLeader() *Server {
	s.MarkUsed()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.leader != "" && s.epoch != nil {
		return s.atLocked(s.leader)
	}
	return s.currentLocked()
}

// isLeader reports whether n has the URL of the last known leader.
func (s *Servers) isLeader(n *Server) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return n.URL == s.leader
}

// Named records the leader's URL and returns its server. It returns nil if url is empty, or if that server
// failed within shunTime.
func (s *Servers) Named(url string) *Server {
	if url == "" {
		return nil
	}
	base, err := s.addresses.MemberURL(url)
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
func (s *Servers) failedAt(n *Server) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.failed[n.URL] = time.Now()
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
func (s *Servers) witness(n *Server, turn int) *Server {
	s.mu.Lock()
	defer s.mu.Unlock()
	others := slices.DeleteFunc(slices.Clone(s.urls), func(url string) bool { return url == n.URL })
	if len(others) == 0 {
		return nil
	}
	return s.atLocked(others[turn%len(others)])
}

// leave records that the cluster has lost contact with node n, and records the current leader's URL.
func (s *Servers) leave(n *Server, leaderURL string) {
	s.failedAt(n)
	s.Named(leaderURL)
}

// passOver sends the next call to another server. Unlike failedAt, it lets the client return to n at once
// if n is named as the leader, because a new leader is unavailable for a moment.
func (s *Servers) passOver(n *Server) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.passLocked(n)
}

func (s *Servers) passLocked(n *Server) {
	n.heeded = time.Time{}
	s.Chosen.CompareAndSwap(n, nil)
	if s.leader == n.URL {
		s.leader = ""
	}
	if s.nextLocked() == n.URL {
		s.next = (s.next + 1) % len(s.urls)
	}
}

// Len returns the number of configured and discovered nodes.
func (s *Servers) Len() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.urls)
}
