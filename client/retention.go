package client

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/internal/format/rpcnames"
)

const (
	clusterGetRetention nodes.Unary[edriv1.GetRetentionRequest, edriv1.RetentionResponse]  = rpcnames.ClusterGetRetentionProcedure
	clusterSetRetention nodes.Unary[edriv1.SetRetentionRequest, edriv1.RetentionResponse]  = rpcnames.ClusterSetRetentionProcedure
	clusterPurgeStream  nodes.Unary[edriv1.PurgeStreamRequest, edriv1.PurgeStreamResponse] = rpcnames.ClusterPurgeStreamProcedure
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
	// latest events.
	Window uint64
	// KeepRunHistory is true if the history, output and requests of a workflow run stay when the
	// run is deleted.
	KeepRunHistory bool
}

// RetentionChange has the new limits. A nil field leaves its limit unchanged.
type RetentionChange struct {
	Age    *time.Duration
	Bytes  *uint64
	Events *uint64
	// KeepRunHistory changes Retention.KeepRunHistory for the runs that are deleted from now on.
	KeepRunHistory *bool
}

func (change RetentionChange) request() *edriv1.SetRetentionRequest {
	request := &edriv1.SetRetentionRequest{Bytes: change.Bytes, Events: change.Events, KeepRunHistory: change.KeepRunHistory}
	if change.Age != nil {
		request.Age = new(int64(*change.Age))
	}
	return request
}

// Retention returns the cluster's retention limits, and the range of positions that it still keeps.
func (c *Client) Retention(ctx context.Context, consistency Consistency) (r Retention, err error) {
	request := &edriv1.GetRetentionRequest{}
	response, err := nodes.Invoke(ctx, c.askState(nodes.FromNode, consistency, &request.Consistency), clusterGetRetention, request)
	if err != nil {
		return Retention{}, err
	}
	return newRetention(response), nil
}

// SetRetention changes the retention limits on all nodes. Events beyond the new limits are removed permanently within
// seconds. Reading them fails with the error code compacted.
func (c *Client) SetRetention(ctx context.Context, change RetentionChange) (r Retention, err error) {
	request := change.request()
	response, err := nodes.Invoke(ctx, c.cluster.Repeat, clusterSetRetention, request)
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
	_, err := nodes.Invoke(ctx, c.cluster.Repeat, clusterPurgeStream, request)
	return err
}

// purgesAtOnce is how many streams PurgeStreams purges at a time.
const purgesAtOnce = 16

// PurgeStreams removes all events of the streams whose names begin with prefix, such as those of one tenant. Events
// that are appended meanwhile may stay. It returns how many streams it has purged.
//
// If a purge fails, PurgeStreams returns its error. Other streams may be purged already; call it again to continue.
//
// Streams that the caller may not read are skipped, and the error is then denied. PreviewPurges counts such streams.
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
			return purged, c.checkNoneHidden(ctx, prefix)
		}
		request.After = page.Streams[len(page.Streams)-1].Name
	}
}

// checkNoneHidden fails if a purge by prefix has left events in streams that the caller may not list.
func (c *Client) checkNoneHidden(ctx context.Context, prefix string) error {
	left, err := c.PreviewPurges(ctx, prefix)
	if err != nil {
		return fmt.Errorf("check whether the purge has left streams: %w", err)
	}
	for _, u := range left.Unreached {
		if u.Kind == "hidden" {
			return event.Errorf(event.CodeDenied, "the purge has left %s with the prefix %q that you may not read; purge each by its name",
				plural.Count(int(u.Count), "stream"), prefix)
		}
	}
	return nil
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
		Age: time.Duration(m.Age), Bytes: m.Bytes, Events: m.Events, KeepRunHistory: !m.PurgesRunHistory,
		First: event.Position(m.FirstPosition), Last: event.Position(m.LastPosition), Window: m.Window,
	}
}

const clusterSetRetentionRule nodes.Unary[edriv1.SetRetentionRuleRequest, edriv1.RetentionResponse] = rpcnames.ClusterSetRetentionRuleProcedure

// RetentionRule removes the events of some streams or types at a given age. Other events stay.
type RetentionRule struct {
	// StreamPrefix and TypePrefix select events by stream and type. An empty prefix matches all,
	// but at least one must be set. Together they identify the rule.
	StreamPrefix, TypePrefix string
	// Age is the maximum age of a matching event, measured from its commit. 0 means that the rule was unset, and
	// removes no more events.
	Age time.Duration
	// Through is the position up to which the rule has removed its events, 0 if it has not begun.
	Through event.Position
}

// RetentionRules returns the rules of retention, in the order of their prefixes. An unset rule
// stays in the list until Retention.First has passed the events that it removed.
func (c *Client) RetentionRules(ctx context.Context, consistency Consistency) (rules []RetentionRule, err error) {
	request := &edriv1.GetRetentionRequest{}
	response, err := nodes.Invoke(ctx, c.askState(nodes.FromNode, consistency, &request.Consistency), clusterGetRetention, request)
	if err != nil {
		return nil, err
	}
	return newRules(response), nil
}

// SetRetentionRule creates a rule or changes its age, and returns all rules. It ignores Through.
// Age 0 unsets the rule, but does not bring removed events back. A cluster has at most 100 rules.
func (c *Client) SetRetentionRule(ctx context.Context, rule RetentionRule) (rules []RetentionRule, err error) {
	request := &edriv1.SetRetentionRuleRequest{
		StreamPrefix: rule.StreamPrefix, TypePrefix: rule.TypePrefix, Age: int64(rule.Age),
	}
	response, err := nodes.Invoke(ctx, c.cluster.Repeat, clusterSetRetentionRule, request)
	if err != nil {
		return nil, err
	}
	return newRules(response), nil
}

func newRules(m *edriv1.RetentionResponse) []RetentionRule {
	rules := make([]RetentionRule, len(m.Rules))
	for i, r := range m.Rules {
		rules[i] = RetentionRule{
			StreamPrefix: r.StreamPrefix, TypePrefix: r.TypePrefix,
			Age: time.Duration(r.Age), Through: event.Position(r.Through),
		}
	}
	return rules
}

// RetentionHolder is a reader that prevents the deletion of events that are past retention.
type RetentionHolder struct {
	// StreamPrefix and TypePrefix identify the retention rule that this reader blocks. Both are empty if the
	// retention of the whole history is blocked.
	StreamPrefix, TypePrefix string
	// Position is the position of the first event that is kept.
	Position event.Position
	// Kind says what still needs the events: "subscription", "dead_letter", "request" or "run".
	Kind string
	// Name identifies the reader by a subscription's name, a request's position or a run's id. For a dead letter, it is
	// the name of the subscription.
	//
	// Name is empty if the caller may not read that object. A caller with the right to control retention sees all names
	// except the ids of runs.
	Name string
}

// RetentionHolders returns the readers that keep retention from deleting old events. It lists the first such reader
// for the whole history, and the first for each retention rule. When that reader no longer needs its events, another
// reader may take its place.
func (c *Client) RetentionHolders(ctx context.Context, consistency Consistency) (holders []RetentionHolder, err error) {
	request := &edriv1.GetRetentionRequest{Holders: true}
	response, err := nodes.Invoke(ctx, c.askState(nodes.FromNode, consistency, &request.Consistency), clusterGetRetention, request)
	if err != nil {
		return nil, err
	}
	for _, h := range response.Holders {
		holders = append(holders, RetentionHolder{h.StreamPrefix, h.TypePrefix, event.Position(h.Position), h.Kind, h.Name})
	}
	return holders, nil
}
