package gateway

import (
	"context"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway/internal/limits"
	"github.com/edri-io/edri/gateway/internal/sitedef"
)

// createBuckets creates the site's buckets that are missing, for up to limits.AnswerTime. It never changes a
// bucket: an operator may have chosen other settings. After one success it costs nothing.
//
// Errors are only logged. Many routes need no bucket, and handlers may have more rights than the gateway.
// If a retry may help, the next call tries again.
func (s *servedSite) createBuckets(ctx context.Context) {
	if s.hasBuckets.Load() {
		return
	}
	limited, cancel := context.WithTimeout(ctx, limits.AnswerTime)
	defer cancel()
	done := true
	for _, b := range s.site.Buckets {
		err := s.createBucket(limited, b)
		code := event.CodeOf(err)
		if err != nil && ctx.Err() == nil {
			if before, _ := s.bucketErrors.Swap(b.Name, code); before != code {
				s.logger.Warn("cannot create a bucket of the site: if it is missing, use 'edri kv bucket create'", "bucket", b.Name, "error", err)
			}
		}
		done = done && (err == nil || event.CodeOf(err) == event.CodeDenied || event.CodeOf(err) == event.CodeInvalid)
	}
	s.hasBuckets.Store(done)
}

func (s *servedSite) createBucket(ctx context.Context, b sitedef.Bucket) error {
	_, err := s.client.BucketInfo(ctx, b.Name, client.KeyReadOptions{})
	if code := event.CodeOf(err); code != event.CodeNotFound && code != event.CodeDenied {
		return err
	}
	if _, err = s.client.CreateBucket(ctx, b.Name, b.Config); err == nil {
		s.logger.Info("created a bucket of the site", "bucket", b.Name)
	}
	if event.CodeOf(err) == event.CodeExists { // another gateway was faster
		return nil
	}
	return err
}
