package client

import (
	"context"
	"iter"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/client/internal/rpcerr"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/rpcnames"
)

const (
	keysGetBucket   nodes.Unary[edriv1.GetBucketRequest, edriv1.Bucket]                = rpcnames.KeysGetBucketProcedure
	keysListBuckets nodes.Unary[edriv1.ListBucketsRequest, edriv1.ListBucketsResponse] = rpcnames.KeysListBucketsProcedure
)

// BucketConfig holds the limits of a bucket. The zero value is the default.
type BucketConfig struct {
	// History is the number of changes that are kept for each key, including the latest change. The default is 1, and
	// the maximum is 1,000.
	History int
	// TTL is the time to live of keys that are put without one; 0 means that they never expire.
	TTL time.Duration
	// MaxValueBytes limits the size of a value. The default is 1 MiB, which is also the maximum.
	MaxValueBytes int
	// MaxKeys is the maximum number of keys; 0 means no limit.
	MaxKeys uint64
	// KeepDeleted is how long the history of a key stays after the key is gone; default one
	// day.
	KeepDeleted time.Duration
}

// BucketInfo is the state of a bucket.
type BucketInfo struct {
	Name string
	BucketConfig
	// ID is unique, also among earlier buckets of the same name.
	ID uint64
	// Keys is the number of keys in the bucket, and ValueBytes is the total size of their values.
	Keys, ValueBytes uint64
}

// CreateBucket creates a bucket. If the name is taken, it fails with the error code exists.
func (c *Client) CreateBucket(ctx context.Context, name string, config BucketConfig) (BucketInfo, error) {
	return c.changeBucket(ctx, name, config, ops.CreateBucket, false)
}

// EnsureBucket makes a bucket, or gives the existing one this config.
func (c *Client) EnsureBucket(ctx context.Context, name string, config BucketConfig) (BucketInfo, error) {
	return c.changeBucket(ctx, name, config, ops.CreateBucket, true)
}

// UpdateBucket replaces the config. The new limits apply to later writes.
func (c *Client) UpdateBucket(ctx context.Context, name string, config BucketConfig) (BucketInfo, error) {
	return c.changeBucket(ctx, name, config, ops.UpdateBucket, false)
}

func (c *Client) changeBucket(ctx context.Context, name string, config BucketConfig, number int32, ensure bool) (BucketInfo, error) {
	m, err := config.message()
	if err != nil {
		return BucketInfo{}, err
	}
	if ensure || number == ops.UpdateBucket {
		request := &edriv1.GetBucketRequest{Name: name, Consistency: Linearizable.wire()}
		was, err := nodes.Invoke(ctx, c.askBeforeReplacing, keysGetBucket, request)
		if err != nil {
			return BucketInfo{}, err
		}
		keepUnknown(m, was.GetConfig())
	}
	// An update uses the same message fields as CreateBucket.
	op := keyOp(number, &edriv1.CreateBucket{Name: name, Config: m, Ensure: ensure})
	result, err := c.Commit(ctx, op)
	if err != nil {
		return BucketInfo{}, err
	}
	info, err := c.BucketInfo(ctx, name, KeyReadOptions{MinPosition: result.Position})
	return info, rpcerr.TookEffect(err)
}

func (b BucketConfig) message() (*edriv1.BucketConfig, error) {
	const most = 1<<32 - 1
	switch {
	case b.History < 0 || b.History > most:
		return nil, event.Errorf(event.CodeInvalid, "config.history: %d is out of range; use 1 to 1000, or 0 for the default", b.History)
	case b.MaxValueBytes < 0 || b.MaxValueBytes > most:
		return nil, event.Errorf(event.CodeInvalid, "config.max_value_bytes: %d is out of range; use at most 1 MiB, or 0 for the default", b.MaxValueBytes)
	}
	return &edriv1.BucketConfig{
		History: uint32(b.History), Ttl: int64(b.TTL), MaxValueBytes: uint32(b.MaxValueBytes),
		MaxKeys: b.MaxKeys, KeepDeleted: int64(b.KeepDeleted),
	}, nil
}

// DeleteBucket deletes a bucket with all its keys.
func (c *Client) DeleteBucket(ctx context.Context, name string) error {
	_, err := c.Commit(ctx, keyOp(ops.DeleteBucket, &edriv1.DeleteBucket{Name: name}))
	return err
}

// BucketInfo returns the state of a bucket, or not_found.
func (c *Client) BucketInfo(ctx context.Context, name string, o KeyReadOptions) (info BucketInfo, err error) {
	request := &edriv1.GetBucketRequest{Name: name}
	response, err := nodes.Invoke(ctx, c.askJournal(o.readOptions(), &request.Consistency, &request.MinPosition), keysGetBucket, request)
	if err != nil {
		return BucketInfo{}, err
	}
	return newBucketInfo(response), nil
}

// Buckets returns the buckets whose names begin with prefix, sorted by name in byte order. The sequence ends after the
// first error.
func (c *Client) Buckets(ctx context.Context, prefix string, o KeyReadOptions) iter.Seq2[BucketInfo, error] {
	return c.BucketsAfter(ctx, prefix, "", o)
}

// BucketsAfter is like Buckets, but starts after the given bucket name. Use it to resume a listing.
func (c *Client) BucketsAfter(ctx context.Context, prefix, after string, o KeyReadOptions) iter.Seq2[BucketInfo, error] {
	return func(yield func(BucketInfo, error) bool) {
		request := &edriv1.ListBucketsRequest{Prefix: prefix, After: after}
		for more := true; more; {
			page, err := nodes.Invoke(ctx, c.askJournal(o.readOptions(), &request.Consistency, &request.MinPosition), keysListBuckets, request)
			if err != nil {
				yield(BucketInfo{}, err)
				return
			}
			for _, b := range page.Buckets {
				if !yield(newBucketInfo(b), nil) {
					return
				}
				request.After = b.Name
			}
			more = page.More && len(page.Buckets) > 0
		}
	}
}

func newBucketInfo(m *edriv1.Bucket) BucketInfo {
	info := BucketInfo{Name: m.Name, ID: m.Id, Keys: m.Keys, ValueBytes: m.ValueBytes}
	if c := m.Config; c != nil {
		info.BucketConfig = BucketConfig{
			History: int(c.History), TTL: time.Duration(c.Ttl), MaxValueBytes: int(c.MaxValueBytes),
			MaxKeys: c.MaxKeys, KeepDeleted: time.Duration(c.KeepDeleted),
		}
	}
	return info
}
