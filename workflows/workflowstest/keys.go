package workflowstest

import (
	"cmp"
	"context"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/run/runwire"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/managers/kv"
)

// CreateBucket makes a bucket. From the first call on, changes of keys in buckets that do not exist fail,
// as they do in a real cluster. Before that the cluster makes each bucket that a step names, so that small
// tests need not create buckets.
func (c *Cluster) CreateBucket(name string) error {
	c.mu.Lock()
	c.bucketed = true
	c.mu.Unlock()
	_, err := c.execute(context.Background(), ops.CreateBucket, newBucket(name))
	return err
}

func newBucket(name string) proto.Message {
	return &edriv1.CreateBucket{Name: name, Config: &edriv1.BucketConfig{}}
}

// makeBucketsLocked makes the buckets that effects name, unless the test does so itself.
func (c *Cluster) makeBucketsLocked(e *managers.Effects) {
	if c.bucketed || len(e.Keys) == 0 {
		return
	}
	v := c.state.View()
	defer v.Close()
	for _, k := range e.Keys {
		name := cmp.Or(k.Bucket, managers.DefaultBucket)
		if _, err := kv.BucketOf(v, name); event.CodeOf(err) != event.CodeNotFound {
			continue
		}
		if op, err := runwire.EncodeOp(ops.CreateBucket, newBucket(name)); err == nil {
			_, _ = c.commitLocked(op) // if this fails, the effects are refused with their own error
		}
	}
}

// Key returns the value of a key.
func (c *Cluster) Key(bucket, key string) (managers.Key, bool) {
	v := c.state.View()
	defer v.Close()
	e, err := kv.Get(v, bucket, key)
	if err != nil {
		return managers.Key{}, false
	}
	k := managers.Key{Bucket: bucket, Key: key, Value: e.Value, ContentType: e.ContentType, Revision: e.Revision}
	if e.Expires != 0 {
		k.Expires = time.Unix(0, e.Expires).UTC()
	}
	return k, true
}
