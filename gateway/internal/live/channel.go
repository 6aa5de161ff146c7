package live

import (
	"slices"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
)

// Channel selects events by their stream, or the changes of keys.
//
// It is the beginning of the paths of its events. A path is stream, end, key, end; key is empty
// but for changes of keys.
type Channel struct{ path string }

// end ends a name in a path. It is in no name, since it is not UTF-8.
const end = "\xff"

// attrKey has a key that is too long for the subject of its events.
const attrKey = "kvkey"

// Stream selects the events of a stream. That of a workflow run is "run/" and its id.
func Stream(name string) Channel { return Channel{name + end} }

// Streams selects the events of all streams with a prefix, which may be empty.
func Streams(prefix string) Channel { return Channel{prefix} }

// Key selects the changes of a key.
func Key(bucket, key string) Channel {
	return Channel{event.KeyStreamPrefix + bucket + end + key + end}
}

// Keys selects the changes of a bucket's keys with a prefix, which may be empty.
func Keys(bucket, prefix string) Channel {
	return Channel{event.KeyStreamPrefix + bucket + end + prefix}
}

// pathOf returns an event's path. That of an event of a whole bucket, such as its deletion, ends
// after the stream.
func pathOf(e *event.Recorded) string {
	if !strings.HasPrefix(e.Stream, event.KeyStreamPrefix) {
		return e.Stream + end + end
	}
	key := e.Subject
	if long, ok := e.Extensions[attrKey]; ok {
		key = long.String()
	}
	if key == "" {
		return e.Stream + end
	}
	return e.Stream + end + key + end
}

// selects reports whether the channel has the event of a path. What changes a whole bucket changes
// each of its keys.
func (c Channel) selects(path string) bool {
	return strings.HasPrefix(path, c.path) || ofBucket(path) && strings.HasPrefix(c.path, path)
}

// ofBucket reports whether the event of a path concerns a whole bucket.
func ofBucket(path string) bool { return strings.Count(path, end) == 1 }

// source returns the beginning of streams that the hub follows for the channel: a category or a bucket,
// so that all orders need one.
func (c Channel) source() string {
	stream, _, _ := strings.Cut(c.path, end)
	if i := strings.IndexByte(stream, '/'); i >= 0 && !strings.HasPrefix(stream, event.KeyStreamPrefix) {
		return stream[:i+1]
	}
	return stream
}

// query selects the channel's events in the journal, and others of the same bucket.
func (c Channel) query() client.Query {
	stream, _, whole := strings.Cut(c.path, end)
	if whole {
		return client.Query{Stream: stream}
	}
	return client.Query{StreamPrefix: stream}
}

func selected(channels []Channel, path string) bool {
	return slices.ContainsFunc(channels, func(c Channel) bool { return c.selects(path) })
}

// nameOf returns the same text for the same channels, whatever their order.
func nameOf(channels []Channel) string {
	paths := make([]string, len(channels))
	for i, c := range channels {
		paths[i] = c.path
	}
	slices.Sort(paths)
	return strings.Join(slices.Compact(paths), end+end+end)
}
