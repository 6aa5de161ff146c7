package effect

import (
	"bytes"
	"fmt"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/lossless"
)

// DefaultBucket is used if the name of a bucket is empty.
const DefaultBucket = "default"

// NoTTL means that a key never expires, even if its bucket has a TTL.
const NoTTL time.Duration = -1

// KeyChange puts or deletes a key.
type KeyChange struct {
	Bucket string // empty: DefaultBucket
	Key    string
	// Delete deletes the key instead of setting it.
	Delete bool
	// Value, ContentType and TTL apply to a put. ContentType may be empty. TTL is the time to live:
	// 0 means the bucket's TTL, and NoTTL means no expiry.
	Value       []byte
	ContentType string
	TTL         time.Duration
	// Expected, if not nil, is the revision that the key must have; 0: it must not exist. Otherwise
	// all effects are refused.
	Expected *event.Position
	// CheckOnly leaves the key unchanged, and only requires the revision in Expected.
	CheckOnly bool
}

// Put sets a key. value is encoded as JSON; a []byte or a string is copied as it is.
func (e *Effects) Put(bucket, key string, value any) {
	c := KeyChange{Bucket: bucket, Key: key}
	switch value := value.(type) {
	case []byte:
		c.Value = bytes.Clone(value)
	case string:
		c.Value = []byte(value)
	default:
		encoded, err := lossless.Marshal("value of a key", value, lossless.Public)
		if err != nil {
			Fail(e, fmt.Errorf("encode value of key %q: %w", key, err))
		}
		c.Value, c.ContentType = encoded, ContentJSON
	}
	addEffect(&e.Keys, c)
}

// Delete deletes a key. For more control, add to Keys directly.
func (e *Effects) Delete(bucket, key string) {
	addEffect(&e.Keys, KeyChange{Bucket: bucket, Key: key, Delete: true})
}
