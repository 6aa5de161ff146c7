package client

import (
	"bytes"
	"slices"
	"sync"
	"time"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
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

// maxResponse bounds one message from a server; the largest are reads, of a batch
// or a single event of 1 MiB with its attributes.
const maxResponse = 16 << 20

// server is one node's procedures.
type server struct {
	url string
	// heeded is when it last said that it is of the client's cluster; under servers.mu.
	heeded time.Time

	commit         *connect.Client[commitFrame, commitResultFrame]
	commitStream   *connect.Client[commitsFrame, resultsFrame]
	read           *connect.Client[edriv1.ReadRequest, responseFrame]
	tail           *connect.Client[edriv1.ReadRequest, responseFrame]
	get            *connect.Client[edriv1.GetRequest, recordedFrame]
	listStreams    *connect.Client[edriv1.ListStreamsRequest, edriv1.ListStreamsResponse]
	listProducers  *connect.Client[edriv1.ListProducersRequest, edriv1.ListProducersResponse]
	deleteProducer *connect.Client[edriv1.DeleteProducer, edriv1.DeleteProducerResponse]
	status         *connect.Client[edriv1.StatusRequest, edriv1.StatusResponse]
	remove         *connect.Client[edriv1.RemoveMemberRequest, edriv1.MemberResponse]
	replace        *connect.Client[edriv1.ReplaceMemberRequest, edriv1.MemberResponse]
	resume         *connect.Client[edriv1.ResumeRequest, edriv1.ResumeResponse]
	backup         *connect.Client[edriv1.BackupRequest, edriv1.BackupResponse]
	getRetention   *connect.Client[edriv1.GetRetentionRequest, edriv1.RetentionResponse]
	setRetention   *connect.Client[edriv1.SetRetentionRequest, edriv1.RetentionResponse]
	setRule        *connect.Client[edriv1.SetRetentionRuleRequest, edriv1.RetentionResponse]
	purgeStream    *connect.Client[edriv1.PurgeStreamRequest, edriv1.PurgeStreamResponse]
	erase          *connect.Client[edriv1.EraseRequest, edriv1.EraseResponse]

	deliver *connect.Client[memberFrame, deliveriesFrame]
	send    *connect.Client[sendFrame, edriv1.RequestSent]
	call    *connect.Client[sendFrame, outcomeFrame]
	attach  *connect.Client[edriv1.AttachRequest, outcomeFrame]

	callStream *connect.Client[callFrame, callResultFrame]
	beginCalls sync.Once
	calls      *calls // see callsOf
	subscriptions
	keys
	schedules schedules
	workflows runs
	access    access
	types     types
}

// subscriptions are a node's procedures that have to do with them, but deliver.
type subscriptions struct {
	create   *connect.Client[edriv1.CreateSubscription, edriv1.Subscription]
	update   *connect.Client[edriv1.UpdateSubscription, edriv1.Subscription]
	delete   *connect.Client[edriv1.DeleteSubscription, edriv1.DeleteSubscriptionResponse]
	pause    *connect.Client[edriv1.PauseSubscription, edriv1.Subscription]
	seek     *connect.Client[edriv1.SeekSubscription, edriv1.Subscription]
	show     *connect.Client[edriv1.GetSubscriptionRequest, edriv1.Subscription]
	list     *connect.Client[edriv1.ListSubscriptionsRequest, edriv1.ListSubscriptionsResponse]
	listDead *connect.Client[edriv1.ListDeadRequest, edriv1.ListDeadResponse]
	redrive  *connect.Client[edriv1.Redrive, edriv1.Redriven]
	dismiss  *connect.Client[edriv1.Dismiss, edriv1.Dismissed]
	wait     *connect.Client[edriv1.WaitSubscriptionRequest, edriv1.SubscriptionHandled]
}

func newServer(callers callers, address string) *server {
	h, url := callers.of(address)
	options := connect.WithClientOptions(
		connect.WithCodec(wire.Binary{}),
		connect.WithReadMaxBytes(maxResponse),
		// To compress costs more than it saves between the machines of one site.
		connect.WithAcceptCompression("gzip", nil, nil),
	)
	return &server{
		url:          address,
		commit:       connect.NewClient[commitFrame, commitResultFrame](h, url+edriv1connect.EventsCommitProcedure, options),
		commitStream: connect.NewClient[commitsFrame, resultsFrame](h, url+edriv1connect.EventsCommitStreamProcedure, options),
		read:         connect.NewClient[edriv1.ReadRequest, responseFrame](h, url+edriv1connect.EventsReadProcedure, options),
		tail:         connect.NewClient[edriv1.ReadRequest, responseFrame](h, url+edriv1connect.EventsTailProcedure, options),
		get:          connect.NewClient[edriv1.GetRequest, recordedFrame](h, url+edriv1connect.EventsGetProcedure, options),
		listStreams: connect.NewClient[edriv1.ListStreamsRequest, edriv1.ListStreamsResponse](
			h, url+edriv1connect.EventsListStreamsProcedure, options),
		listProducers: connect.NewClient[edriv1.ListProducersRequest, edriv1.ListProducersResponse](
			h, url+edriv1connect.EventsListProducersProcedure, options),
		deleteProducer: connect.NewClient[edriv1.DeleteProducer, edriv1.DeleteProducerResponse](
			h, url+edriv1connect.EventsDeleteProducerProcedure, options),
		status: connect.NewClient[edriv1.StatusRequest, edriv1.StatusResponse](
			h, url+edriv1connect.ClusterStatusProcedure, options),
		remove: connect.NewClient[edriv1.RemoveMemberRequest, edriv1.MemberResponse](
			h, url+edriv1connect.ClusterRemoveMemberProcedure, options),
		replace: connect.NewClient[edriv1.ReplaceMemberRequest, edriv1.MemberResponse](
			h, url+edriv1connect.ClusterReplaceMemberProcedure, options),
		resume: connect.NewClient[edriv1.ResumeRequest, edriv1.ResumeResponse](
			h, url+edriv1connect.ClusterResumeProcedure, options),
		backup: connect.NewClient[edriv1.BackupRequest, edriv1.BackupResponse](
			h, url+edriv1connect.AdminBackupProcedure, options),
		getRetention: connect.NewClient[edriv1.GetRetentionRequest, edriv1.RetentionResponse](
			h, url+edriv1connect.ClusterGetRetentionProcedure, options),
		setRetention: connect.NewClient[edriv1.SetRetentionRequest, edriv1.RetentionResponse](
			h, url+edriv1connect.ClusterSetRetentionProcedure, options),
		setRule: connect.NewClient[edriv1.SetRetentionRuleRequest, edriv1.RetentionResponse](
			h, url+edriv1connect.ClusterSetRetentionRuleProcedure, options),
		purgeStream: connect.NewClient[edriv1.PurgeStreamRequest, edriv1.PurgeStreamResponse](
			h, url+edriv1connect.ClusterPurgeStreamProcedure, options),
		erase: connect.NewClient[edriv1.EraseRequest, edriv1.EraseResponse](
			h, url+edriv1connect.ClusterEraseProcedure, options),
		deliver: connect.NewClient[memberFrame, deliveriesFrame](h, url+edriv1connect.SubscriptionsDeliverProcedure, options),
		send:    connect.NewClient[sendFrame, edriv1.RequestSent](h, url+edriv1connect.RequestsSendProcedure, options),
		call:    connect.NewClient[sendFrame, outcomeFrame](h, url+edriv1connect.RequestsCallProcedure, options),
		attach:  connect.NewClient[edriv1.AttachRequest, outcomeFrame](h, url+edriv1connect.RequestsAttachProcedure, options),

		callStream: connect.NewClient[callFrame, callResultFrame](h, url+edriv1connect.RequestsCallStreamProcedure, options),

		subscriptions: newSubscriptions(h, url, options),
		keys:          newKeys(h, url, options),
		schedules:     newSchedules(h, url, options),
		workflows:     newRuns(h, url, options),
		access:        newAccess(h, url, options),
		types:         newTypes(h, url, options),
	}
}

func newSubscriptions(h connect.HTTPClient, url string, options connect.ClientOption) subscriptions {
	return subscriptions{
		create:   connect.NewClient[edriv1.CreateSubscription, edriv1.Subscription](h, url+edriv1connect.SubscriptionsCreateProcedure, options),
		update:   connect.NewClient[edriv1.UpdateSubscription, edriv1.Subscription](h, url+edriv1connect.SubscriptionsUpdateProcedure, options),
		delete:   connect.NewClient[edriv1.DeleteSubscription, edriv1.DeleteSubscriptionResponse](h, url+edriv1connect.SubscriptionsDeleteProcedure, options),
		pause:    connect.NewClient[edriv1.PauseSubscription, edriv1.Subscription](h, url+edriv1connect.SubscriptionsPauseProcedure, options),
		seek:     connect.NewClient[edriv1.SeekSubscription, edriv1.Subscription](h, url+edriv1connect.SubscriptionsSeekProcedure, options),
		show:     connect.NewClient[edriv1.GetSubscriptionRequest, edriv1.Subscription](h, url+edriv1connect.SubscriptionsGetProcedure, options),
		list:     connect.NewClient[edriv1.ListSubscriptionsRequest, edriv1.ListSubscriptionsResponse](h, url+edriv1connect.SubscriptionsListProcedure, options),
		listDead: connect.NewClient[edriv1.ListDeadRequest, edriv1.ListDeadResponse](h, url+edriv1connect.SubscriptionsListDeadProcedure, options),
		redrive:  connect.NewClient[edriv1.Redrive, edriv1.Redriven](h, url+edriv1connect.SubscriptionsRedriveProcedure, options),
		dismiss:  connect.NewClient[edriv1.Dismiss, edriv1.Dismissed](h, url+edriv1connect.SubscriptionsDismissProcedure, options),
		wait:     connect.NewClient[edriv1.WaitSubscriptionRequest, edriv1.SubscriptionHandled](h, url+edriv1connect.SubscriptionsWaitProcedure, options),
	}
}

// keys are a node's procedures that read keys; to change them is to commit.
type keys struct {
	getKey      *connect.Client[edriv1.GetKeyRequest, edriv1.KeyEntry]
	getStream   *connect.Client[getManyFrame, foundFrame]
	listKeys    *connect.Client[edriv1.ListKeysRequest, edriv1.ListKeysResponse]
	keyHistory  *connect.Client[edriv1.KeyHistoryRequest, edriv1.KeyHistoryResponse]
	watchKeys   *connect.Client[edriv1.WatchKeysRequest, edriv1.WatchKeysResponse]
	getBucket   *connect.Client[edriv1.GetBucketRequest, edriv1.Bucket]
	listBuckets *connect.Client[edriv1.ListBucketsRequest, edriv1.ListBucketsResponse]
}

func newKeys(h connect.HTTPClient, url string, options connect.ClientOption) keys {
	return keys{
		getKey:      connect.NewClient[edriv1.GetKeyRequest, edriv1.KeyEntry](h, url+edriv1connect.KeysGetProcedure, options),
		getStream:   connect.NewClient[getManyFrame, foundFrame](h, url+edriv1connect.KeysGetStreamProcedure, options),
		listKeys:    connect.NewClient[edriv1.ListKeysRequest, edriv1.ListKeysResponse](h, url+edriv1connect.KeysListProcedure, options),
		keyHistory:  connect.NewClient[edriv1.KeyHistoryRequest, edriv1.KeyHistoryResponse](h, url+edriv1connect.KeysHistoryProcedure, options),
		watchKeys:   connect.NewClient[edriv1.WatchKeysRequest, edriv1.WatchKeysResponse](h, url+edriv1connect.KeysWatchProcedure, options),
		getBucket:   connect.NewClient[edriv1.GetBucketRequest, edriv1.Bucket](h, url+edriv1connect.KeysGetBucketProcedure, options),
		listBuckets: connect.NewClient[edriv1.ListBucketsRequest, edriv1.ListBucketsResponse](h, url+edriv1connect.KeysListBucketsProcedure, options),
	}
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
	s.learn(status.Members)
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
