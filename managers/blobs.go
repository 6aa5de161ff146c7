package managers

import (
	"context"
	"errors"
	"io"

	"github.com/edri-io/edri/internal/format/blob"
	"github.com/edri-io/edri/internal/format/blob/blobio"
)

// Blob is the reference to up to 1 GiB of immutable bytes; see client.Blob.
type Blob = blob.Blob

// BlobOptions are the options of PutBlob; see client.BlobOptions.
type BlobOptions = blob.Options

// BlobReader is an io.ReadSeekCloser of a blob. Its method Info describes the blob.
type BlobReader = blobio.Reader

var errNoBlobs = errors.New("blobs need the context of a handler whose cluster is a client or a test cluster")

// PutBlob stores the content as a blob, as client.Client.PutBlob does. ctx must be the context of a handler, or derive
// from it. Each chunk starts Config.Timeout anew.
//
// The blob is stored at once, and stays if the handler fails. A redelivery that puts the same name and content gets the
// same blob.
func PutBlob(ctx context.Context, name string, content io.Reader, o BlobOptions) (Blob, error) {
	cluster, ok := ctx.Value(clusterKey{}).(blobio.Cluster)
	if !ok {
		return Blob{}, errNoBlobs
	}
	return cluster.PutBlob(ctx, name, content, o)
}

// OpenBlob returns a reader of a blob, as client.Client.OpenBlob does. ctx must be the context of a handler. Each piece
// starts Config.Timeout anew.
func OpenBlob(ctx context.Context, id string) (*BlobReader, error) {
	cluster, ok := ctx.Value(clusterKey{}).(blobio.Cluster)
	if !ok {
		return nil, errNoBlobs
	}
	return cluster.OpenBlob(ctx, id)
}

// DeleteBlob deletes a blob at once, if it exists. ctx must be the context of a handler.
func DeleteBlob(ctx context.Context, id string) error {
	cluster, ok := ctx.Value(clusterKey{}).(blobio.Cluster)
	if !ok {
		return errNoBlobs
	}
	return cluster.DeleteBlob(ctx, id)
}
