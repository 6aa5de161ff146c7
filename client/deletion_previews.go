package client

import (
	"context"
	"slices"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/rpcnames"
)

const (
	deletionsPreview     nodes.Unary[edriv1.PreviewDeletionRequest, edriv1.DeletionPreview] = rpcnames.DeletionsPreviewProcedure
	deletionsLinkBacklog nodes.Unary[edriv1.LinkBacklogRequest, edriv1.Loss]                = rpcnames.DeletionsLinkBacklogProcedure
)

// DeletionPreview says what a deletion would do now.
type DeletionPreview struct {
	// Events counts the events that the deletion selects. If More is true, there are too many to count.
	Events uint64 `json:"events"`
	More   bool   `json:"more,omitempty"`
	// Losses lists the first 1,000 readers, such as subscriptions, that still need some of the events to be deleted.
	// Unlisted counts the remaining readers.
	Losses   []Loss `json:"losses,omitempty"`
	Unlisted uint64 `json:"unlisted,omitempty"`
	// Unreached lists the places that a purge or an erasure does not reach, and that may therefore keep the data.
	Unreached []Unreached `json:"unreached,omitempty"`
}

// Loss describes the events that a deletion would remove although one reader, such as a subscription, still needs
// them.
type Loss struct {
	// Kind says what still needs the events: "subscription", "push", "dead_letter", "request", "link", "run" or
	// "tunnel".
	Kind string `json:"kind"`
	// Name is the name of the subscription or link, the id of the run, or the position of the request or tunnel. It is
	// empty for a run whose workflow the caller may not read.
	Name string `json:"name"`
	// Events counts the events that the reader would lose. If More is true, the real number may be higher.
	Events uint64 `json:"events"`
	More   bool   `json:"more,omitempty"`
	// From and To bound the positions of the events, both included.
	From event.Position `json:"from,string"`
	To   event.Position `json:"to,string"`
	// Held is true if retention delays the deletion because this reader needs the events. A purge never waits for
	// readers.
	Held bool `json:"held,omitempty"`
}

// Unreached is a place with data that a purge or an erasure does not delete.
type Unreached struct {
	// Kind says where the data remains:
	//
	//	link       in the cluster at the other side of a link
	//	delayed    in delayed events for the purged streams
	//	queue      in the keys of a queue that have their own limits
	//	hidden     in streams that match the prefix, but that the caller may not read
	//	requests   with old requests whose responses were not found
	//	responses  in responses to deleted requests
	//	archive    in the continuous backup
	//
	// The erasure of an owner always lists these places too:
	//
	//	backups     in backup files
	//	exports     in exports, read models and the files of edri sql
	//	quarantine  in damaged files that nodes have set aside
	//	logs        in the logs of nodes and of workers
	//	shared      in streams, keys and runs with other names, and in later writes
	//	names       in the names of the owner's streams, keys and runs
	Kind string `json:"kind"`
	// Name is the name of the link or queue, or the position of the first request or response.
	Name string `json:"name,omitempty"`
	// Count is the number of events, keys or streams.
	Count uint64 `json:"count,omitempty"`
	// Until is set for the archive. The data leaves it at about this time.
	Until time.Time `json:"until,omitzero"`
}

func newUnreached(list []*edriv1.Unreached) (places []Unreached) {
	for _, u := range list {
		places = append(places, Unreached{Kind: u.Kind, Name: u.Name, Count: u.Count, Until: timeOf(u.Until)})
	}
	return places
}

// PreviewPurge is the dry run of PurgeStream. Each dry run needs the same rights as the real call, and changes nothing.
func (c *Client) PreviewPurge(ctx context.Context, stream string, before event.Revision) (DeletionPreview, error) {
	purge := &edriv1.PurgeStreamRequest{Stream: stream, Before: uint64(before)}
	return c.previewDeletion(ctx, &edriv1.PreviewDeletionRequest{Deletion: &edriv1.PreviewDeletionRequest_Purge{Purge: purge}})
}

// PreviewPurges is the dry run of PurgeStreams.
func (c *Client) PreviewPurges(ctx context.Context, prefix string) (DeletionPreview, error) {
	return c.previewDeletion(ctx, &edriv1.PreviewDeletionRequest{Deletion: &edriv1.PreviewDeletionRequest_PurgePrefix{PurgePrefix: prefix}})
}

// PreviewRetention is the dry run of SetRetention.
func (c *Client) PreviewRetention(ctx context.Context, change RetentionChange) (DeletionPreview, error) {
	return c.previewDeletion(ctx, &edriv1.PreviewDeletionRequest{Deletion: &edriv1.PreviewDeletionRequest_Retention{Retention: change.request()}})
}

// PreviewRetentionRule is the dry run of SetRetentionRule.
func (c *Client) PreviewRetentionRule(ctx context.Context, r RetentionRule) (DeletionPreview, error) {
	rule := &edriv1.SetRetentionRuleRequest{StreamPrefix: r.StreamPrefix, TypePrefix: r.TypePrefix, Age: int64(r.Age)}
	return c.previewDeletion(ctx, &edriv1.PreviewDeletionRequest{Deletion: &edriv1.PreviewDeletionRequest_Rule{Rule: rule}})
}

// PreviewErase is the dry run of Erase. The result lists only the places that the erasure would not clean (Unreached).
func (c *Client) PreviewErase(ctx context.Context) (DeletionPreview, error) {
	return c.previewDeletion(ctx, &edriv1.PreviewDeletionRequest{Deletion: &edriv1.PreviewDeletionRequest_Erase{Erase: &edriv1.EraseRequest{}}})
}

func (c *Client) previewDeletion(ctx context.Context, request *edriv1.PreviewDeletionRequest) (DeletionPreview, error) {
	m, err := nodes.Invoke(ctx, c.cluster.Ask, deletionsPreview, request)
	if err != nil {
		return DeletionPreview{}, err
	}
	p := DeletionPreview{Events: m.Events, More: m.More, Unlisted: m.Unlisted}
	for _, l := range m.Losses {
		p.Losses = append(p.Losses, newLoss(l))
	}
	p.Unreached = newUnreached(m.Unreached)
	p.Losses = c.withoutCopied(ctx, p.Losses)
	return p, nil
}

// withoutCopied removes a link from the list of readers that would lose events, if the link has already copied those
// events. A deletion preview can list such a link because it uses the link's stored progress, which is some seconds
// behind the link's status.
func (c *Client) withoutCopied(ctx context.Context, losses []Loss) []Loss {
	if !slices.ContainsFunc(losses, func(l Loss) bool { return l.Kind == "link" }) {
		return losses
	}
	links, _, _ := c.Links(ctx) // if this fails, all links stay in the list
	cursors := map[string]event.Position{}
	for _, l := range links {
		cursors[l.Name] = l.Sent.Cursor
	}
	return slices.DeleteFunc(losses, func(l Loss) bool { return l.Kind == "link" && cursors[l.Name] >= l.To })
}

// LinkBacklog counts the events that are not yet copied to the other side of a link. Pass a result of Client.Link or
// Client.Links. After DeleteLink, these events are never copied.
func (c *Client) LinkBacklog(ctx context.Context, l Link) (Loss, error) {
	m, err := nodes.Invoke(ctx, c.askCaughtUp, deletionsLinkBacklog, &edriv1.LinkBacklogRequest{Name: l.Name, After: uint64(l.Sent.Cursor)})
	if err != nil {
		return Loss{}, err
	}
	return newLoss(m), nil
}

func newLoss(m *edriv1.Loss) Loss {
	return Loss{Kind: m.Kind, Name: m.Name, Events: m.Events, More: m.More, From: event.Position(m.From), To: event.Position(m.To), Held: m.Held}
}
