package api

import (
	"context"
	"errors"
	"time"
	"unicode/utf8"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
)

// freshness is how recent the node's state must be before a read begins.
type freshness struct {
	linearizable bool
	min          event.Position
}

func newFreshness(c edriv1.Consistency, min uint64) (freshness, error) {
	switch c {
	case edriv1.Consistency_CONSISTENCY_UNSPECIFIED, edriv1.Consistency_CONSISTENCY_STALE:
		return freshness{min: event.Position(min)}, nil
	case edriv1.Consistency_CONSISTENCY_LINEARIZABLE:
		return freshness{linearizable: true, min: event.Position(min)}, nil
	}
	return freshness{}, event.Errorf(event.CodeInvalid, "unknown consistency %d; use CONSISTENCY_STALE or CONSISTENCY_LINEARIZABLE", c)
}

// await waits until the node is as fresh, or ctx ends, or the node turns out to
// be cut off.
func (s *service) await(ctx context.Context, f freshness) error {
	if !f.linearizable && f.min == 0 {
		return s.cfg.Node.Await(ctx, false, 0) // does not wait
	}
	return s.untilCutOff(ctx, func(ctx context.Context) error {
		return s.cfg.Node.Await(ctx, f.linearizable, f.min)
	})
}

// ofSubscription calls find, which needs a subscription at the leader. If there is none, it catches up
// and calls find again, because a follower may acknowledge a commit before the leader has applied it.
func ofSubscription[T any](ctx context.Context, s *service, find func() (T, error)) (T, error) {
	found, err := find()
	if event.CodeOf(err) != event.CodeNotFound {
		return found, err
	}
	if err := s.await(ctx, freshness{linearizable: true}); err != nil {
		return found, err
	}
	return find()
}

// awaitFresh waits until the node is as fresh as a request asks for.
func (s *service) awaitFresh(ctx context.Context, c edriv1.Consistency, min uint64) error {
	fresh, err := newFreshness(c, min)
	if err != nil {
		return err
	}
	return s.await(ctx, fresh)
}

// untilCutOff calls wait, whose context ends when the node turns out to be cut off.
func (s *service) untilCutOff(ctx context.Context, wait func(context.Context) error) error {
	ctx, cancel := s.untilStop(ctx)
	defer cancel()
	ctx, giveUp := context.WithCancelCause(ctx)
	defer giveUp(nil)
	defer s.watchCutOff(giveUp)()
	err := wait(ctx)
	var own *event.Error
	if err != nil && errors.As(context.Cause(ctx), &own) {
		return own
	}
	return err
}

// watchCutOff looks at the node from time to time until stop is called, and gives
// up when it is cut off.
func (s *service) watchCutOff(giveUp context.CancelCauseFunc) (stop func() bool) {
	var cutOff cutOff
	var timer *time.Timer
	timer = time.AfterFunc(time.Hour, func() {
		if err := cutOff.check(s.cfg.Node.Ready()); err != nil {
			giveUp(err)
			return
		}
		timer.Reset(s.progress)
	})
	timer.Reset(s.progress) // not before the variable is set
	return timer.Stop
}

// maxNotReady is for how many intervals a request stays with a node that is not
// ready: cut off from the cluster it would wait for ever.
const maxNotReady = 2

// cutOff counts how many times in a row a node was out of touch with its cluster.
type cutOff int

// check counts an answer of the node's Ready, and fails when the node was out of touch too often.
func (c *cutOff) check(notReady error) error {
	if notReady == nil || errors.Is(notReady, consensus.ErrNoVote) {
		*c = 0
		return nil
	}
	*c++
	if *c >= maxNotReady {
		return event.Errorf(event.CodeUnavailable, "the node is cut off from its cluster")
	}
	return nil
}

// untilStop returns a context that ends with the node too, so that no request
// holds its stop back.
func (s *service) untilStop(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	stop := context.AfterFunc(s.cfg.Lifetime, cancel)
	if s.cfg.Lifetime.Err() != nil {
		cancel() // now, and not when AfterFunc's goroutine comes to it
	}
	return ctx, func() { stop(); cancel() }
}

// maxTypes bounds how many lists of positions a read has open.
const maxTypes = 1000

// maxPrefixes bounds the work for each event that a read looks at.
const maxPrefixes = 100

// newQuery checks a request's selection and returns it as a query.
func newQuery(r *edriv1.ReadRequest) (log.Query, error) {
	q := log.Query{
		Stream: r.Stream, StreamPrefix: r.StreamPrefix, Types: r.Types, TypePrefix: r.TypePrefix,
		Subject: r.Subject, Source: r.Source, Correlation: r.Correlation, Actor: r.Actor,
		From: event.Position(r.From), To: event.Position(r.To),
		Since: r.Since, Until: r.Until, Reverse: r.Reverse,
		EventID: r.EventId, HideOwn: r.HideOwn,
	}
	q.StreamPrefixes = r.StreamPrefixes
	if len(q.StreamPrefixes) > maxPrefixes {
		return q, event.TooLarge("stream_prefixes of a read", int64(len(q.StreamPrefixes)), maxPrefixes)
	}
	for _, prefix := range q.StreamPrefixes {
		if err := event.CheckStream("stream_prefixes", prefix); err != nil {
			return q, err
		}
	}
	if r.Type != "" {
		q.Types = append([]string{r.Type}, r.Types...)
	}
	if len(q.Types) > maxTypes {
		return q, event.TooLarge("types of a read", int64(len(q.Types)), maxTypes)
	}
	for _, typ := range q.Types {
		if err := event.CheckName("type", typ); err != nil {
			return q, err
		}
	}
	for _, name := range []struct{ what, value string }{
		{"stream", q.Stream}, {"stream_prefix", q.StreamPrefix}, {"subject", q.Subject},
		{"source", q.Source}, {"correlation", q.Correlation}, {"actor", q.Actor},
	} {
		if name.value == "" {
			continue
		}
		if err := event.CheckStream(name.what, name.value); err != nil {
			return q, err
		}
	}
	if err := checkPrefix("type_prefix", q.TypePrefix); err != nil {
		return q, err
	}
	switch {
	case q.From > q.To && q.To != 0:
		return q, event.Errorf(event.CodeInvalid, "from %d is after to %d", q.From, q.To)
	case q.Since < 0 || q.Until < 0:
		return q, event.Errorf(event.CodeInvalid, "since %d, until %d: times must not be before 1970", q.Since, q.Until)
	case q.Since > q.Until && q.Until != 0:
		return q, event.Errorf(event.CodeInvalid, "since %s is after until %s", shownStamp(q.Since), shownStamp(q.Until))
	}
	return q, nil
}

func shownStamp(t int64) string { return time.Unix(0, t).UTC().Format(time.RFC3339Nano) }

// checkPrefix checks the prefix of a name; it may be empty.
func checkPrefix(what, prefix string) error {
	switch {
	case len(prefix) > event.MaxStreamBytes:
		return event.TooLarge(what+" in bytes", int64(len(prefix)), event.MaxStreamBytes)
	case !utf8.ValidString(prefix):
		return event.Errorf(event.CodeInvalid, "%s %q: is not UTF-8", what, prefix)
	}
	return nil
}
