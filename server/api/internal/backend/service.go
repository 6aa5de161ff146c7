package backend

import (
	"context"
	"errors"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/core/wake"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/filerelay"
)

// Service is the handlers' common state.
type Service struct {
	Config      Config
	Failures    Failures
	Metrics     *Metrics
	Members     *http.Client // calls the leader and other members
	PeerStreams PeerStreams
	Progress    time.Duration // progressInterval, except in tests
	Files       filerelay.Relay
	Sleepers    *wake.Watcher // has the tails and watches that have read everything
	SearchSlots *SearchSlots
	Readers     *ReaderBudget
	readiness   atomic.Pointer[readiness]
	epochText   atomic.Pointer[string]
}

// New returns the state for a node's handlers, and registers their metrics.
func New(cfg Config) (s *Service, err error) {
	s = &Service{
		Config:   cfg,
		Failures: Failures{logger: cfg.Logger, corrupt: cfg.Corrupt},
		Members:  NewLeaderClient(cfg.Node),
		Progress: progressInterval,
		Sleepers: wake.New(cfg.Node),

		SearchSlots: newSearchSlots(),
		Readers:     &ReaderBudget{Bytes: readerBudget, Patience: readerPatience},
	}
	s.Metrics, err = NewMetrics(cfg.Registerer)
	return s, err
}

// MaxMessage is the size of the largest message that is read: a commit in JSON
// is longer than the commit, by a third for binary data.
func (s *Service) MaxMessage() int { return 2*s.Config.Limits.Commit + 64<<10 }

// UntilStop returns a context that ends with the node too, so that no request
// holds its stop back.
func (s *Service) UntilStop(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	stop := context.AfterFunc(s.Config.Lifetime, cancel)
	if s.Config.Lifetime.Err() != nil {
		cancel() // now, and not when AfterFunc's goroutine comes to it
	}
	return ctx, func() { stop(); cancel() }
}

// WhyEnded is the error of a stream whose context has ended.
func (s *Service) WhyEnded(err error) error {
	if s.Config.Lifetime.Err() != nil && errors.Is(err, context.Canceled) {
		return event.Errorf(event.CodeUnavailable, "the node is stopping")
	}
	return err
}

// Epoch returns the cluster's epoch. It is zero until the node has joined a cluster.
func (s *Service) Epoch() event.Epoch {
	v := s.Config.Node.View()
	defer v.Close()
	return v.Epoch
}

// TellEpoch names the epoch in an answer, so that a client notices a restore at its first call.
func (s *Service) TellEpoch(header http.Header) {
	text := s.epochText.Load()
	if text == nil {
		epoch := s.Epoch()
		if epoch.IsZero() {
			return
		}
		text = new(epoch.String())
		s.epochText.Store(text) // a running node never leaves its epoch
	}
	header.Set(epochHeader, *text)
}

// Last is the journal's last position that this node has applied.
func (s *Service) Last() event.Position {
	v := s.Config.Node.View()
	defer v.Close()
	return v.Journal().Last()
}

// Audit records an action that has no commit of its own.
func (s *Service) Audit(ctx context.Context, eventType string, data *jsonwrite.Object) {
	auditor := access.Auditor{Node: s.Config.Node, Logger: s.Config.Logger}
	auditor.Record(ctx, auth.CallerOf(ctx).Submits().Principal, eventType, data.Done())
}
