package decider

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/warnings"
)

const (
	// A key also keeps up to maxOthers snapshots of other code, until they are maxOthersAge events old.
	maxOthers    = 3
	maxOthersAge = 1000

	// saveTimeout is how long a command may wait for its snapshot to be stored.
	saveTimeout = 5 * time.Second
)

// snapshotKey is the key with a stream's snapshots, as a load has read it.
type snapshotKey struct {
	c              cluster
	bucket, stream string
	isUsable       bool           // the decider has a bucket, and may read it
	epoch          event.Epoch    // only the events of this epoch may be added to the snapshots
	revision       event.Position // 0 if the key does not exist
	snapshots      []*snapshot    // the newest first
}

func readSnapshotKey(ctx context.Context, c cluster, bucket, stream string) (k *snapshotKey, err error) {
	k = &snapshotKey{c: c, bucket: bucket, stream: stream}
	if bucket == "" {
		return k, nil
	}
	if k.epoch, err = c.Epoch(ctx); err != nil {
		return nil, err
	}
	entry, err := c.Bucket(bucket).Get(ctx, stream, client.KeyReadOptions{})
	switch code := event.CodeOf(err); {
	case err == nil, code == event.CodeNotFound, errors.Is(err, client.ErrNoBucket):
	case code == event.CodeDenied, code == event.CodeInvalid:
		k.warn(err)
		return k, nil
	default:
		return nil, err
	}
	k.isUsable, k.revision = true, entry.Revision
	var newest snapshot
	if json.Unmarshal(entry.Value, &newest) != nil {
		return k, nil
	}
	for _, s := range append([]*snapshot{&newest}, newest.Others...) {
		if s != nil && s.Revision > 0 {
			s.Others = nil
			k.snapshots = append(k.snapshots, s)
		}
	}
	return k, nil
}

// save stores a snapshot if it can. An event must follow the snapshot in its stream.
func (k *snapshotKey) save(ctx context.Context, s snapshot) {
	limited, cancel := context.WithTimeout(ctx, saveTimeout)
	defer cancel()
	if err := k.store(limited, s); err != nil && !isOutdated(err) && ctx.Err() == nil {
		k.warn(err)
	}
}

func (k *snapshotKey) store(ctx context.Context, s snapshot) error {
	isWhole, err := k.hasFirstEvent(ctx)
	if err != nil || !isWhole && k.revision == 0 { // the stream was erased after the load
		return err
	}
	var bases []*snapshot
	if !isWhole {
		bases = k.bases(s.Code)
	}
	for _, other := range k.snapshots {
		isRecent := other.Revision <= s.Revision && s.Revision-other.Revision < maxOthersAge
		if slices.Contains(bases, other) || other.Code != s.Code && isRecent && len(s.Others) < maxOthers {
			s.Others = append(s.Others, other)
		}
	}
	err = k.put(ctx, s)
	switch causeOf(err) {
	case event.CodeNotFound:
		if _, err := k.c.CreateBucket(ctx, k.bucket, client.BucketConfig{}); err != nil && causeOf(err) != event.CodeExists {
			return err
		}
	case event.CodeTooLarge:
		s.Others = slices.DeleteFunc(bases, func(base *snapshot) bool { return base.Shape == s.Shape })
	default:
		return err
	}
	return k.put(ctx, s)
}

// bases returns the oldest snapshot of each shape, if the key has one of other code. They stand for the deleted events.
func (k *snapshotKey) bases(code string) (oldest []*snapshot) {
	if !slices.ContainsFunc(k.snapshots, func(s *snapshot) bool { return s.Code != code }) {
		return nil
	}
	for i, s := range k.snapshots {
		if !slices.ContainsFunc(k.snapshots[i+1:], func(older *snapshot) bool { return older.Shape == s.Shape }) {
			oldest = append(oldest, s)
		}
	}
	return oldest
}

func (k *snapshotKey) hasFirstEvent(ctx context.Context) (bool, error) {
	for e, err := range readEvents(ctx, k.c, client.Query{Stream: k.stream, Limit: 1, Consistency: client.Linearizable}, func(string) {}) {
		if event.CodeOf(err) != event.CodeCompacted {
			return e.Revision == 1, err
		}
	}
	return false, nil
}

// put has no effect if the key has changed since the load, or the cluster was restored.
func (k *snapshotKey) put(ctx context.Context, s snapshot) error {
	value, err := json.Marshal(s)
	if err != nil {
		return err
	}
	head, err := k.c.Stream(ctx, k.stream, client.ReadOptions{Consistency: client.Linearizable})
	if err != nil {
		return err
	}
	if epoch, err := k.c.Epoch(ctx); err != nil || epoch != k.epoch {
		return err
	}
	done, err := k.c.Commit(ctx,
		client.CheckStreamOp(k.stream, event.Expected(head.Revision)), // the client refuses this after a later restore
		client.PutKeyOp(k.bucket, k.stream, value, client.PutOptions{ContentType: contentJSON, Expected: &k.revision}))
	if err == nil {
		k.revision = done.Position
	}
	return err
}

func (k *snapshotKey) warn(err error) {
	warnings.Process().Once(k.bucket, string(causeOf(err))).Warn(warnings.SnapshotSkipped,
		"a decider cannot read or store a snapshot, so its loads read more events", "bucket", k.bucket, "stream", k.stream, "error", err)
}
