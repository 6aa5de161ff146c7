package client

import (
	"context"
	"iter"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/event"
)

const (
	eventsListProducers  unary[edriv1.ListProducersRequest, edriv1.ListProducersResponse] = edriv1connect.EventsListProducersProcedure
	eventsDeleteProducer unary[edriv1.DeleteProducer, edriv1.DeleteProducerResponse]      = edriv1connect.EventsDeleteProducerProcedure
)

// ProducerInfo describes a named producer.
type ProducerInfo struct {
	Name string
	// Last is the producer's last sequence number that the cluster has executed, or 0 if there is none.
	Last uint64
	// Used is the time of the producer's last commit, or of its creation if it has none.
	Used time.Time
}

// Producers returns the producers whose names begin with prefix, sorted by name in byte order. The sequence ends after
// the first error.
func (c *Client) Producers(ctx context.Context, prefix string, consistency Consistency) iter.Seq2[ProducerInfo, error] {
	return func(yield func(ProducerInfo, error) bool) {
		request := &edriv1.ListProducersRequest{Prefix: prefix}
		for more := true; more; {
			page, err := c.listProducers(ctx, consistency, request)
			if err != nil {
				yield(ProducerInfo{}, err)
				return
			}
			for _, p := range page.Producers {
				if !yield(ProducerInfo{Name: p.Name, Last: p.LastSequence, Used: time.Unix(0, p.LastUsed).UTC()}, nil) {
					return
				}
				request.After = p.Name
			}
			more = page.More && len(page.Producers) > 0
		}
	}
}

func (c *Client) listProducers(ctx context.Context, consistency Consistency, request *edriv1.ListProducersRequest) (page *edriv1.ListProducersResponse, err error) {
	return invoke(ctx, c.askState(fromNode, consistency, &request.Consistency), eventsListProducers, request)
}

// DeleteProducer makes the cluster forget a producer's name and progress. Use it for finished
// imports that will not be repeated. After outcome_unknown the name may still exist.
//
// An open Producer with that name ends. Its commits in progress fail with outcome_unknown, later
// ones with session_expired.
//
// A new Producer with that name begins at sequence 1. If it resends events that are older than the
// deduplication window (Retention.Window), they are stored twice. To avoid that, search for them
// first and use CommitSearched.
func (c *Client) DeleteProducer(ctx context.Context, name string) error {
	if err := event.CheckName("producer", name); err != nil {
		return err
	}
	request := &edriv1.DeleteProducer{Name: name}
	return c.deleteOnce(ctx, func(ctx context.Context, n *server) error {
		_, err := eventsDeleteProducer.call(ctx, n, request)
		return err
	}, func(ctx context.Context) error {
		// An exact match sorts first among the names with this prefix.
		page, err := c.listProducers(ctx, Linearizable, &edriv1.ListProducersRequest{Prefix: name, Limit: 1})
		if err == nil && (len(page.Producers) == 0 || page.Producers[0].Name != name) {
			return event.Errorf(event.CodeNotFound, "producer %q does not exist", name)
		}
		return err
	})
}
