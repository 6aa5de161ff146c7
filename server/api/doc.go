// Package api serves a node's interfaces over HTTP, on one port. It decodes a request, checks the
// caller's rights, calls the [Node] or a state machine, and encodes the answer. docs/guides/protocols/http.md is the
// callers' manual.
//
// The services of package edriv1 speak gRPC, gRPC-Web and plain JSON, at POST /edri.v1.SERVICE/PROCEDURE:
//
//	Events         commits, reads and tails; lists of streams and producers
//	Commits        several commits of one session in one request
//	Subscriptions  subscriptions, their deliveries and their dead letters
//	Losses         the events that subscriptions and links have lost
//	Requests       requests and their responses
//	Tunnels        tunnels, and the stream of their packets
//	TunnelOutput   the stored replies of a kept tunnel, for its retried handler
//	Files          files that a gateway holds for the handlers of requests
//	Keys           buckets, keys, transactions and watches
//	Blobs          uploads, reads and lists of blobs, and their quota
//	Schedules      schedules and delayed events
//	Delayed        lists of delayed events
//	Workflows      definitions, versions, runs, and the workers' stream
//	Repairs        the work that a retry or a reset would repeat
//	Queues         limits of runs and steps
//	Types          event types and their schemas
//	Links          links to other clusters, and the calls of their connectors
//	Access         roles, tokens and revoked keys
//	People         locks for users of single sign-on
//	Cluster        status, members, retention and erasure
//	Deletions      the readers that a deletion would take events from
//	Owners         all data of one person or tenant, and its erasure
//	Failover       tells clients that a node is lost
//	Admin          backups
//	Archive        the continuous backup: its status, how long it keeps, and who writes it
//	Inspect        the caller's identity, rates, counts of runs, and stories of events
//
// The other routes are:
//
//	POST /v1/events                        CloudEvents: structured, batch or binary
//	GET  /v1/events, /v1/events/POSITION   CloudEvents, as lines of JSON or server-sent events
//	/v1/blobs/NAME, /v1/blobs/ID           puts, gets and deletions of blobs
//	POST /grpc.reflection.v1…              the schema, for tools such as grpcurl
//	GET  /livez, /readyz, /metrics
//
// # Folders
//
// This package puts the handler together from the packages under internal/:
//
//	services/     the handlers of procedures, with a package for each subject
//	cloudevents   the routes under /v1/events
//	rpc           the table of procedures, calls that go to the leader, two-way streams
//	reading       reads and tails of the journal
//	backend       commits, fresh reads, and the state that handlers share
//	auth          callers, rights and rate limits
//	apierror      the statuses of errors
//	lists         limits and cursors of lists
//	filerelay     uploaded files on their way to a handler
//	runevents     the workflow to which an event belongs
//	story         the causes and effects of an event
//
// None of them can import this package. So backend repeats the declarations of [Config], [Node] and [Links],
// and auth repeats [Rights].
//
// # Procedures
//
// Each procedure has one row, in the register function of its handler's file. The row has
// the name, the handler and the caller's rights, and says whether only the leader answers.
// A follower passes such a call on. The guard checks the row's rights before the handler
// runs, and again while the call waits.
//
// # Bytes are carried
//
// Commits, results and recorded events pass through as the bytes they are
// (package wire); only a JSON caller's are converted. A read's answer is put
// together from the journal's own bytes, a batch at a time, with one view of the
// journal for each batch and none while the network is waited for.
//
// # Tails
//
// A tail or watch that has read everything sleeps until an event concerns it (packages reading and wake).
// Over HTTP/1, a stream of server-sent events is parked meanwhile: it has its socket, but no goroutine
// (package cloudevents). One goroutine checks the rights and sockets of all parked streams, and sends their progress.
//
// # Two-way streams
//
// One loop, rpc.ServeDuplex, runs every two-way stream. It receives, applies backpressure, batches results,
// and ends the stream after a half-close or when the node stops. A new two-way procedure also needs a
// case in TestHowTwoWayStreamsEnd.
//
// # Errors
//
// Handlers return *event.Error, and one table in package apierror maps it to a status. The details go
// with it as an edri.v1.Error, or as an RFC 9457 problem in the CloudEvents binding. The header
// Edri-Error-Code has the code in each protocol. Any other error is internal: the caller gets a
// reference, and the operator's log gets the details. gRPC puts errors into trailers, whose size is
// limited. A long error is cut there, and says how much is left out.
//
// # Bounds
//
// A message has at most twice the largest commit's size (JSON is longer than
// the binary form), headers 64 KiB. A CommitStream has at most 1,024 commits or 16 MiB
// whose results were not sent yet; at that bound no more is read from it. A read's
// batch has 1,000 events or 256 KiB. A caller may bound its answers: see rpc.AnswerLimit.
package api
