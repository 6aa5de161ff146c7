package client

import (
	"context"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
)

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
	response, err := invoke(ctx, c.askState(fromNode, consistency, &request.Consistency), clusterGetRetention, request)
	if err != nil {
		return nil, err
	}
	for _, h := range response.Holders {
		holders = append(holders, RetentionHolder{h.StreamPrefix, h.TypePrefix, event.Position(h.Position), h.Kind, h.Name})
	}
	return holders, nil
}
