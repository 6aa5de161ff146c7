package managers

import (
	"context"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/effect"
)

// DefaultBucket is used if the name of a bucket is empty.
const DefaultBucket = effect.DefaultBucket

// NoTTL means that a key never expires, even if its bucket has a TTL.
const NoTTL = effect.NoTTL

// KeyChange puts or deletes a key.
type KeyChange = effect.KeyChange

// Key is the current state of a key.
type Key struct {
	Bucket, Key string
	Value       []byte
	ContentType string
	// Revision is the position of its last change.
	Revision event.Position
	Expires  time.Time // zero: never
}

// KeyReader is a Cluster that reads keys for process workers. A read sees all writes that were
// acknowledged before it. The error for a missing key is not_found.
type KeyReader interface {
	ReadKey(ctx context.Context, bucket, key string) (Key, error)
}
