package client

import (
	"context"
	"io"
	"iter"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/client/internal/transport"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/blob"
	"github.com/edri-io/edri/internal/format/blob/blobio"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/internal/worker/foreign"
)

const (
	blobsBegin    nodes.Unary[edriv1.BeginBlobRequest, edriv1.BeginBlobResponse] = rpcnames.BlobsBeginProcedure
	blobsWrite    nodes.Unary[edriv1.WriteBlobRequest, edriv1.BlobsChanged]      = rpcnames.BlobsWriteProcedure
	blobsFinish   nodes.Unary[edriv1.FinishBlobRequest, edriv1.BlobInfo]         = rpcnames.BlobsFinishProcedure
	blobsAbort    nodes.Unary[edriv1.AbortBlobRequest, edriv1.BlobsChanged]      = rpcnames.BlobsAbortProcedure
	blobsRead     nodes.Unary[edriv1.ReadBlobRequest, edriv1.ReadBlobResponse]   = rpcnames.BlobsReadProcedure
	blobsList     nodes.Unary[edriv1.ListBlobsRequest, edriv1.ListBlobsResponse] = rpcnames.BlobsListProcedure
	blobsDelete   nodes.Unary[edriv1.DeleteBlobRequest, edriv1.BlobsChanged]     = rpcnames.BlobsDeleteProcedure
	blobsGetUsage nodes.Unary[edriv1.GetBlobUsageRequest, edriv1.BlobUsage]      = rpcnames.BlobsGetUsageProcedure
	blobsSetQuota nodes.Unary[edriv1.SetBlobQuotaRequest, edriv1.BlobsChanged]   = rpcnames.BlobsSetQuotaProcedure
)

// Blob is the reference to up to 1 GiB of immutable bytes. It has an ID, a Size in bytes and a media Type.
type Blob = blob.Blob

// BlobOptions are the options of PutBlob: the media Type, a lifetime (TTL or WithRun), and the Size and SHA256 if they
// are known. Without a lifetime, the blob stays until it is deleted.
type BlobOptions = blob.Options

// BlobInfo is a Blob with the fields Created, Expires and WithRun.
type BlobInfo = blob.Info

// BlobUsage has the Quota of blobs, the Bytes in use, and the numbers of Blobs and unfinished Uploads.
type BlobUsage = blob.Usage

// BlobReader is an io.ReadSeekCloser of a blob. Its method Info describes the blob.
type BlobReader = blobio.Reader

var _ blobio.Cluster = (*Client)(nil)

// PutBlob streams the content into a blob, whose id is NAME/SHA256. The blob appears whole or not at all, and the put
// goes on if a node fails.
//
// Putting the same name and content again returns the existing blob, which then lives as long as any of its puts has
// asked for. The error is too_large above 1 GiB, and quota_exceeded if the cluster's blobs are full.
func (c *Client) PutBlob(ctx context.Context, name string, content io.Reader, o BlobOptions) (Blob, error) {
	return blobio.Put(ctx, &blobStore{cluster: &c.cluster}, name, content, o)
}

// OpenBlob returns a reader of a blob, which works until ctx ends. The error for a missing blob is not_found. A read from
// the beginning to the end fails unless the bytes have the SHA-256 in the id.
func (c *Client) OpenBlob(ctx context.Context, id string) (*BlobReader, error) {
	return blobio.Open(ctx, &blobStore{cluster: &c.cluster}, id)
}

// DeleteBlob deletes a blob. It succeeds if there is no such blob.
func (c *Client) DeleteBlob(ctx context.Context, id string) error {
	if _, _, err := blob.Split(id); err != nil {
		return err
	}
	_, err := nodes.Invoke(ctx, c.cluster.Repeat, blobsDelete, &edriv1.DeleteBlobRequest{Id: id})
	return err
}

// Blobs lists the blobs whose ids have the prefix, in the order of their ids. It leaves out those that the caller may
// not read. The sequence ends after the first error.
func (c *Client) Blobs(ctx context.Context, prefix string) iter.Seq2[BlobInfo, error] {
	return func(yield func(BlobInfo, error) bool) {
		request := &edriv1.ListBlobsRequest{Prefix: prefix}
		for more := true; more; {
			page, err := nodes.Invoke(ctx, c.cluster.Ask, blobsList, request)
			if err != nil {
				yield(BlobInfo{}, err)
				return
			}
			for _, m := range page.Blobs {
				if !yield(blobInfoOf(m), nil) {
					return
				}
				request.After = m.Id
			}
			more = page.More
		}
	}
}

// BlobUsage returns the cluster's quota for blobs, and how much of it is used.
func (c *Client) BlobUsage(ctx context.Context) (BlobUsage, error) {
	m, err := nodes.Invoke(ctx, c.cluster.Ask, blobsGetUsage, new(edriv1.GetBlobUsageRequest))
	return BlobUsage{Bytes: int64(m.GetBytes()), Quota: int64(m.GetQuota()), Blobs: int64(m.GetBlobs()), Uploads: int64(m.GetUploads())}, err
}

// SetBlobQuota sets how many bytes all blobs may have together. A quota below the usage deletes nothing.
func (c *Client) SetBlobQuota(ctx context.Context, bytes int64) error {
	if bytes < 1 {
		return event.Errorf(event.CodeInvalid, "quota of blobs %d: must be at least 1 byte", bytes)
	}
	_, err := nodes.Invoke(ctx, c.cluster.Repeat, blobsSetQuota, &edriv1.SetBlobQuotaRequest{Bytes: uint64(bytes)})
	return err
}

func blobInfoOf(m *edriv1.BlobInfo) BlobInfo {
	info := BlobInfo{ID: m.GetId(), Size: int64(m.GetSize()), Type: m.GetType(), Created: time.Unix(0, m.GetCreated()).UTC(), WithRun: m.GetWithRun()}
	if m.GetExpires() != 0 {
		info.Expires = time.Unix(0, m.Expires).UTC()
	}
	return info
}

// blobStore makes the calls of one put or get. It implements blobio.Store.
type blobStore struct {
	cluster *nodes.Cluster
	slow    atomic.Bool // the network may be too slow for large frames
}

// inBulk returns a retry policy whose calls do not delay the client's other calls. Each success starts a handler's
// timeout anew.
func (s *blobStore) inBulk(try nodes.RetryPolicy) nodes.RetryPolicy {
	return func(ctx context.Context, call func(context.Context, *nodes.Server) error) error {
		err := try(ctx, func(ctx context.Context, n *nodes.Server) error {
			if !s.slow.Load() {
				ctx = transport.InBulk(ctx)
			}
			err := call(ctx, n)
			if err != nil && transport.WasSilent(err) {
				s.slow.Store(true)
			}
			return err
		})
		if progress := foreign.Progress(ctx); progress != nil && err == nil {
			progress()
		}
		return err
	}
}

// repeatAtLeader spares the chunks the detour through a follower.
func (s *blobStore) repeatAtLeader(ctx context.Context, call func(context.Context, *nodes.Server) error) error {
	return s.cluster.RepeatAt(ctx, s.cluster.Servers.TowardsLeader, nodes.Brief, call)
}

func (s *blobStore) Begin(ctx context.Context, u blob.Upload, o blob.Options) (*blob.Info, error) {
	m, err := nodes.Invoke(ctx, s.repeatAtLeader, blobsBegin, &edriv1.BeginBlobRequest{
		Name: u.Name, Upload: u.Key, Type: o.Type, Size: uint64(o.Size), Sha256: o.SHA256, Ttl: int64(o.TTL), WithRun: o.WithRun,
	})
	if err != nil || m.Blob == nil {
		return nil, err
	}
	return new(blobInfoOf(m.Blob)), nil
}

func (s *blobStore) Write(ctx context.Context, u blob.Upload, index int, data []byte) error {
	_, err := nodes.Invoke(ctx, s.inBulk(s.repeatAtLeader), blobsWrite, &edriv1.WriteBlobRequest{Name: u.Name, Upload: u.Key, Index: uint32(index), Data: data})
	return err
}

func (s *blobStore) Finish(ctx context.Context, u blob.Upload, size int64, sha256 string) (blob.Info, error) {
	m, err := nodes.Invoke(ctx, s.repeatAtLeader, blobsFinish, &edriv1.FinishBlobRequest{Name: u.Name, Upload: u.Key, Size: uint64(size), Sha256: sha256})
	return blobInfoOf(m), err
}

func (s *blobStore) Abort(ctx context.Context, u blob.Upload) error {
	_, err := nodes.Invoke(ctx, s.repeatAtLeader, blobsAbort, &edriv1.AbortBlobRequest{Name: u.Name, Upload: u.Key})
	return err
}

func (s *blobStore) Read(ctx context.Context, id string, offset int64, length int) (blob.Info, []byte, error) {
	m, err := nodes.Invoke(ctx, s.inBulk(s.cluster.Ask), blobsRead, &edriv1.ReadBlobRequest{Id: id, Offset: uint32(offset), Length: uint32(length)})
	return blobInfoOf(m.GetBlob()), m.GetData(), err
}
