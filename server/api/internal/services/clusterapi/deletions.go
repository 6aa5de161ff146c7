package clusterapi

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/internal/format/runoutput"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/server/api/internal/apierror"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/lists"
	"github.com/edri-io/edri/server/api/internal/rpc"
)

// maxLossesListed is how many readers a preview names.
const maxLossesListed = 1000

func registerDeletions(t *rpc.Table) {
	previews := auth.Part(core.Control, core.PartRetention)
	previews.Changes = false
	rpc.Unary(t, rpcnames.DeletionsPreviewProcedure, previewDeletion, previews.Unaudited(auth.OnlyReads))
	rpc.Unary(t, rpcnames.DeletionsLinkBacklogProcedure, linkBacklog, auth.On(core.Read, core.Links, (*edriv1.LinkBacklogRequest).GetName).Unaudited(auth.OnlyReads))
}

func previewDeletion(ctx context.Context, s *backend.Service, f *wire.Frame[edriv1.PreviewDeletionRequest]) (*edriv1.DeletionPreview, error) {
	request, err := f.Message()
	if err != nil {
		return nil, apierror.Invalid(err)
	}
	if err := s.Await(ctx, backend.Freshness{Linearizable: true}); err != nil {
		return nil, err
	}
	p := preview{v: s.Config.Node.View(), now: s.Config.Node.Now(), caller: auth.CallerOf(ctx)}
	defer p.v.Close()
	switch r := request.Deletion.(type) {
	case *edriv1.PreviewDeletionRequest_Purge:
		err = p.purge(r.Purge)
	case *edriv1.PreviewDeletionRequest_PurgePrefix:
		err = p.purgePrefix(r.PurgePrefix)
	case *edriv1.PreviewDeletionRequest_Retention:
		err = p.retention(r.Retention)
	case *edriv1.PreviewDeletionRequest_Rule:
		err = p.rule(r.Rule)
	case *edriv1.PreviewDeletionRequest_Erase:
		err = p.erasure()
	default:
		err = event.Errorf(event.CodeInvalid, "nothing to preview: give purge, purge_prefix, retention, rule or erase")
	}
	return &p.answer, apierror.TryAgainIfCompacted(err)
}

// preview works out the answer of PreviewDeletion.
type preview struct {
	v      *core.View
	now    int64
	caller auth.Caller
	answer edriv1.DeletionPreview

	dependents []event.Position
}

func (p *preview) purge(r *edriv1.PurgeStreamRequest) error {
	d, err := p.v.PurgeOf(r.GetStream(), event.Revision(r.GetBefore()))
	if err != nil {
		return err
	}
	through, err := p.v.PurgeReach(d.Stream, event.Revision(r.GetBefore()))
	if err != nil {
		return err
	}
	if err := p.findDependents(d, d.Stream, through); err != nil {
		return err
	}
	return p.add(d)
}

// findDependents notes the events outside a purge that go with one of its streams.
func (p *preview) findDependents(purge core.Deletion, stream string, through event.Position) error {
	if through == 0 {
		return nil
	}
	operations, err := p.v.Dependents(stream, through)
	for _, o := range operations {
		for _, position := range o.Purges {
			record, err := p.v.Journal().Get(position)
			if err != nil && event.CodeOf(err) != event.CodeCompacted {
				return err
			}
			if err == nil && !purge.Query().Matches(record) {
				p.dependents = append(p.dependents, position)
			}
		}
	}
	return err
}

// purgePrefix also counts the streams that the caller cannot purge by their prefix, because it cannot list them.
func (p *preview) purgePrefix(prefix string) error {
	if err := event.CheckStream("prefix of streams", prefix); err != nil {
		return err
	}
	d := core.Deletion{By: core.ByPurge, StreamPrefix: prefix, To: p.v.Mark.Last}
	hidden := &edriv1.Unreached{Kind: "hidden"}
	for after := ""; ; {
		heads, more, err := p.v.Streams(prefix, after, lists.MaxListed)
		if err != nil {
			return err
		}
		for _, head := range heads {
			readable := p.caller.May(core.Read, core.Streams, head.Name)
			if err := p.v.CheckPurge(head.Name, head.Revision+1); err != nil {
				if !readable && event.CodeOf(err) == event.CodeCheckFailed {
					return event.Errorf(event.CodeCheckFailed,
						"purge streams with prefix %q: one that you may not read has the history of a run, which stays until the run is forgotten", prefix)
				}
				return err
			}
			if err := p.findDependents(d, head.Name, head.Position); err != nil {
				return err
			}
			if !readable && head.Position >= p.v.Journal().Begin(log.Query{Stream: head.Name}) {
				hidden.Count++
			}
			after = head.Name
		}
		if !more {
			break
		}
	}
	if hidden.Count > 0 {
		p.answer.Unreached = append(p.answer.Unreached, hidden)
	}
	return p.add(d)
}

func (p *preview) retention(r *edriv1.SetRetentionRequest) error {
	change, err := retentionChange(r)
	if err != nil {
		return err
	}
	limits, err := p.v.Retention()
	if err != nil {
		return err
	}
	if change.Age != nil {
		if err := checkOverlaps(p.v, core.Rule{Age: *change.Age}); err != nil {
			return err
		}
		limits.Age = *change.Age
	}
	if change.Bytes != nil {
		limits.Bytes = *change.Bytes
	}
	if change.Events != nil {
		limits.Events = *change.Events
	}
	first, err := p.v.WantedBy(limits, p.now)
	if err != nil {
		return err
	}
	return p.add(core.Deletion{By: core.ByRetention, To: max(first, 1) - 1})
}

func (p *preview) rule(r *edriv1.SetRetentionRuleRequest) error {
	rule := core.Rule{StreamPrefix: r.GetStreamPrefix(), TypePrefix: r.GetTypePrefix(), Age: time.Duration(r.GetAge())}
	if err := consensus.CheckRule(rule); err != nil {
		return err
	}
	if err := checkOverlaps(p.v, rule); err != nil {
		return err
	}
	first, err := p.v.Bound(p.now, rule.Age, 0)
	if err != nil {
		return err
	}
	return p.add(core.Deletion{By: core.ByRule, StreamPrefix: rule.StreamPrefix, TypePrefix: rule.TypePrefix, To: max(first, 1) - 1})
}

func (p *preview) add(d core.Deletion) (err error) {
	if p.answer.Events, p.answer.More, err = p.v.Count(d); err != nil {
		return err
	}
	losses, err := p.v.Losses(d)
	if err != nil {
		return err
	}
	further, err := p.v.Losses(core.SingleEvents(p.dependents))
	if err != nil {
		return err
	}
	p.answer.Events += uint64(len(p.dependents))
	for _, l := range append(losses, further...) {
		if l.Events == 0 {
			continue
		}
		if len(p.answer.Losses) == maxLossesListed {
			p.answer.Unlisted++
			continue
		}
		m := lossMessage(l)
		m.Name = nameOf(p.caller, l.Owner)
		if d.By != core.ByPurge {
			if m.Held, err = p.v.Holds(l, p.now); err != nil {
				return err
			}
		}
		p.answer.Losses = append(p.answer.Losses, m)
	}
	if d.By == core.ByPurge {
		return p.addUnreached(&d)
	}
	return nil
}

func (p *preview) erasure() error {
	until, err := p.v.ArchiveKeepsUntil(p.now)
	if err != nil {
		return err
	}
	if until != 0 {
		p.answer.Unreached = append(p.answer.Unreached, &edriv1.Unreached{Kind: "archive", Until: until})
	}
	return p.addUnreached(nil)
}

func (p *preview) addUnreached(purge *core.Deletion) error {
	places, err := p.v.Unreached(purge)
	for _, u := range places {
		p.answer.Unreached = append(p.answer.Unreached, &edriv1.Unreached{Kind: u.Kind, Name: u.Name, Count: u.Count})
	}
	if err != nil {
		return err
	}
	return p.addUnreachedOutput(purge)
}

func lossMessage(l core.Loss) *edriv1.Loss {
	return &edriv1.Loss{Kind: l.Kind, Name: l.Name, Events: l.Events, More: l.More, From: uint64(l.From), To: uint64(l.To)}
}

// backlogCounter is a Config.Links that can count the events which wait for the other side.
type backlogCounter interface {
	Backlog(ctx context.Context, name string, after event.Position) (core.Loss, error)
}

func linkBacklog(ctx context.Context, s *backend.Service, f *wire.Frame[edriv1.LinkBacklogRequest]) (*edriv1.Loss, error) {
	links, ok := s.Config.Links.(backlogCounter)
	if !ok {
		return nil, event.Errorf(event.CodeNotFound, "this node has no links")
	}
	request, err := f.Message()
	if err != nil {
		return nil, apierror.Invalid(err)
	}
	backlog, err := links.Backlog(ctx, request.Name, event.Position(request.After))
	return lossMessage(backlog), apierror.TryAgainIfCompacted(err)
}

// hasEvents reports whether a stream has an event that can be read.
func (p *preview) hasEvents(head core.StreamHead) (bool, error) {
	r := p.v.Journal().Read(log.Query{Stream: head.Name, To: head.Position, Reverse: true})
	defer r.Close()
	return r.Next(), r.Err()
}

// addUnreachedOutput counts the output streams of the runs whose histories a purge deletes. Without a purge, it
// looks at the histories that are already purged. No purge takes such a stream along: its name is not reserved,
// so it may hold an application's own events.
func (p *preview) addUnreachedOutput(purge *core.Deletion) error {
	prefix := runoutput.StreamPrefix
	if purge != nil {
		id, isRun := strings.CutPrefix(cmp.Or(purge.Stream, purge.StreamPrefix), event.RunStreamPrefix)
		if !isRun {
			return nil
		}
		prefix += id
	}
	exact := purge != nil && purge.Stream != ""
	left := &edriv1.Unreached{Kind: "output"}
	for after := ""; ; {
		heads, more, err := p.v.Streams(prefix, after, lists.MaxListed)
		if err != nil {
			return err
		}
		for _, head := range heads {
			after = head.Name
			purged := !exact || head.Name == prefix
			if purge == nil {
				purged, err = p.v.WasPurged(event.RunStreamPrefix + strings.TrimPrefix(head.Name, runoutput.StreamPrefix))
			}
			remains := false
			if purged && err == nil {
				remains, err = p.hasEvents(head)
			}
			if err != nil {
				return err
			}
			if !remains {
				continue
			}
			left.Count++
			if left.Name == "" && p.caller.May(core.Read, core.Streams, head.Name) {
				left.Name = head.Name
			}
		}
		if !more || exact {
			break
		}
	}
	if left.Count > 0 {
		p.answer.Unreached = append(p.answer.Unreached, left)
	}
	return nil
}
