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

// Frames of the procedures that the client calls.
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

// server is one node, as the client calls it.
type server struct {
	url string
	// heeded is when the node last said that it belongs to the client's cluster; under servers.mu.
	heeded time.Time
	epochs *epochs     // nil: its answers do not move the client
	epoch  event.Epoch // of its last answer; under epochs.mu

	http connect.HTTPClient
	base string // URL before the procedures' names; for a socket it differs from url
	// clients has a *connect.Client for each procedure that was called, by name.
	clients sync.Map
	monitor *monitor // nil: its requests are not watched

	beginCalls sync.Once
	calls      *calls // see callsOf
}

func newServer(callers callers, address string) *server {
	h, base := callers.of(address)
	return &server{url: address, http: h, base: base}
}

// shunTime is how long a leader that could not be reached is not tried on
// another server's word: until the others notice, they still name it.
const shunTime = 1 * time.Second

// heedTime is how long a member that serves is taken to be of the same cluster still.
const heedTime = 5 * time.Second

// servers knows the configured nodes, the members that these told of, and who was
// named as leader.
//
// The configured say which cluster is meant, also when it was restored and has another
// epoch. The others only count while they have the epoch that these said last: a member
// may have moved, and another cluster's stand at its old URL.
type servers struct {
	cfg     Config
	callers callers
	// level is the feature level that a server has said last, and levelAsked when tracesRuns has asked for it.
	level      atomic.Uint32
	levelAsked atomic.Pointer[time.Time]
	client     *Client // runs the monitors; nil in tests

	mu    sync.Mutex
	epoch []byte // of the cluster; nil: no server has said it
	known map[string]*server
	// urls are all to ask: the configured, then the other members. Without these a
	// client would lose a cluster whose nodes are replaced one after the other.
	urls   []string
	next   int    // index in urls to ask next
	leader string // the last that was said to lead; "" when not known
	failed map[string]time.Time
}

// newServers takes a normalised Config.
func newServers(cfg Config, callers callers) *servers {
	return &servers{
		cfg:     cfg,
		callers: callers,
		urls:    cfg.Servers,
		known:   make(map[string]*server),
		failed:  make(map[string]time.Time),
	}
}

// atLocked returns the server of a URL.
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

// heed takes over a server's view of its cluster. After an error others are asked next.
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

// speaksForCluster returns why a server's view of its cluster is not to be followed, nil
// if it is.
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

// doubts reports whether a server may belong to another cluster by now.
func (s *servers) doubts(n *server) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return !slices.Contains(s.cfg.Servers, n.url) && time.Since(n.heeded) > heedTime
}

// learn takes over where the members can be asked.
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

// allRefuse reports whether no server takes connections until a person changes something.
func (s *servers) allRefuse() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return !slices.ContainsFunc(s.urls, func(url string) bool { return !s.callers.refused(url) })
}

// allAmong reports whether the list has the URL of each server.
func (s *servers) allAmong(urls []string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return !slices.ContainsFunc(s.urls, func(url string) bool { return !slices.Contains(urls, url) })
}

func (s *servers) nextLocked() string { return s.urls[s.next%len(s.urls)] }

// any returns the server to read from: the first configured until it fails.
func (s *servers) any() *server {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.atLocked(s.nextLocked())
}

// towardsLeader returns the server to ask who leads: the leader as last known,
// else the next of all.
func (s *servers) towardsLeader() *server {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.leader != "" && s.epoch != nil {
		return s.atLocked(s.leader)
	}
	return s.atLocked(s.nextLocked())
}

// named records who is said to lead and returns its server; nil where url is
// empty or did not answer a moment ago.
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
	// Nodes come and go; one that is no member and did not fail lately is forgotten.
	for url, at := range s.failed {
		if time.Since(at) > shunTime {
			delete(s.failed, url)
			if !slices.Contains(s.urls, url) && url != s.leader {
				delete(s.known, url)
			}
		}
	}
}

// witness returns another server than n, a different one at each turn; nil if there is none.
func (s *servers) witness(n *server, turn int) *server {
	s.mu.Lock()
	defer s.mu.Unlock()
	others := slices.DeleteFunc(slices.Clone(s.urls), func(url string) bool { return url == n.url })
	if len(others) == 0 {
		return nil
	}
	return s.atLocked(others[turn%len(others)])
}

// leave records that the cluster has lost n, and who leads.
func (s *servers) leave(n *server, leaderURL string) {
	s.failedAt(n)
	s.named(leaderURL)
}

// passOver makes others be asked next. Where they name n as the leader, it is:
// a leader that has just been elected says for a moment that it cannot serve.
func (s *servers) passOver(n *server) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.passLocked(n)
}

func (s *servers) passLocked(n *server) {
	n.heeded = time.Time{}
	if s.leader == n.url {
		s.leader = ""
	}
	if s.nextLocked() == n.url {
		s.next = (s.next + 1) % len(s.urls)
	}
}
