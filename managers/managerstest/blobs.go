package managerstest

import (
	"cmp"
	"context"
	"io"
	"sync"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/blob"
	"github.com/edri-io/edri/internal/format/blob/blobio"
	"github.com/edri-io/edri/managers"
)

var _ blobio.Cluster = (*Cluster)(nil)

// PutBlob stores a blob, as client.Client.PutBlob does. There is no quota. This cluster executes no runs, so a blob
// with the option WithRun stays.
func (c *Cluster) PutBlob(ctx context.Context, name string, content io.Reader, o managers.BlobOptions) (managers.Blob, error) {
	return blobio.Put(ctx, &blobCall{stored: &c.blobs}, name, content, o)
}

// OpenBlob returns a reader of a blob, as client.Client.OpenBlob does.
func (c *Cluster) OpenBlob(ctx context.Context, id string) (*managers.BlobReader, error) {
	return blobio.Open(ctx, &blobCall{stored: &c.blobs}, id)
}

// DeleteBlob deletes a blob, if it exists.
func (c *Cluster) DeleteBlob(_ context.Context, id string) error {
	_, _, err := blob.Split(id)
	c.blobs.Delete(id)
	return err
}

// storedBlob never changes once it is in the cluster's map.
type storedBlob struct {
	blob.Info
	data []byte
}

// blobCall is the blobio.Store of one put or get.
type blobCall struct {
	stored  *sync.Map // of storedBlob, by id
	options blob.Options

	mu   sync.Mutex
	data []byte
}

func (c *blobCall) find(id string) (b storedBlob, found bool) {
	value, _ := c.stored.Load(id)
	b, found = value.(storedBlob)
	return b, found && (b.Expires.IsZero() || time.Now().Before(b.Expires))
}

func (c *blobCall) Begin(ctx context.Context, u blob.Upload, o blob.Options) (*blob.Info, error) {
	c.options = o
	if _, found := c.find(blob.ID(u.Name, o.SHA256)); !found {
		return nil, nil
	}
	info, err := c.Finish(ctx, u, 0, o.SHA256)
	return &info, err
}

func (c *blobCall) Write(_ context.Context, _ blob.Upload, index int, data []byte) error {
	end := index*blob.ChunkBytes + len(data)
	if err := blob.CheckSize(int64(end)); err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.data = append(c.data, make([]byte, max(end-len(c.data), 0))...)
	copy(c.data[index*blob.ChunkBytes:], data)
	return nil
}

func (c *blobCall) Finish(_ context.Context, u blob.Upload, size int64, sha256 string) (blob.Info, error) {
	id, o := blob.ID(u.Name, sha256), c.options
	b, found := c.find(id)
	if !found {
		b = storedBlob{ID: id, Size: size, Type: cmp.Or(o.Type, blob.DefaultType), Created: time.Now(), WithRun: o.WithRun, data: c.data}
	}
	switch until := time.Now().Add(o.TTL); {
	case o.TTL == 0:
		b.Expires = time.Time{}
	case !found || !b.Expires.IsZero() && until.After(b.Expires):
		b.Expires = until
	}
	c.stored.Store(id, b)
	return b.Info, nil
}

func (c *blobCall) Abort(context.Context, blob.Upload) error { return nil }

func (c *blobCall) Read(_ context.Context, id string, offset int64, length int) (blob.Info, []byte, error) {
	b, found := c.find(id)
	if !found {
		return blob.Info{}, nil, event.Errorf(event.CodeNotFound, "there is no blob %s", id)
	}
	return b.Info, b.data[min(offset, b.Size):min(offset+int64(length), b.Size)], nil
}
