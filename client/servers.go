package client

import (
	"bytes"
	"slices"
	"sync"
	"time"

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

	commit         unary[commitFrame, commitResultFrame]
	commitStream   duplex[commitsFrame, resultsFrame]
	read           download[edriv1.ReadRequest, responseFrame]
	tail           download[edriv1.ReadRequest, responseFrame]
	get            unary[edriv1.GetRequest, recordedFrame]
	listStreams    unary[edriv1.ListStreamsRequest, edriv1.ListStreamsResponse]
	listProducers  unary[edriv1.ListProducersRequest, edriv1.ListProducersResponse]
	deleteProducer unary[edriv1.DeleteProducer, edriv1.DeleteProducerResponse]
	status         unary[edriv1.StatusRequest, edriv1.StatusResponse]
	remove         unary[edriv1.RemoveMemberRequest, edriv1.MemberResponse]
	replace        unary[edriv1.ReplaceMemberRequest, edriv1.MemberResponse]
	resume         unary[edriv1.ResumeRequest, edriv1.ResumeResponse]
	backup         download[edriv1.BackupRequest, edriv1.BackupResponse]
	getRetention   unary[edriv1.GetRetentionRequest, edriv1.RetentionResponse]
	setRetention   unary[edriv1.SetRetentionRequest, edriv1.RetentionResponse]
	setRule        unary[edriv1.SetRetentionRuleRequest, edriv1.RetentionResponse]
	purgeStream    unary[edriv1.PurgeStreamRequest, edriv1.PurgeStreamResponse]
	erase          unary[edriv1.EraseRequest, edriv1.EraseResponse]

	deliver duplex[memberFrame, deliveriesFrame]
	send    unary[sendFrame, edriv1.RequestSent]
	call    unary[sendFrame, outcomeFrame]
	attach  unary[edriv1.AttachRequest, outcomeFrame]

	callStream duplex[callFrame, callResultFrame]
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
	create   unary[edriv1.CreateSubscription, edriv1.Subscription]
	update   unary[edriv1.UpdateSubscription, edriv1.Subscription]
	delete   unary[edriv1.DeleteSubscription, edriv1.DeleteSubscriptionResponse]
	pause    unary[edriv1.PauseSubscription, edriv1.Subscription]
	seek     unary[edriv1.SeekSubscription, edriv1.Subscription]
	show     unary[edriv1.GetSubscriptionRequest, edriv1.Subscription]
	list     unary[edriv1.ListSubscriptionsRequest, edriv1.ListSubscriptionsResponse]
	listDead unary[edriv1.ListDeadRequest, edriv1.ListDeadResponse]
	redrive  unary[edriv1.Redrive, edriv1.Redriven]
	dismiss  unary[edriv1.Dismiss, edriv1.Dismissed]
	wait     unary[edriv1.WaitSubscriptionRequest, edriv1.SubscriptionHandled]
}

func newServer(callers callers, address string) *server {
	h, url := callers.of(address)
	at := endpoint{h, url}
	return &server{
		url:            address,
		commit:         newUnary[commitFrame, commitResultFrame](at, edriv1connect.EventsCommitProcedure),
		commitStream:   newDuplex[commitsFrame, resultsFrame](at, edriv1connect.EventsCommitStreamProcedure),
		read:           newDownload[edriv1.ReadRequest, responseFrame](at, edriv1connect.EventsReadProcedure),
		tail:           newDownload[edriv1.ReadRequest, responseFrame](at, edriv1connect.EventsTailProcedure),
		get:            newUnary[edriv1.GetRequest, recordedFrame](at, edriv1connect.EventsGetProcedure),
		listStreams:    newUnary[edriv1.ListStreamsRequest, edriv1.ListStreamsResponse](at, edriv1connect.EventsListStreamsProcedure),
		listProducers:  newUnary[edriv1.ListProducersRequest, edriv1.ListProducersResponse](at, edriv1connect.EventsListProducersProcedure),
		deleteProducer: newUnary[edriv1.DeleteProducer, edriv1.DeleteProducerResponse](at, edriv1connect.EventsDeleteProducerProcedure),
		status:         newUnary[edriv1.StatusRequest, edriv1.StatusResponse](at, edriv1connect.ClusterStatusProcedure),
		remove:         newUnary[edriv1.RemoveMemberRequest, edriv1.MemberResponse](at, edriv1connect.ClusterRemoveMemberProcedure),
		replace:        newUnary[edriv1.ReplaceMemberRequest, edriv1.MemberResponse](at, edriv1connect.ClusterReplaceMemberProcedure),
		resume:         newUnary[edriv1.ResumeRequest, edriv1.ResumeResponse](at, edriv1connect.ClusterResumeProcedure),
		backup:         newDownload[edriv1.BackupRequest, edriv1.BackupResponse](at, edriv1connect.AdminBackupProcedure),
		getRetention:   newUnary[edriv1.GetRetentionRequest, edriv1.RetentionResponse](at, edriv1connect.ClusterGetRetentionProcedure),
		setRetention:   newUnary[edriv1.SetRetentionRequest, edriv1.RetentionResponse](at, edriv1connect.ClusterSetRetentionProcedure),
		setRule:        newUnary[edriv1.SetRetentionRuleRequest, edriv1.RetentionResponse](at, edriv1connect.ClusterSetRetentionRuleProcedure),
		purgeStream:    newUnary[edriv1.PurgeStreamRequest, edriv1.PurgeStreamResponse](at, edriv1connect.ClusterPurgeStreamProcedure),
		erase:          newUnary[edriv1.EraseRequest, edriv1.EraseResponse](at, edriv1connect.ClusterEraseProcedure),
		deliver:        newDuplex[memberFrame, deliveriesFrame](at, edriv1connect.SubscriptionsDeliverProcedure),
		send:           newUnary[sendFrame, edriv1.RequestSent](at, edriv1connect.RequestsSendProcedure),
		call:           newUnary[sendFrame, outcomeFrame](at, edriv1connect.RequestsCallProcedure),
		attach:         newUnary[edriv1.AttachRequest, outcomeFrame](at, edriv1connect.RequestsAttachProcedure),

		callStream: newDuplex[callFrame, callResultFrame](at, edriv1connect.RequestsCallStreamProcedure),

		subscriptions: newSubscriptions(at),
		keys:          newKeys(at),
		schedules:     newSchedules(at),
		workflows:     newRuns(at),
		access:        newAccess(at),
		types:         newTypes(at),
	}
}

func newSubscriptions(at endpoint) subscriptions {
	return subscriptions{
		create:   newUnary[edriv1.CreateSubscription, edriv1.Subscription](at, edriv1connect.SubscriptionsCreateProcedure),
		update:   newUnary[edriv1.UpdateSubscription, edriv1.Subscription](at, edriv1connect.SubscriptionsUpdateProcedure),
		delete:   newUnary[edriv1.DeleteSubscription, edriv1.DeleteSubscriptionResponse](at, edriv1connect.SubscriptionsDeleteProcedure),
		pause:    newUnary[edriv1.PauseSubscription, edriv1.Subscription](at, edriv1connect.SubscriptionsPauseProcedure),
		seek:     newUnary[edriv1.SeekSubscription, edriv1.Subscription](at, edriv1connect.SubscriptionsSeekProcedure),
		show:     newUnary[edriv1.GetSubscriptionRequest, edriv1.Subscription](at, edriv1connect.SubscriptionsGetProcedure),
		list:     newUnary[edriv1.ListSubscriptionsRequest, edriv1.ListSubscriptionsResponse](at, edriv1connect.SubscriptionsListProcedure),
		listDead: newUnary[edriv1.ListDeadRequest, edriv1.ListDeadResponse](at, edriv1connect.SubscriptionsListDeadProcedure),
		redrive:  newUnary[edriv1.Redrive, edriv1.Redriven](at, edriv1connect.SubscriptionsRedriveProcedure),
		dismiss:  newUnary[edriv1.Dismiss, edriv1.Dismissed](at, edriv1connect.SubscriptionsDismissProcedure),
		wait:     newUnary[edriv1.WaitSubscriptionRequest, edriv1.SubscriptionHandled](at, edriv1connect.SubscriptionsWaitProcedure),
	}
}

// keys are a node's procedures that read keys; to change them is to commit.
type keys struct {
	getKey      unary[edriv1.GetKeyRequest, edriv1.KeyEntry]
	getStream   duplex[getManyFrame, foundFrame]
	listKeys    unary[edriv1.ListKeysRequest, edriv1.ListKeysResponse]
	keyHistory  unary[edriv1.KeyHistoryRequest, edriv1.KeyHistoryResponse]
	watchKeys   download[edriv1.WatchKeysRequest, edriv1.WatchKeysResponse]
	getBucket   unary[edriv1.GetBucketRequest, edriv1.Bucket]
	listBuckets unary[edriv1.ListBucketsRequest, edriv1.ListBucketsResponse]
}

func newKeys(at endpoint) keys {
	return keys{
		getKey:      newUnary[edriv1.GetKeyRequest, edriv1.KeyEntry](at, edriv1connect.KeysGetProcedure),
		getStream:   newDuplex[getManyFrame, foundFrame](at, edriv1connect.KeysGetStreamProcedure),
		listKeys:    newUnary[edriv1.ListKeysRequest, edriv1.ListKeysResponse](at, edriv1connect.KeysListProcedure),
		keyHistory:  newUnary[edriv1.KeyHistoryRequest, edriv1.KeyHistoryResponse](at, edriv1connect.KeysHistoryProcedure),
		watchKeys:   newDownload[edriv1.WatchKeysRequest, edriv1.WatchKeysResponse](at, edriv1connect.KeysWatchProcedure),
		getBucket:   newUnary[edriv1.GetBucketRequest, edriv1.Bucket](at, edriv1connect.KeysGetBucketProcedure),
		listBuckets: newUnary[edriv1.ListBucketsRequest, edriv1.ListBucketsResponse](at, edriv1connect.KeysListBucketsProcedure),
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
