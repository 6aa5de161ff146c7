package workflowstest

import (
	"context"
	"io"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/blobs"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/blob/blobio"
	"github.com/edri-io/edri/server/machines"
	"github.com/edri-io/edri/workflows"
)

var _ blobio.Cluster = (*Cluster)(nil)

// PutBlob stores a blob, as client.Client.PutBlob does. Its lifetime passes in the test's time.
func (c *Cluster) PutBlob(ctx context.Context, name string, content io.Reader, o workflows.BlobOptions) (workflows.Blob, error) {
	return blobio.Put(ctx, blobs.Store{Node: blobNode{c}, Rename: machines.BlobName}, name, content, o)
}

// OpenBlob returns a reader of a blob, as client.Client.OpenBlob does.
func (c *Cluster) OpenBlob(ctx context.Context, id string) (*workflows.BlobReader, error) {
	return blobio.Open(ctx, blobs.Store{Node: blobNode{c}}, id)
}

// DeleteBlob deletes a blob, if it exists.
func (c *Cluster) DeleteBlob(ctx context.Context, id string) error {
	return blobs.Store{Node: blobNode{c}}.Delete(ctx, id)
}

// blobNode adapts the Cluster to blobs.Node. Unlike node, it is called without Cluster.mu.
type blobNode struct{ cluster *Cluster }

func (n blobNode) Propose(ctx context.Context, op uint32, body []byte) error {
	n.cluster.mu.Lock()
	defer n.cluster.mu.Unlock()
	defer n.cluster.settleLocked()
	return n.cluster.node.Propose(ctx, op, body)
}

func (n blobNode) ProposeBulk(ctx context.Context, op uint32, body []byte) error {
	return n.Propose(ctx, op, body)
}

func (n blobNode) Await(context.Context, bool, event.Position) error { return nil }

func (n blobNode) View() *core.View { return n.cluster.node.View() }
