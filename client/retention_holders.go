package client

import (
	"context"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
)

// RetentionHolder keeps events that are old enough to be deleted.
type RetentionHolder struct {
	// StreamPrefix and TypePrefix name the rule that waits. Both are empty if the retention of the
	// whole history waits.
	StreamPrefix, TypePrefix string
	// Position is that of the first event that is kept.
	Position event.Position
	// Kind is "subscription", "dead_letter", "request" or "run".
	Kind string
	// Name is the subscription's name, also for a dead letter; the request's position; or the run's
	// id. It is empty if the caller may not read that thing. Control of retention shows all names but those of runs.
	Name string
}

// RetentionHolders returns what retention waits for: the first holder of the whole history, and of
// each rule. If one lets go, the next may take its place.
func (c *Client) RetentionHolders(ctx context.Context, consistency Consistency) (holders []RetentionHolder, err error) {
	request := &edriv1.GetRetentionRequest{Consistency: consistency.wire(), Holders: true}
	response, err := invoke(ctx, c.ask, clusterGetRetention, request)
	if err != nil {
		return nil, err
	}
	for _, h := range response.Holders {
		holders = append(holders, RetentionHolder{h.StreamPrefix, h.TypePrefix, event.Position(h.Position), h.Kind, h.Name})
	}
	return holders, nil
}
