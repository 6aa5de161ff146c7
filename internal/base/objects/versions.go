package objects

import (
	"context"
	"strings"

	"github.com/minio/minio-go/v7"
)

// KeepsVersions reports whether a store is a bucket that keeps deleted objects as noncurrent versions, and
// is not known to have a lifecycle rule that expires them.
func KeepsVersions(ctx context.Context, store Store) bool {
	b, ok := innermost(store).(*bucket)
	if !ok {
		return false
	}
	api, err := b.conn.client()
	if err != nil {
		return false // every other call reports it
	}
	versioning, err := api.GetBucketVersioning(ctx, b.name)
	versioned := versioning.Enabled() || versioning.Suspended()
	// The keys may lack the permission to ask. The header is only a fallback, since servers without versions send it too.
	if err != nil && minio.ToErrorResponse(err).Code != minio.NotImplemented {
		versioned = b.conn.sawVersion.Load()
	}
	return versioned && !b.expiresVersions(ctx, api)
}

// expiresVersions reports whether a lifecycle rule expires all noncurrent versions below the prefix.
func (b *bucket) expiresVersions(ctx context.Context, api *minio.Core) bool {
	lifecycle, err := api.GetBucketLifecycle(ctx, b.name)
	if err != nil {
		return false
	}
	for _, rule := range lifecycle.Rules {
		filter, expiry := rule.RuleFilter, rule.NoncurrentVersionExpiration
		covers := strings.HasPrefix(b.prefix, rule.Prefix+filter.Prefix)
		filter.Prefix = ""
		if rule.Status == "Enabled" && covers && filter.IsNull() && expiry.NoncurrentDays > 0 && expiry.NewerNoncurrentVersions == 0 {
			return true
		}
	}
	return false
}

// innermost returns the folder or bucket behind the stores that wrap it.
func innermost(store Store) Store {
	for {
		wrapper, ok := store.(interface{ Unwrap() Store })
		if !ok {
			return store
		}
		store = wrapper.Unwrap()
	}
}
