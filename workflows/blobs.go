package workflows

import (
	"cmp"
	"context"
	"io"

	"github.com/edri-io/edri/internal/format/blob"
	"github.com/edri-io/edri/internal/format/blob/blobio"
	"github.com/edri-io/edri/workflows/internal/attempt"
)

// Blob is the reference to up to 1 GiB of immutable bytes; see client.Blob. A step returns one in place of a large
// result. Workflow code only passes it on, and a later step reads it.
type Blob = blob.Blob

// BlobOptions are the options of PutBlob; see client.BlobOptions.
type BlobOptions = blob.Options

// BlobReader is an io.ReadSeekCloser of a blob. Its method Info describes the blob.
type BlobReader = blobio.Reader

// PutBlob stores the content as a blob, as client.Client.PutBlob does. ctx must be the context of a step. An empty name
// means the run's id. The blob stays until it is deleted, unless the options give it a lifetime.
//
// The blob is stored at once, and stays if the step fails. An attempt that puts the same name and content gets the
// same blob.
func PutBlob(ctx context.Context, name string, content io.Reader, o BlobOptions) (Blob, error) {
	cluster, err := attempt.Blobs(ctx)
	if err != nil {
		return Blob{}, err
	}
	return cluster.PutBlob(ctx, cmp.Or(name, attempt.RunID(ctx)), content, o)
}

// OpenBlob returns a reader of a blob, as client.Client.OpenBlob does. ctx must be the context of a step.
func OpenBlob(ctx context.Context, id string) (*BlobReader, error) {
	cluster, err := attempt.Blobs(ctx)
	if err != nil {
		return nil, err
	}
	return cluster.OpenBlob(ctx, id)
}

// DeleteBlob deletes a blob at once, if it exists. ctx must be the context of a step.
func DeleteBlob(ctx context.Context, id string) error {
	cluster, err := attempt.Blobs(ctx)
	if err != nil {
		return err
	}
	return cluster.DeleteBlob(ctx, id)
}

// StepRunID returns the id of a step's run, for example for BlobOptions.WithRun.
func StepRunID(ctx context.Context) string { return attempt.RunID(ctx) }
