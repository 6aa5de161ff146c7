// Package blobio streams blobs to and from a cluster, in flat memory.
//
// The Go client, the node's HTTP routes and the test clusters share this code. Each provides a Store with the calls of
// the service edri.v1.Blobs.
package blobio

import (
	"context"
	"io"

	"github.com/edri-io/edri/internal/format/blob"
)

// Store has the calls of a put and a get. It repeats a call whose outcome is unknown.
type Store interface {
	// Begin returns the blob instead of beginning an upload, if o.SHA256 names an existing blob.
	Begin(ctx context.Context, u blob.Upload, o blob.Options) (existing *blob.Info, err error)
	// Write does not keep the data.
	Write(ctx context.Context, u blob.Upload, index int, data []byte) error
	Finish(ctx context.Context, u blob.Upload, size int64, sha256 string) (blob.Info, error)
	Abort(ctx context.Context, u blob.Upload) error
	// Read returns fewer bytes than length only at the blob's end.
	Read(ctx context.Context, id string, offset int64, length int) (blob.Info, []byte, error)
}

// Cluster is a cluster on which handlers and steps can use blobs.
type Cluster interface {
	PutBlob(ctx context.Context, name string, content io.Reader, o blob.Options) (blob.Blob, error)
	OpenBlob(ctx context.Context, id string) (*Reader, error)
	DeleteBlob(ctx context.Context, id string) error
}
