package auth

import (
	"cmp"
	"iter"
	"net/http"
	"net/url"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/readrights"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/server/api/internal/runevents"
)

// EventRights decides which events a caller may read. Nil grants allow all events.
type EventRights struct {
	grants consensus.Grants
	listed *access.Rights // the same rights, also if they allow everything; nil if rights are not checked
}

// EventRights returns the caller's current rights to read events.
func (c Caller) EventRights() (e EventRights) {
	if c.Rights == nil {
		return e
	}
	grants, _ := c.Rights.GrantsOf(c.Principal)
	if !grants.Everything() {
		e.grants = grants
	}
	e.listed, _ = grants.(*access.Rights)
	return e
}

// remembering are Rights that know a principal's earlier permissions.
type remembering interface {
	FormerRights(principal string, after event.Position) iter.Seq2[event.Position, *access.Rights]
}

// FormerRights is access.Access.FormerRights. It yields nothing for a caller who may do everything.
func (c Caller) FormerRights(after event.Position) iter.Seq2[event.Position, *access.Rights] {
	if past, ok := c.Rights.(remembering); ok && c.Grants() != nil {
		return past.FormerRights(c.Principal, after)
	}
	return func(func(event.Position, *access.Rights) bool) {}
}

// Same reports whether the rights are certainly those of an earlier call of Caller.EventRights.
func (e EventRights) Same(earlier EventRights) bool { return e.listed == earlier.listed }

// Readable is access.Rights.Readable. It returns nothing if rights are not checked.
func (e EventRights) Readable(pattern string) []core.Right {
	if e.listed == nil {
		return nil
	}
	return e.listed.Readable(pattern)
}

// HidesAll reports whether the caller may read no event of the streams that a pattern selects.
func (e EventRights) HidesAll(pattern string) bool {
	return e.grants != nil && len(e.Readable(pattern)) == 0
}

// OnSomeWorkflow reports whether the caller has a permission on any workflow.
func (e EventRights) OnSomeWorkflow(verb core.Verb) bool {
	return e.listed != nil && len(e.listed.Granted(verb, core.Workflows)) > 0
}

// Hides reports whether the caller may read neither an event's stream, nor the workflow in whose history the event is.
func (e EventRights) Hides(r *log.Record) bool {
	if e.grants == nil || e.grants.Allows(core.Right{Verb: core.Read, Object: core.Streams, Name: r.Stream}) {
		return false
	}
	return !e.onWorkflow(core.Read, runevents.HistoryOwner(r))
}

// HidesIn is hides for the events of a query. A query that names one stream also shows a history to the
// workflow's workers, and output to the workflow's readers.
func (e EventRights) HidesIn(v *core.View, q *log.Query, r *log.Record) (bool, error) {
	hidden := e.Hides(r)
	if !hidden || q.Stream == "" {
		return hidden, nil
	}
	if e.onWorkflow(core.Work, runevents.HistoryOwner(r)) {
		return false, nil
	}
	workflow, err := runevents.OutputOwner(v, r)
	return !e.onWorkflow(core.Read, workflow), err
}

func (e EventRights) onWorkflow(verb core.Verb, workflow string) bool {
	return workflow != "" && e.grants.Allows(core.Right{Verb: verb, Object: core.Workflows, Name: workflow})
}

// rightToOutput implements consensus.Caller.InsteadOfAppend: a workflow's workers may write its runs' output.
func rightToOutput(v *core.View, stream string, encoded []byte) (core.Right, bool) {
	workflow, err := runevents.OutputOwner(v, &log.Record{Stream: stream, Event: encoded})
	return core.Right{Verb: core.Work, Object: core.Workflows, Name: workflow}, err == nil && workflow != ""
}

// RequiredRights returns the permissions without which a reader wants its read to fail, instead of omitting events.
func RequiredRights(header http.Header) ([]core.Right, error) {
	patterns, err := url.ParseQuery(header.Get(readrights.Header))
	if err != nil {
		return nil, event.Errorf(event.CodeInvalid, "header %s: %v", readrights.Header, err)
	}
	var rights []core.Right
	for kind, object := range map[string]core.Object{"streams": core.Streams, "keys": core.Keys, "workflows": core.Workflows} {
		for _, pattern := range patterns[kind] {
			rights = append(rights, core.Right{Verb: core.Read, Object: object, Name: pattern})
		}
	}
	return rights, nil
}

// Require fails if a permission is missing. The result depends on no event, so it reveals nothing about hidden events.
func (e EventRights) Require(rights []core.Right) error {
	for _, right := range rights {
		if e.grants != nil && !e.grants.Allows(right) {
			return event.Errorf(event.CodeDenied, "the read would miss events, because you have lost the permission %s; get it back, and read again", right)
		}
	}
	return nil
}

// ExplainDenial returns the error for a read that lacks a permission, unless the caller's credential or last role is
// gone too.
func (c Caller) ExplainDenial(denied error) error {
	if c.Lost() {
		return errReopen()
	}
	return cmp.Or(c.StillNeeds(), denied)
}
