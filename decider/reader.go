package decider

import (
	"context"
	"iter"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
)

// Reader is a [*client.Client] in a program, and the Cluster of package workflowstest in a test of a step.
// Only a client uses snapshots, and notices that the last events of a stream were deleted.
type Reader interface {
	Read(context.Context, client.Query) iter.Seq2[event.Recorded, error]
}

// cluster is a client, or a type that embeds a client.
type cluster interface {
	Reader
	OpenRead(context.Context, client.Query) *client.Reader
	Stream(context.Context, string, client.ReadOptions) (client.Stream, error)
	Bucket(string) *client.Bucket
	CreateBucket(context.Context, string, client.BucketConfig) (client.BucketInfo, error)
	Commit(context.Context, ...client.Op) (client.Result, error)
	Epoch(context.Context) (event.Epoch, error)
}

var _ cluster = (*client.Client)(nil)

// readEvents is like Read, but passes the node's warnings to a function instead of logging them.
func readEvents(ctx context.Context, r Reader, q client.Query, onWarning func(string)) iter.Seq2[event.Recorded, error] {
	c, isCluster := r.(cluster)
	if !isCluster {
		return r.Read(ctx, q)
	}
	return func(yield func(event.Recorded, error) bool) {
		events := c.OpenRead(ctx, q)
		defer events.Close()
		events.OnWarning(onWarning)
		for events.Next() {
			if !yield(events.Event(), nil) {
				return
			}
		}
		if err := events.Err(); err != nil {
			yield(event.Recorded{}, err)
		}
	}
}
