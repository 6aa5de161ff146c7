package client

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/warnings"
)

const (
	clusterGetRetention unary[edriv1.GetRetentionRequest, edriv1.RetentionResponse]  = edriv1connect.ClusterGetRetentionProcedure
	clusterSetRetention unary[edriv1.SetRetentionRequest, edriv1.RetentionResponse]  = edriv1connect.ClusterSetRetentionProcedure
	clusterPurgeStream  unary[edriv1.PurgeStreamRequest, edriv1.PurgeStreamResponse] = edriv1connect.ClusterPurgeStreamProcedure
)

// Retention has the limits on the history, and the range of positions that is still kept. A limit
// of 0 means no limit.
type Retention struct {
	// Age is the maximum age of an event, measured from its commit.
	Age time.Duration
	// Bytes limits the size of the records in the journal's files. Only whole files are deleted.
	Bytes uint64
	// Events is the number of most recent events that the cluster keeps.
	Events uint64
	// First and Last are the positions of the oldest kept event and of the newest event. If no
	// event is kept, First is the next position.
	First, Last event.Position
	// Window is the deduplication window: the cluster detects duplicates among this many of the
	// latest events. It is 0 if the server is too old to report it.
	Window uint64
}

// RetentionChange has the new limits. A nil field leaves its limit unchanged.
type RetentionChange struct {
	Age    *time.Duration
	Bytes  *uint64
	Events *uint64
}

func (change RetentionChange) request() *edriv1.SetRetentionRequest {
	request := &edriv1.SetRetentionRequest{Bytes: change.Bytes, Events: change.Events}
	if change.Age != nil {
		request.Age = new(int64(*change.Age))
	}
	return request
}

// Retention returns the cluster's retention limits, and the range of positions that it still keeps.
func (c *Client) Retention(ctx context.Context, consistency Consistency) (r Retention, err error) {
	request := &edriv1.GetRetentionRequest{}
	response, err := invoke(ctx, c.askState(fromNode, consistency, &request.Consistency), clusterGetRetention, request)
	if err != nil {
		return Retention{}, err
	}
	return newRetention(response), nil
}

// SetRetention changes the retention limits on all nodes. Events beyond the new limits are removed permanently within
// seconds. Reading them fails with the error code compacted.
func (c *Client) SetRetention(ctx context.Context, change RetentionChange) (r Retention, err error) {
	request := change.request()
	response, err := invoke(ctx, c.repeat, clusterSetRetention, request)
	if err != nil {
		return Retention{}, err
	}
	return newRetention(response), nil
}

// PurgeStream removes the events of a stream before a revision. From then on, no read on any node returns them. The
// numbering of the stream's revisions continues.
//
// The error is check_failed if the events include the history of a run that still exists; see DeleteRun. Other readers
// that still need the events lose them, and the cluster tells those readers. PreviewPurge lists the affected readers.
func (c *Client) PurgeStream(ctx context.Context, stream string, before event.Revision) error {
	request := &edriv1.PurgeStreamRequest{Stream: stream, Before: uint64(before)}
	_, err := invoke(ctx, c.repeat, clusterPurgeStream, request)
	return err
}

// purgesAtOnce is how many streams PurgeStreams purges at a time.
const purgesAtOnce = 16

// PurgeStreams removes all events of the streams whose names begin with prefix, such as those of one tenant. Events
// that are appended meanwhile may stay. It returns how many streams it has purged.
//
// If a purge fails, PurgeStreams returns its error. Other streams may be purged already; call it again to continue.
//
// Streams that the caller may not read are skipped, with a warning to Config.Logger. PreviewPurges counts such streams.
func (c *Client) PurgeStreams(ctx context.Context, prefix string) (purged int, err error) {
	if err := event.CheckStream("prefix of streams", prefix); err != nil {
		return 0, err
	}
	request := &edriv1.ListStreamsRequest{Prefix: prefix}
	for {
		page, err := c.listStreams(ctx, request, ReadOptions{Consistency: Linearizable})
		if err != nil {
			return purged, err
		}
		n, err := c.purgeAll(ctx, page.Streams)
		purged += n
		if err != nil {
			return purged, err
		}
		if !page.More || len(page.Streams) == 0 {
			c.warnOfHidden(ctx, prefix)
			return purged, nil
		}
		request.After = page.Streams[len(page.Streams)-1].Name
	}
}

// warnOfHidden logs a warning if a purge by prefix has left events in streams that the caller may not list.
func (c *Client) warnOfHidden(ctx context.Context, prefix string) {
	left, err := c.PreviewPurges(ctx, prefix)
	// The code internal means that the node is too old for previews.
	if err != nil && event.CodeOf(err) != event.CodeInternal {
		c.urgent.Warn(warnings.IncompletePurge, "could not check whether a purge has left streams", "prefix", prefix, "error", err)
	}
	for _, u := range left.Unreached {
		if u.Kind == "hidden" {
			c.urgent.Warn(warnings.IncompletePurge, "a purge has left streams that you may not read; purge each by its name", "prefix", prefix, "streams", u.Count)
		}
	}
}

// purgeAll purges all events of the streams, and stops after an error.
func (c *Client) purgeAll(ctx context.Context, streams []*edriv1.Stream) (int, error) {
	var workers sync.WaitGroup
	var next, purged atomic.Int64
	var failed atomic.Pointer[error]
	for range purgesAtOnce {
		workers.Go(func() {
			for failed.Load() == nil {
				i := int(next.Add(1)) - 1
				if i >= len(streams) {
					return
				}
				err := c.PurgeStream(ctx, streams[i].Name, event.Revision(streams[i].Revision)+1)
				switch {
				case err == nil:
					purged.Add(1)
				case event.CodeOf(err) != event.CodeNotFound: // ignore a stream that was deleted in the meantime
					failed.CompareAndSwap(nil, &err)
				}
			}
		})
	}
	workers.Wait()
	if err := failed.Load(); err != nil {
		return int(purged.Load()), *err
	}
	return int(purged.Load()), nil
}

func newRetention(m *edriv1.RetentionResponse) Retention {
	return Retention{
		Age: time.Duration(m.Age), Bytes: m.Bytes, Events: m.Events,
		First: event.Position(m.FirstPosition), Last: event.Position(m.LastPosition), Window: m.Window,
	}
}
