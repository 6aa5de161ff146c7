package managerstest

import (
	"bytes"
	"context"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/nobucket"
	"github.com/edri-io/edri/managers"
)

var _ managers.KeyReader = (*Cluster)(nil)

// CreateBucket creates an empty bucket. Unlike in a real cluster, a write also creates its bucket.
func (c *Cluster) CreateBucket(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.buckets[name] = true
}

// ReadKey returns a key. Keys never expire here, and their changes are not recorded as events. The error for a
// bucket that does not exist wraps client.ErrNoBucket.
func (c *Cluster) ReadKey(_ context.Context, bucket, key string) (managers.Key, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.buckets[bucket] {
		return managers.Key{}, nobucket.Refusal(bucket)
	}
	k, ok := c.keys[[2]string{bucket, key}]
	if !ok {
		return managers.Key{}, event.Errorf(event.CodeNotFound, "key %q of bucket %q does not exist", key, bucket)
	}
	return k, nil
}

// checkKeysLocked checks the expected revisions of the changes of one commit.
func (c *Cluster) checkKeysLocked(changes []managers.KeyChange) error {
	for _, k := range changes {
		if actual := c.keys[placeOf(k)].Revision; k.Expected != nil && *k.Expected != actual {
			return event.Errorf(event.CodeRevisionConflict, "key %q is at revision %d, expected %d", k.Key, actual, *k.Expected)
		}
	}
	return nil
}

func (c *Cluster) changeKeysLocked(changes []managers.KeyChange) {
	for _, k := range changes {
		if k.CheckOnly {
			continue
		}
		c.keyChanges++
		place := placeOf(k)
		c.buckets[place[0]] = true
		if k.Delete {
			delete(c.keys, place)
			continue
		}
		c.keys[place] = managers.Key{
			Bucket: place[0], Key: k.Key, Value: bytes.Clone(k.Value), ContentType: k.ContentType, Revision: c.keyChanges,
		}
	}
}

func placeOf(k managers.KeyChange) [2]string {
	if k.Bucket == "" {
		return [2]string{managers.DefaultBucket, k.Key}
	}
	return [2]string{k.Bucket, k.Key}
}
