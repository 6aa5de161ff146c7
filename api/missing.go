package api

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/router"
)

// A read from a deleted position fails with compacted. A caller who names no position, but a stream or a
// time, gets the events that are left and a warning. So does a read of which only some next events are deleted.

// warningHeader has that warning in an answer over plain HTTP.
const warningHeader = "Edri-Warning"

// readWarning says which events a forward read without a cursor or a first position lacks; empty: none.
func readWarning(v *core.View, q log.Query) (string, error) {
	journal := v.Journal()
	deleted := journal.Begin(q) - 1
	if q.Stream == "" {
		return warnSince(journal, q.Since, deleted)
	}
	if deleted = journal.Deleted(q, func(string) bool { return false }); deleted == 0 {
		return "", nil
	}
	first, err := firstRevision(v, q.Stream)
	switch {
	case first <= 1 || err != nil:
		return "", err
	case q.Since != 0:
		return warnSince(journal, q.Since, deleted)
	}
	return fmt.Sprintf("events are missing: retention or a purge has deleted the stream's events before revision %d", first), nil
}

// warnOfGaps warns a read that continues at a cursor or a position if a purge or a rule may have deleted some of
// its next events.
func (s *scan) warnOfGaps() error {
	v := s.node.View()
	defer v.Close()
	if s.query.Reverse || s.over() || s.lo > v.Journal().Last() {
		return nil
	}
	ignore, err := s.unconcerned(v)
	if err != nil {
		return err
	}
	deleted := v.Journal().Deleted(s.query, ignore)
	if deleted >= s.lo {
		s.warning = mayBeMissing("position "+s.lo.String(), deleted)
	}
	return nil
}

// warnOfNewGaps warns if a purge or a rule since the last batch may have deleted events that the read has yet to reach.
func (s *scan) warnOfNewGaps(v *core.View) error {
	earlier := s.deletions
	s.deletions = v.Journal().Deletions()
	if s.deletions == earlier {
		return nil
	}
	ignore, err := s.unconcerned(v)
	if err != nil {
		return err
	}
	rest := s.query
	rest.From = s.lo
	deleted := v.Journal().DeletedSince(earlier, rest, ignore)
	if deleted != 0 {
		s.warning = mayBeMissing("position "+s.lo.String(), deleted)
	}
	return nil
}

// warnOfRevoked warns if the reader could see a hidden event when the read began. A reader that compares its
// permissions before and after a read would not notice a permission that was revoked and granted again. A tail gets no
// warning, because that would reveal events that were appended after the revocation.
func (s *scan) warnOfRevoked(hidden *log.Record) {
	if !s.tail && !s.firstRights.hides(hidden) {
		s.warning = "events may be missing: you lost the permission to read them during this read; get it back, and read again"
	}
}

// unconcerned returns a test for the streams, and the prefixes of rules, whose deletion gives no warning.
func (s *scan) unconcerned(v *core.View) (func(streams string) bool, error) {
	rules, err := v.Rules()
	ofUsers := s.query.Stream == "" && s.query.StreamPrefix == "" && !selectsOwn(s.query)
	return func(streams string) bool {
		isPrefix := slices.ContainsFunc(rules, func(r core.Rule) bool { return r.StreamPrefix == streams })
		return ofUsers && event.CheckUnreserved(streams, "") != nil || !isPrefix && !s.reader.may(core.Read, core.Streams, streams)
	}, err
}

// takeWarning returns each warning once.
func (s *scan) takeWarning() string {
	warning := s.warning
	s.warning = ""
	return warning
}

// firstRevision returns the first revision of a stream that is left, or the next one; 0 if there is no such stream.
func firstRevision(v *core.View, stream string) (event.Revision, error) {
	head, err := v.Stream(stream)
	if event.CodeOf(err) == event.CodeNotFound {
		return 0, nil
	}
	q := log.Query{Stream: stream, To: head.Position}
	q.From = v.Journal().Begin(q)
	if err != nil || q.From > q.To {
		return head.Revision + 1, err
	}
	r := v.Journal().Read(q)
	defer r.Close()
	if r.Next() {
		return r.Record().Revision, nil
	}
	return head.Revision + 1, r.Err()
}

// warnSince warns if events up to a position are deleted, and some of them may be from a time or later.
func warnSince(journal *log.View, since int64, deleted event.Position) (string, error) {
	if since == 0 || deleted == 0 {
		return "", nil
	}
	if reaches, err := journal.Reaches(since, deleted); !reaches || err != nil {
		return "", err
	}
	return mayBeMissing(shownStamp(since), deleted), nil
}

func mayBeMissing(since string, deleted event.Position) string {
	return fmt.Sprintf("events since %s may be missing: retention or a purge has deleted events up to position %d", since, deleted)
}

// warnOfStart adds a warning to a subscription that has just begun at a time or a position, if later events
// are deleted, or if the position does not exist yet. The change is committed, so a failed search only warns too.
func (s *service) warnOfStart(ctx context.Context, answer *edriv1.Subscription, start *edriv1.Start) {
	if answer == nil || start.GetTime() == 0 && start.GetPosition() == 0 {
		return
	}
	v := s.cfg.Node.View()
	defer v.Close()
	warning, err := startWarning(v, callerOf(ctx), answer.Name, start)
	if err != nil {
		warning = "the node could not check whether events are missing"
	}
	if p := event.Position(start.GetPosition()); p > v.Mark.Last+1 {
		warning = fmt.Sprintf("position %d is beyond the end of the history; the subscription skips all new events before it", p)
	}
	if warning != "" {
		answer.Warnings = append(answer.Warnings, warning)
	}
}

func startWarning(v *core.View, c caller, name string, start *edriv1.Start) (string, error) {
	sub, found, err := router.SubscriptionOf(v, name)
	if !found || !c.may(core.Read, core.Subscriptions, name) {
		return "", err
	}
	q := sub.Selection()
	deleted := v.Journal().Deleted(q, func(streams string) bool {
		return event.CheckUnreserved(streams, "") != nil && !selectsOwn(q)
	})
	if p := event.Position(start.GetPosition()); p != 0 && p <= deleted {
		return mayBeMissing("position "+p.String(), deleted), nil
	}
	return warnSince(v.Journal(), start.GetTime(), deleted)
}

// selectsOwn reports whether a subscription's query names a type of edri's own events.
func selectsOwn(q log.Query) bool {
	return strings.HasPrefix(q.TypePrefix, event.OwnTypePrefix) || len(q.Types) > 0 && strings.HasPrefix(q.Types[0], event.OwnTypePrefix)
}

// hasSubscription reports whether this node knows a subscription. It only decides about a warning.
func (s *service) hasSubscription(name string) bool {
	v := s.cfg.Node.View()
	defer v.Close()
	_, found, _ := router.SubscriptionOf(v, name)
	return found
}
