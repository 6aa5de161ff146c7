package links

import (
	"cmp"
	"slices"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
)

// Retention or a purge may delete events that a link has not sent yet. When the link reaches these positions, the other
// cluster gets the event edri.link.gap. Package connector reads from the state what retention has deleted. A purge is
// recorded in Link.Purged.
//
// Both clusters record the loss for their operators. Only the sender knows its cause, and whether the link would have
// copied any of the events. So only the sender raises an alarm.

// losses implements core.StateMachine.Losses. It lists the links that may still need events that are about to be
// deleted.
func losses(s *core.Search) (list []core.Loss, _ error) {
	all, err := All(s.View)
	if err != nil {
		return nil, err
	}
	for _, l := range all {
		loss, err := l.count(s, l.Held)
		if err == nil && loss.Events == 0 && s.By == core.ByPurge {
			// The other cluster already has the events. Record the purge anyway, because that cluster asks for them
			// again if it is restored.
			loss, err = l.count(s, max(l.Start, l.Purged))
			loss.Events, loss.More = 0, false
		}
		if err != nil {
			return nil, err
		}
		loss.Key = []byte(l.Name)
		if loss.To != 0 {
			list = append(list, loss)
		}
	}
	return list, nil
}

// Backlog counts the events that the link has yet to send. It starts after the given position or l.Held, whichever is
// greater.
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

// lose implements core.StateMachine.Lose. It records the loss of the events that the other cluster has not confirmed.
// For a purge, it also notes the position, so that the other cluster is told of the gap.
func lose(tx *core.Tx, d core.Deletion, loss core.Loss) error {
	l, err := getter(tx.Get).find(string(loss.Key))
	if l == nil || err != nil {
		return err
	}
	if d.By == core.ByPurge {
		l.Purged = max(l.Purged, loss.To)
		put(tx, l)
	}
	if loss.Events == 0 {
		return nil
	}
	age, bytes := l.Config.Hold()
	return tx.RecordLoss(l.Name, core.RecordedLoss{
		Lost: loss.Lost().Within(l.Held+1, loss.To), By: d.By,
		Alarm: age == event.DefaultMaxHoldAge && bytes == event.DefaultMaxHoldBytes,
	})
}

// unreached implements core.StateMachine.Unreached. It lists the links whose other cluster may still have the deleted
// events, as copies or as originals.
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
