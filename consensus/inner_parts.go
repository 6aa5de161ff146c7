package consensus

import (
	"context"
	"io"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/files"
	"github.com/edri-io/edri/consensus/internal/health"
	"github.com/edri-io/edri/consensus/internal/reads"
	"github.com/edri-io/edri/consensus/internal/succession"
	"github.com/edri-io/edri/consensus/transport"
	"github.com/edri-io/edri/event"
)

// inner passes the public calls of Node on to the parts in internal. Node must not embed these parts themselves,
// because all their exported names would become public.
type inner struct {
	succession *succession.Succession
	files      *files.Files
	reads      *reads.Reads
	health     *health.Health
}

// Leader returns the leader's server id and API URL, empty when unknown.
func (n inner) Leader() (serverID, apiURL string) { return n.succession.Leader() }

// HungUp is called by the network when an incoming Raft connection from another node has closed.
func (n inner) HungUp() { n.succession.HungUp() }

// LostMembers returns the members that do not answer this leader. On a follower the list is empty. The caller must not
// modify the list. The returned channel is closed when the list or the leader changes.
func (n inner) LostMembers() (serverIDs []string, outdated <-chan struct{}) {
	return n.succession.LostMembers()
}

// Image returns this node's state and journal as a snapshot stream, and the stream's size. A node whose own state is
// damaged asks for it.
func (n inner) Image() (io.ReadCloser, int64, error) { return n.files.Image() }

// OpenSegment opens a completed, read-only file (a sealed segment) of the journal, to be sent to a peer.
func (n inner) OpenSegment(s transport.Segment) (transport.SegmentFile, error) {
	return n.files.OpenSegment(s)
}

// ReceiveSnapshot stores a snapshot that the leader sends. It implements transport.Receiver. The snapshot takes effect
// only when Raft calls Restore. If this attempt fails, the fetched segments stay for the next attempt.
func (n inner) ReceiveSnapshot(ctx context.Context, stream io.Reader, req *raft.InstallSnapshotRequest) (release func(), err error) {
	return n.files.ReceiveSnapshot(ctx, stream, req)
}

// Await waits until this node has applied the events up to the given position. For a linearizable read, it also waits
// until the node has applied every commit that was acknowledged before the call.
func (n inner) Await(ctx context.Context, linearizable bool, min event.Position) error {
	return n.reads.Await(ctx, linearizable, min)
}

// Applied returns a channel that is closed when this node has applied more entries. A View that is opened
// afterwards includes these entries.
func (n inner) Applied() <-chan struct{} { return n.reads.Applied() }

// WhenApplied calls the given function as soon as this node has applied all entries that Raft has committed so far,
// which may be immediately. On the leader, these entries include every acknowledged commit.
func (n inner) WhenApplied(do func()) { n.reads.WhenApplied(do) }

// WaitBeyond waits until this node has applied an event after the given position. While callers wait on a follower, the
// leader notifies that follower of each commit immediately. The notifications start within a second.
func (n inner) WaitBeyond(ctx context.Context, position event.Position) error {
	return n.reads.WaitBeyond(ctx, position)
}

// AwaitCluster waits until this node has a state. In a new cluster, that means waiting for the first leader. A node
// that is joining or replacing a corrupt state returns the error code "unavailable" at once, because other nodes can
// serve the caller.
func (n inner) AwaitCluster(ctx context.Context) error { return n.reads.AwaitCluster(ctx) }

// Now returns the cluster's time in nanoseconds since 1970. Timers fire by this time. It may move backwards.
func (n inner) Now() int64 { return n.health.Now() }
