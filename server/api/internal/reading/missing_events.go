package reading

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/router"
	"github.com/edri-io/edri/server/api/internal/apierror"
	"github.com/edri-io/edri/server/api/internal/auth"
)

// readWarning says which events a read without a cursor or a first position lacks; empty: none.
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

// WarnAtEnd warns a reverse read that has run out of events, as a forward read with its bounds is warned. Send the
// warning after the events, because a reader that stops earlier lacks nothing.
func (s *Scan) WarnAtEnd() error {
	if !s.warnsAtEnd || !s.Over() || s.left == 0 {
		return nil
	}
	s.warnsAtEnd = false
	v := s.node.View()
	defer v.Close()
	if s.Query.From != 0 {
		return s.warnFrom(v, s.Query.From)
	}
	warning, err := readWarning(v, s.Query)
	if err != nil {
		return apierror.TryAgainIfCompacted(err)
	}
	s.Warning = cmp.Or(s.Warning, warning)
	return s.warnOfStreamsSince(v)
}

// warnAtStart warns a forward read if a purge or a rule may have deleted events after its lower bound. continues is
// true if that bound is a cursor or a position.
func (s *Scan) warnAtStart(continues bool) error {
	v := s.node.View()
	defer v.Close()
	switch {
	case s.Query.Reverse:
		return nil
	case !continues:
		return s.warnOfStreamsSince(v)
	case s.Over():
		return nil
	}
	return s.warnFrom(v, s.Lo)
}

// warnFrom warns if a purge or a rule may have deleted some of the read's events from a position on.
func (s *Scan) warnFrom(v *core.View, from event.Position) error {
	if from > v.Journal().Last() {
		return nil
	}
	ignore, err := s.unconcerned(v)
	if err != nil {
		return err
	}
	if deleted := v.Journal().Deleted(s.Query, ignore); deleted >= from {
		s.Warning = mayBeMissing("position "+from.String(), deleted)
	}
	return nil
}

// warnOfStreamsSince warns a read of several streams if a purge or a rule may have deleted some of its events since
// its time. Unlike readWarning, it needs the reader's rights.
func (s *Scan) warnOfStreamsSince(v *core.View) error {
	if s.Query.Stream != "" || s.Query.Since == 0 || s.Warning != "" {
		return nil
	}
	ignore, err := s.unconcerned(v)
	if err != nil {
		return err
	}
	s.Warning, err = warnSince(v.Journal(), s.Query.Since, v.Journal().Deleted(s.Query, ignore))
	return apierror.TryAgainIfCompacted(err)
}

// warnOfNewGaps warns if a purge or a rule since the last batch may have deleted events that the read has yet to reach.
func (s *Scan) warnOfNewGaps(v *core.View) error {
	earlier := s.deletions
	s.deletions = v.Journal().Deletions()
	if s.deletions == earlier {
		return nil
	}
	ignore, err := s.unconcerned(v)
	if err != nil {
		return err
	}
	rest := s.Query
	rest.From = s.Lo
	deleted := v.Journal().DeletedSince(earlier, rest, ignore)
	if deleted != 0 {
		s.Warning = mayBeMissing("position "+s.Lo.String(), deleted)
	}
	return nil
}

// unconcerned returns a test for the streams, and the prefixes of rules, whose deletion gives no warning.
func (s *Scan) unconcerned(v *core.View) (func(streams string) bool, error) {
	rules, err := v.Rules()
	ofUsers := s.Query.Stream == "" && s.Query.StreamPrefix == "" && !selectsOwn(s.Query)
	return func(streams string) bool {
		isPrefix := slices.ContainsFunc(rules, func(r core.Rule) bool { return r.StreamPrefix == streams })
		return ofUsers && event.CheckUnreserved(streams, "") != nil || !isPrefix && !s.Reader.May(core.Read, core.Streams, streams)
	}, err
}

// TakeWarning returns each warning once.
func (s *Scan) TakeWarning() string {
	warning := s.Warning
	s.Warning = ""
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
	return mayBeMissing(ShownStamp(since), deleted), nil
}

func mayBeMissing(since string, deleted event.Position) string {
	return fmt.Sprintf("events since %s may be missing: retention or a purge has deleted events up to position %d", since, deleted)
}

// StartWarning returns a warning if events after a subscription's start may be deleted, or else "".
func StartWarning(v *core.View, c auth.Caller, name string, start *edriv1.Start) (string, error) {
	sub, found, err := router.SubscriptionOf(v, name)
	if !found || !c.May(core.Read, core.Subscriptions, name) {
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
