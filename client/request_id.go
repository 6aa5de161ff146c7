package client

import (
	"context"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/event"
)

// RequestID identifies a request permanently. A position alone does not: a restored cluster gives the positions after
// its backup to other events.
type RequestID struct {
	Position event.Position
	// Epoch is the epoch in which the request was made. Zero is the cluster's first epoch.
	Epoch event.Epoch
}

// String returns POSITION@EPOCH, or only the position if the epoch is zero.
func (id RequestID) String() string {
	if id.Epoch.IsZero() {
		return id.Position.String()
	}
	return id.Position.String() + "@" + id.Epoch.String()
}

// ParseRequestID is the inverse of RequestID.String. Its errors have the code invalid.
func ParseRequestID(text string) (RequestID, error) {
	number, epoch, hasEpoch := strings.Cut(text, "@")
	position, err := strconv.ParseUint(number, 10, 64)
	id := RequestID{Position: event.Position(position)}
	if err == nil && hasEpoch {
		id.Epoch, err = event.ParseEpoch(epoch)
	}
	if err != nil || position == 0 {
		return RequestID{}, event.Errorf(event.CodeInvalid, "request %q: is not a position, or POSITION@EPOCH", text)
	}
	return id, nil
}

// AttachID is like Attach. If a restore has lost the request, the error is epoch_changed.
func (c *Client) AttachID(ctx context.Context, id RequestID) (event.Recorded, error) {
	outcome, err := c.attach(ctx, id.Position, id.Epoch[:], 0)
	if err != nil {
		return event.Recorded{}, err
	}
	return outcome.response()
}

// RequestOutcomeID is like RequestOutcome. If a restore has lost the request, the error is epoch_changed.
func (c *Client) RequestOutcomeID(ctx context.Context, id RequestID) (Outcome, error) {
	return c.attach(ctx, id.Position, id.Epoch[:], -1)
}

// attach asks for the outcome of a request. See edri.v1.AttachRequest for the meaning of the epoch and of the waiting
// time.
func (c *Client) attach(ctx context.Context, request event.Position, epoch []byte, wait time.Duration) (outcome Outcome, err error) {
	err = c.cluster.Await(ctx, c.cluster.Servers.Any, func(ctx context.Context, n *nodes.Server) error {
		m := &edriv1.AttachRequest{Position: uint64(request), Wait: int64(wait), Epoch: epoch}
		response, err := requestsAttach.Call(ctx, n, m)
		if err == nil {
			outcome, err = newOutcome(response.Bytes)
		}
		if err == nil && wait == 0 {
			err = outcome.openError(event.CodeUnavailable)
		}
		return err
	})
	return outcome, err
}

// sentKept is the minimum number of recent requests whose epochs the client remembers.
const sentKept = 4096

// sentRequests remembers the epoch of each recent request of Client.Send, so that Attach can detect a restore.
type sentRequests struct {
	mu           sync.Mutex
	newer, older map[event.Position]event.Epoch
}

func (s *sentRequests) add(id RequestID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.newer == nil || len(s.newer) >= sentKept {
		s.older = s.newer
		s.newer = map[event.Position]event.Epoch{}
	}
	s.newer[id.Position] = id.Epoch
}

// epochOf returns the epoch in which the client sent the request at position p, or nil if that is not known.
func (s *sentRequests) epochOf(p event.Position) []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, known := range [...]map[event.Position]event.Epoch{s.newer, s.older} {
		if epoch, ok := known[p]; ok {
			return epoch[:]
		}
	}
	return nil
}
