package links

import (
	"cmp"
	"slices"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
)

// The other side learns of a loss from the event edri.link.gap, when its cursor reaches the deleted events. The
// connector reads from the state what retention and its rules have deleted. A purge is recorded in Link.Purged.

// losses implements core.StateMachine.Losses.
func losses(s *core.Search) (list []core.Loss, _ error) {
	if s.Only != nil {
		return nil, nil // no link copies requests or their outcomes
	}
	all, err := All(s.View)
	if err != nil {
		return nil, err
	}
	for _, l := range all {
		loss, err := l.count(s, l.Held)
		if err == nil && loss.Events == 0 && s.By == core.ByPurge {
			// The other side already has the events. Record the purge anyway, because that side asks for them again
			// if it is restored.
			loss, err = l.count(s, max(l.Start, l.Purged))
			loss.Events, loss.More = 0, false
		}
		if err != nil {
			return nil, err
		}
		if s.By == core.ByPurge {
			loss.Key = []byte(l.Name)
		}
		if loss.To != 0 {
			list = append(list, loss)
		}
	}
	return list, nil
}

// Backlog counts the events that wait for the other side. It starts after cursor or l.Held, whichever is greater.
func (l *Link) Backlog(v *core.View, cursor event.Position) (core.Loss, error) {
	return l.count(&core.Search{View: v, Deletion: core.Deletion{To: v.Mark.Last}}, max(l.Held, cursor))
}

// count counts the events after a position that match the search, and that the link may send.
func (l *Link) count(s *core.Search, after event.Position) (core.Loss, error) {
	loss := core.Loss{Owner: ownerOf(l.Name)}
	loss.HoldAge, loss.HoldBytes = l.Config.Hold()
	patterns := l.Config.Sends()
	if len(patterns) == 0 {
		return loss, nil
	}
	q := QueryOf(l.Config.StreamPrefix, patterns)
	q.From = after + 1
	err := s.Count(&loss, q, func(r *log.Record) (bool, error) {
		h, err := event.ScanHeader(r.Event)
		chosen := slices.ContainsFunc(patterns, func(p string) bool { return MatchesType(p, h.Type) })
		return chosen && IsCopied(r.Stream, &h) && MayReach(r.Origin, l.Peer.Cluster()), err
	})
	return loss, err
}

// lose implements core.StateMachine.Lose.
func lose(tx *core.Tx, _ core.Deletion, loss core.Loss) error {
	l, err := getter(tx.Get).find(string(loss.Key))
	if l != nil && err == nil {
		l.Purged = max(l.Purged, loss.To)
		put(tx, l)
	}
	return err
}

// unreached implements core.StateMachine.Unreached. The other side of a link may have copies, or the originals.
func unreached(v *core.View, purge *core.Deletion) (list []core.Unreached, _ error) {
	all, err := All(v)
	for _, l := range all {
		if len(l.Peer) > 0 && (purge == nil || l.Config.mayShare(purge)) {
			list = append(list, core.Unreached{Owner: ownerOf(l.Name)})
		}
	}
	return list, err
}

// mayShare reports whether events of a purge's streams may have crossed the link, in either direction.
func (c *Config) mayShare(purge *core.Deletion) bool {
	streams := cmp.Or(purge.Stream, purge.StreamPrefix)
	return !IsReserved(streams) && slices.ContainsFunc([]string{c.StreamPrefix, c.Prefix + c.StreamPrefix}, func(prefix string) bool {
		return strings.HasPrefix(streams, prefix) || purge.Stream == "" && strings.HasPrefix(prefix, streams)
	})
}
