package gateway

import (
	"context"
	"math"
	"strconv"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/warnings"
)

// bucket is one that site.yaml declares.
type bucket struct {
	name   string
	config client.BucketConfig
}

// Limits of a bucket's settings.
const (
	maxHistory    = 1000
	maxBucketTime = 100 * 365 * 24 * time.Hour
)

// parseBuckets reads a list of names, or names with their settings.
func (l *loader) parseBuckets(r reader, of member) {
	var all []member
	if of.value.Kind == yaml.MappingNode {
		all = r.members(of.value)
	} else {
		for _, name := range r.texts(of) {
			all = append(all, member{name: name, line: of.line})
		}
	}
	for _, m := range all {
		if err := event.CheckName("bucket", m.name); err != nil {
			r.fault(m.line, "%s", event.AsError(err).Message)
		}
		b := bucket{name: m.name}
		for _, o := range r.members(m.value, "history", "ttl", "max_keys", "max_value_bytes", "keep_deleted") {
			switch o.name {
			case "history":
				b.config.History = r.count(o, maxHistory)
			case "ttl":
				b.config.TTL = r.duration(o, maxBucketTime)
			case "max_keys":
				b.config.MaxKeys = uint64(r.count(o, math.MaxInt))
			case "max_value_bytes":
				b.config.MaxValueBytes = r.count(o, event.MaxDataBytes)
			case "keep_deleted":
				b.config.KeepDeleted = r.duration(o, maxBucketTime)
			}
		}
		l.site.buckets = append(l.site.buckets, b)
	}
}

func (r reader) count(m member, most int) int {
	n, err := strconv.Atoi(m.value.Value)
	if err != nil || n < 1 || n > most {
		r.fault(m.line, "%s must be a whole number from 1 to %d", m.name, most)
		return 0
	}
	return n
}

// createBuckets creates the site's buckets that are missing, for up to answerTime. It never changes a
// bucket: an operator may have chosen other settings. After one success it costs nothing.
//
// Errors are only logged. Many routes need no bucket, and handlers may have more rights than the gateway.
// If a retry may help, the next call tries again.
func (s *served) createBuckets(ctx context.Context) {
	if s.hasBuckets.Load() {
		return
	}
	limited, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	done := true
	for _, b := range s.site.buckets {
		err := s.createBucket(limited, b)
		code := event.CodeOf(err)
		if err != nil && ctx.Err() == nil {
			s.reporter.Once(b.name, string(code)).Warn(warnings.BucketNotCreated, "cannot create a bucket of the site: if it is missing, use 'edri kv bucket create'", "bucket", b.name, "error", err)
		}
		done = done && (err == nil || event.CodeOf(err) == event.CodeDenied || event.CodeOf(err) == event.CodeInvalid)
	}
	s.hasBuckets.Store(done)
}

func (s *served) createBucket(ctx context.Context, b bucket) error {
	_, err := s.client.BucketInfo(ctx, b.name, client.KeyReadOptions{})
	if code := event.CodeOf(err); code != event.CodeNotFound && code != event.CodeDenied {
		return err
	}
	if _, err = s.client.CreateBucket(ctx, b.name, b.config); err == nil {
		s.logger.Info("created a bucket of the site", "bucket", b.name)
	}
	if event.CodeOf(err) == event.CodeExists { // another gateway was faster
		return nil
	}
	return err
}
