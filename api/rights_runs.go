package api

import (
	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/internal/runevents"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/workflows/engine"
	runwire "github.com/edri-io/edri/workflows/wire"
)

// hiddenStream is read in the place of a stream that the reader may not see: errors would tell that
// it was purged. Nothing is ever in it.
const hiddenStream = "edri/hidden"

// eventRights decides which events a caller may read. Nil grants allow all events.
type eventRights struct{ grants consensus.Grants }

func (c caller) eventRights() eventRights { return eventRights{c.grants()} }

// hides reports whether the caller may read neither an event's stream, nor the workflow in whose history the event is.
func (e eventRights) hides(r *log.Record) bool {
	if e.grants == nil || e.grants.Allows(core.Right{Verb: core.Read, Object: core.Streams, Name: r.Stream}) {
		return false
	}
	return !e.onWorkflow(core.Read, runevents.HistoryOwner(r))
}

// hidesIn is hides for the events of a query. A query that names one stream also shows a history to the
// workflow's workers, and output to the workflow's readers.
func (e eventRights) hidesIn(v *core.View, q *log.Query, r *log.Record) (bool, error) {
	hidden := e.hides(r)
	if !hidden || q.Stream == "" {
		return hidden, nil
	}
	if e.onWorkflow(core.Work, runevents.HistoryOwner(r)) {
		return false, nil
	}
	workflow, err := runevents.OutputOwner(v, r)
	return !e.onWorkflow(core.Read, workflow), err
}

func (e eventRights) onWorkflow(verb core.Verb, workflow string) bool {
	return workflow != "" && e.grants.Allows(core.Right{Verb: verb, Object: core.Workflows, Name: workflow})
}

// rightToOutput implements consensus.Caller.InsteadOfAppend: a workflow's workers may write its runs' output.
func rightToOutput(v *core.View, stream string, encoded []byte) (core.Right, bool) {
	workflow, err := runevents.OutputOwner(v, &log.Record{Stream: stream, Event: encoded})
	return core.Right{Verb: core.Work, Object: core.Workflows, Name: workflow}, err == nil && workflow != ""
}

// restrictRead adapts the read of a stream on which the reader has no right. A run's stream is still read, and
// each event is checked. If quiet is true, the reader must not be warned of the stream's deleted events.
func (s *service) restrictRead(reader caller, request *edriv1.ReadRequest) (_ *edriv1.ReadRequest, quiet bool, err error) {
	if request.Stream == "" || reader.may(core.Read, core.Streams, request.Stream) {
		return request, false, nil
	}
	request = proto.CloneOf(request)
	id, ofRun := runevents.RunID(request.Stream)
	if !ofRun {
		request.Stream = hiddenStream
		return request, false, nil
	}
	v := s.cfg.Node.View()
	defer v.Close()
	run, err := engine.RunOf(v, id, 0)
	may := func(verb core.Verb) bool { return reader.may(verb, core.Workflows, run.Type) }
	switch {
	case event.CodeOf(err) == event.CodeNotFound:
	case err != nil:
		return nil, false, err
	case may(core.Read), may(core.Work) && request.Stream == event.RunStreamPrefix+id:
		return request, false, nil
	case may(core.Control): // this caller can get the run, and must not conclude that it has no events
		return nil, false, reader.needs(core.Right{Verb: core.Read, Object: core.Workflows, Name: run.Type})
	}
	// An earlier or a later run with this id may be the reader's.
	begin := uint64(v.Journal().Begin(log.Query{Stream: request.Stream}))
	if request.To != 0 && request.To < begin {
		request.Stream = hiddenStream
	} else if request.From != 0 || request.Cursor != "" {
		request.From = max(request.From, begin)
	}
	return request, true, nil
}

// runOutline describes a run to a caller who may control it, but not read it. Clients need a run's number
// and status before they repair it.
func runOutline(r *engine.Run) *edriv1.WorkflowRun {
	return &edriv1.WorkflowRun{
		Id: r.ID, Number: r.Number, Type: r.Type, Version: r.Version, Status: runwire.StatusMessage(r.Status), Paused: r.Paused,
		Started: r.Started, Ended: r.Ended, Next: r.Next, HashedIds: r.HashedIDs, History: rangeMessages(r.History),
		Note: "the run's data is hidden, because you lack the right " + core.Right{Verb: core.Read, Object: core.Workflows, Name: r.Type}.String(),
	}
}
