package client

import (
	"context"
	"iter"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/internal/format/run/runwire"
	"github.com/edri-io/edri/internal/seen"
)

type recordedFrame = wire.Frame[edriv1.RecordedEvent]

const (
	eventsGet         nodes.Unary[edriv1.GetRequest, recordedFrame]                      = rpcnames.EventsGetProcedure
	eventsListStreams nodes.Unary[edriv1.ListStreamsRequest, edriv1.ListStreamsResponse] = rpcnames.EventsListStreamsProcedure
)

// ReadOptions say how fresh an answer must be.
type ReadOptions struct {
	Consistency Consistency // how fresh the answer must be
	// MinPosition makes the server wait until it has applied the position.
	MinPosition event.Position
}

// Get returns the event at a position, or not_found.
func (c *Client) Get(ctx context.Context, position event.Position, o ReadOptions) (event.Recorded, error) {
	request := &edriv1.GetRequest{Position: uint64(position)}
	var recorded event.Recorded
	ask := c.askJournal(o, &request.Consistency, &request.MinPosition)
	err := ask(ctx, func(ctx context.Context, n *nodes.Server) error {
		response, err := eventsGet.Call(ctx, n, request)
		if err != nil {
			return err
		}
		recorded, err = runwire.DecodeRecorded(response.Bytes)
		seen.In(ctx).Saw(n.LastEpoch(), seen.Stream(recorded.Stream), uint64(recorded.Revision))
		return err
	})
	return recorded, err
}

// Stream describes a stream and its last event.
type Stream struct {
	Name string
	// Revision and Position belong to the stream's last event.
	Revision event.Revision
	Position event.Position
}

// Streams returns the streams whose names begin with prefix, sorted by name in byte order. The sequence ends after the
// first error. A stream that is created meanwhile may be missing.
func (c *Client) Streams(ctx context.Context, prefix string) iter.Seq2[Stream, error] {
	return func(yield func(Stream, error) bool) {
		request := &edriv1.ListStreamsRequest{Prefix: prefix}
		for {
			page, err := c.listStreams(ctx, request, ReadOptions{})
			if err != nil {
				yield(Stream{}, err)
				return
			}
			for _, s := range page.Streams {
				if !yield(newStream(s), nil) {
					return
				}
				request.After = s.Name
			}
			if !page.More || len(page.Streams) == 0 {
				return
			}
		}
	}
}

// StreamPage returns one page of the streams whose names begin with prefix, and whether more follow. The page starts
// after the given name. The limit is the page size, at most 10,000; 0 means 1,000.
func (c *Client) StreamPage(ctx context.Context, prefix, after string, limit uint32) (streams []Stream, more bool, err error) {
	page, err := c.listStreams(ctx, &edriv1.ListStreamsRequest{Prefix: prefix, After: after, Limit: limit}, ReadOptions{})
	for _, s := range page.GetStreams() {
		streams = append(streams, newStream(s))
	}
	return streams, page.GetMore(), err
}

// Stream returns one stream, or not_found.
func (c *Client) Stream(ctx context.Context, name string, o ReadOptions) (Stream, error) {
	if err := event.CheckStream("stream", name); err != nil {
		return Stream{}, err
	}
	// An exact match sorts first among the names with this prefix.
	page, err := c.listStreams(ctx, &edriv1.ListStreamsRequest{Prefix: name, Limit: 1}, o)
	if err != nil {
		return Stream{}, err
	}
	if len(page.Streams) == 0 || page.Streams[0].Name != name {
		return Stream{}, event.Errorf(event.CodeNotFound, "stream %q does not exist", name)
	}
	return newStream(page.Streams[0]), nil
}

func (c *Client) listStreams(ctx context.Context, request *edriv1.ListStreamsRequest, o ReadOptions) (page *edriv1.ListStreamsResponse, err error) {
	ask := c.askJournal(o, &request.Consistency, &request.MinPosition)
	err = ask(ctx, func(ctx context.Context, n *nodes.Server) error {
		response, err := eventsListStreams.Call(ctx, n, request)
		if err == nil {
			page = response
		}
		known, epoch := seen.In(ctx), n.LastEpoch()
		for _, s := range page.GetStreams() {
			known.Saw(epoch, seen.Stream(s.Name), s.Revision)
		}
		return err
	})
	return page, err
}

func newStream(s *edriv1.Stream) Stream {
	return Stream{Name: s.Name, Revision: event.Revision(s.Revision), Position: event.Position(s.Position)}
}
