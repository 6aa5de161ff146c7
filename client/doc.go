// Package client is the Go SDK of edri: append events, commit several operations
// as one, read the history, follow it, have events delivered, make requests.
//
//	c, err := client.New(client.Config{})
//	if err != nil { ... }
//	defer c.Close()
//	done, err := c.Append(ctx, "orders/42", event.ExpectAny, event.Event{
//		ID: "1", Source: "/shop", Type: "shop.order.placed", Data: []byte(`{"total":7}`),
//		DataContentType: "application/json",
//	})
//
// The functions [Append], [Call], [Send] and [Attach] do the same as the methods of these names, for
// the event types of package schema, whose data is a Go type:
//
//	receipt, err := client.Call(ctx, c, shop.PlaceOrder, shop.Order{Items: []string{"lamp"}})
//
// # Errors
//
// Every error that a call returns carries a code of package event ([event.CodeOf]). If a write
// fails with outcome_unknown, it may have taken effect, or may still do so. Any other code means
// that the write had no effect and never will. The client never reports an unknown outcome as a
// failure. It retries whenever that is safe, and asks again if an answer is lost.
//
// # How writes travel
//
// Calls from any number of goroutines share lanes. A lane is a queue of commits with one open CommitStream and one
// session. The cluster uses the session to recognize resent commits. The lane's sender puts all pending commits into
// one frame and gives each the session's next sequence number. Results carry the same numbers. A lane has at most 256
// unanswered commits, since the cluster keeps that many results of a session. If more callers wait, the client opens
// more lanes, up to 16.
//
//	Append ─┐                       ┌─ sender ──── frames ───▶ leader
//	Append ─┼─▶ queue of the lane ──┤                            │
//	Commit ─┘   (order = sequence)  └─ receiver ◀── results ─────┘
//
// A stream may break, or the server may say that it is not the leader or is unavailable. The lane
// then finds the leader and resends its unanswered commits, in order and with the same sequence
// numbers. The cluster returns the saved results of commits that it has already executed, and
// executes the others. If the lane only learns that another node leads now, it waits for the
// outstanding results and then moves there.
//
// If results are outstanding for 3 s, the lane asks whether the node is alive and knows a leader.
// If so, the lane waits up to 12 s: resending commits would make a slow cluster slower.
//
// A commit fails with outcome_unknown in these cases:
//
//   - While it is in progress, its context ends, GiveUpAfter passes or the client is closed.
//   - It was sent more than once, and the session expires or the cluster is restored from a backup.
//   - A node with lower limits refuses it, but another node may have accepted it before.
//
// A [Producer] is a lane of its own with a named session that never expires.
//
// # What a read sees
//
// Reads are linearizable unless they ask for [AllowStale]. A stale read still waits up to a second for the client's own
// writes. After commits, it asks the node for their position. After any other write, it first
// tries a linearizable read. See internal/nodes/own_writes.go.
//
// # How events are delivered
//
// [Client.Consume] joins a subscription as a member, over one Deliver stream to the leader. A settlement reports a
// handler's result, such as an acknowledgement. A credit allows the leader to send one more delivery. The member's
// sender puts all pending settlements, effects, credits and lease extensions into one frame. Its receiver starts a
// goroutine for each delivery. The member keeps a settlement until its result arrives. If the stream breaks, the member
// connects to another node, presents the tokens of its deliveries and resends the unanswered settlements. The error
// already_acked then means that an earlier try succeeded. See internal/consumer/member.go.
//
// # Silent streams
//
// One loop, in package duplex, runs every two-way stream and watches it for silence. Reads of keys and settlements have
// the same timeouts as commits. A stream for calls, for waits on runs or for a worker may be silent indefinitely. After
// 12 s without a frame, the client asks the node for its status. It gives the stream up if the node does not answer or
// knows no leader, twice in a row.
//
// # Lost hosts
//
// If a host fails, connections to it stay open. So while a request is open at a node, the client asks a second node to
// report when the cluster loses contact with the first node. All requests at the lost node then move to
// other nodes, as after a broken connection. If the client reaches no other node, it ends the connection after 4 s
// without a byte.
//
// # Which servers are asked
//
// The configured servers identify the cluster and tell the client about its other members. A
// restored cluster has a new epoch, which the client accepts from the configured URLs. Any other
// member must have the epoch that the configured servers reported last. Otherwise its URL now
// belongs to another cluster, and the client stops using it.
//
// Before its first call, the client asks one node for its version. While that node is older than 0.8, calls fail with
// the code invalid, and workers wait. See [Config.AllowOlderNodes].
//
// Commits, deliveries and workers go to the leader. Other calls begin at the first configured server.
// If that server is over 1 ms away, the client measures the configured servers in the background. It
// then moves to the leader, or to a follower that is much nearer; see internal/nodes/distance.go.
//
// # After a restore
//
// A restored cluster gives old revisions to new changes. A client that finds another epoch logs a warning. From then on
// it refuses an expected revision above 0 with epoch_changed: drop all cached revisions, and make a new client. A handler,
// tunnel or step may still expect a revision that it has read in the same attempt, with the attempt's context. Deciders
// go on too. A commit whose result was lost still fails with outcome_unknown, because the backup may contain it.
//
// # Authentication
//
// A cluster knows its callers by a certificate ([Config.TLS], [TLSFolder]), by a token
// ([Config.Token], [TokenFile]), or by the socket in a node's data directory, which only the
// owner of the node may open. Certificates and tokens may change while the program runs.
//
// With [Config.TLS] all members are called by https, except those listed in Config.Servers with
// http://. The client need not reach every member: the others forward commits to the leader.
//
// # Which calls are sent again
//
// The client resends a call until a node answers, unless a second execution would do harm:
//
//	commits: appends, keys, buckets, runs           again: their session executes them once
//	requests, updates of runs, later appends        again: the cluster knows a repeat by its id
//	create, ensure, update, pause, define,          again: they are idempotent
//	reset, retention, purge, erase, members
//	trigger, backfill, seek, redrive,               not if it may have been executed; then
//	cancel later, delete of a schedule or           the error is outcome_unknown
//	subscription
//
// A node's errors contain an edri.v1.Error. Any other error comes from the network or a proxy, such
// as a proxy's timeout. It does not say whether the call was executed.
//
// # How tunnels travel
//
// [OpenTunnel] opens a conversation with one handler. All tunnels of a client, including the tunnels of its managers,
// share one Connect stream to any node. If that stream breaks, each tunnel joins again on the next stream, and each end
// resends the messages that the other end lacks. If a tunnel stores its messages, they are sent as commits, through the
// lanes.
//
// # Concurrency
//
// Client and Producer may be used from many goroutines, a Reader from one at a
// time. Lock order: pool.mu, then lane.mu, then the locks of package nodes.
//
// # Where the code is
//
// This folder has the calls, by subject. The packages in its folder internal cannot import it:
//
//	consumer      deliveries, handlers and settlements
//	runstreams    a worker's session, and waits for runs
//	tunnelstream  the stream that all tunnels share
//	nodes         failover: the choice of a node, retries, lost hosts and silent streams
//	revisions     expected revisions after a restore
//	rpcerr        error codes, and which errors allow a retry
//	transport     addresses, HTTP/2, TLS and tokens
//	encode        the limits of a commit
//	sending       the frame limit and the timer of streams
//
// The folder has over 40 files, because Go requires all methods of Client to be declared here. Two streams are here
// too: commits (commit_lane*.go) and batched reads of keys (keys_batch.go). They decode straight into [Result] and [KeyEntry].
// In another package, each call would need a further copy or an indirect call.
package client
