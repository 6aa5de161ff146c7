package sitedef

import (
	"math"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
)

// Bucket is a bucket that site.yaml declares.
type Bucket struct {
	Name   string
	Config client.BucketConfig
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
		b := Bucket{Name: m.name}
		for _, o := range r.members(m.value, "history", "ttl", "max_keys", "max_value_bytes", "keep_deleted") {
			switch o.name {
			case "history":
				b.Config.History = r.count(o, maxHistory)
			case "ttl":
				b.Config.TTL = r.duration(o, maxBucketTime)
			case "max_keys":
				b.Config.MaxKeys = uint64(r.count(o, math.MaxInt))
			case "max_value_bytes":
				b.Config.MaxValueBytes = r.count(o, event.MaxDataBytes)
			case "keep_deleted":
				b.Config.KeepDeleted = r.duration(o, maxBucketTime)
			}
		}
		l.site.Buckets = append(l.site.Buckets, b)
	}
}
