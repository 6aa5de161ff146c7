package decider

import (
	"context"
	"maps"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/seen"
)

// Options are the options of one command. A call takes at most one.
type Options struct {
	// Attributes are added to each event of the command. They are not part of the comparison of a repeated id.
	Attributes map[string]event.Value
	// Correlation is the correlation id of the events. Default: that of the handler or step, and none in Execute.
	Correlation string
	// Expected is the revision that the caller has seen, or 0 for a new aggregate. At any other revision the command
	// fails with revision_conflict, unless its id has taken effect. Default: any revision.
	Expected *event.Revision
}

// request is a command with all that a call says about it.
type request[C any] struct {
	stream     string
	command    C
	id         commandID
	attributes map[string]event.Value // of its events
	expected   *event.Revision
}

func newRequest[C any](stream, id string, command C, options []Options) (r request[C], err error) {
	if len(options) > 1 {
		return r, event.Errorf(event.CodeInvalid, "a command has %d Options: pass at most one", len(options))
	}
	var o Options
	if len(options) == 1 {
		o = options[0]
	}
	for _, name := range []string{attrID, attrDigest, event.AttrDecided, "subject", "datacontenttype"} {
		if _, isSet := o.Attributes[name]; isSet {
			return r, event.Errorf(event.CodeInvalid, "the decider sets the attribute %s itself: use another name", name)
		}
	}
	r = request[C]{stream: stream, command: command, expected: o.Expected}
	r.id, err = identify(id, command)
	r.attributes = map[string]event.Value{event.AttrDecided: event.Bool(true)}
	maps.Copy(r.attributes, o.Attributes)
	maps.Copy(r.attributes, r.id.attributes())
	if o.Correlation != "" {
		r.attributes[event.AttrCorrelation] = event.String(o.Correlation)
	}
	return r, err
}

// hasCallersRevision reports whether the command expects a revision that the caller has got elsewhere.
func (r request[C]) hasCallersRevision() bool { return r.expected != nil && *r.expected > 0 }

// contexts returns the contexts for one load and for the commit of its events. After a restore, the load allows the
// commit, unless the caller's revision may be from before the restore.
func (r request[C]) contexts(ctx context.Context) (loading, writing context.Context) {
	if r.hasCallersRevision() {
		return seen.BeginFor(ctx), ctx
	}
	loading = seen.Begin(ctx)
	return loading, loading
}
