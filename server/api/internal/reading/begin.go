package reading

import (
	"bytes"
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/internal/format/readrights"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/runevents"
	"github.com/edri-io/edri/workflows/engine"
)

// BeginScan begins a read that leaves out hidden events; from the zero caller none is hidden. It denies a read of a
// stream or a prefix that is all hidden, and a read that resumes without a permission that the reader has had.
func BeginScan(ctx context.Context, s *backend.Service, reader auth.Caller, request *edriv1.ReadRequest, tail bool) (*Scan, error) {
	accepted := AllLosses
	if request.Cursor != "" || request.From > 1 {
		accepted = 0
	}
	return BeginScanAccepting(ctx, s, reader, request, tail, accepted)
}

// BeginScanAccepting is BeginScan for a read that does without the permissions that were lost up to a position.
func BeginScanAccepting(ctx context.Context, s *backend.Service, reader auth.Caller, request *edriv1.ReadRequest, tail bool, accepted event.Position) (*Scan, error) {
	if _, err := NewQuery(request); err != nil {
		return nil, err // before the wait
	}
	if _, err := newSearch(request.Where, s.Config.Node.Now()); err != nil {
		return nil, err
	}
	fresh, err := backend.NewFreshness(request.Consistency, request.MinPosition)
	if err != nil {
		return nil, err
	}
	if tail && request.Consistency == edriv1.Consistency_CONSISTENCY_UNSPECIFIED {
		fresh.Linearizable = false // a tail gets the latest events when they come
	}
	if tail && request.Cursor == "" { // it may begin before the cluster does
		if err := s.UntilCutOff(ctx, s.Config.Node.AwaitCluster); err != nil {
			return nil, err
		}
	}
	if request.Cursor != "" || len(request.Epoch) > 0 {
		if err := s.Await(ctx, backend.Freshness{}); err != nil {
			return nil, err // a node without its state does not know the epoch
		}
	}
	if err := checkEpoch(s, request.Epoch); err != nil {
		return nil, err // before a wait for a position that this epoch may never have
	}
	if request.Cursor != "" {
		reached, err := reached(s, request.Cursor)
		if err != nil {
			return nil, err
		}
		fresh.Min = max(fresh.Min, reached)
	}
	if err := s.Await(ctx, fresh); err != nil {
		return nil, err
	}
	var begun *Scan
	err = reader.CheckFresh(ctx, func() (err error) {
		begun, err = beginAs(s, reader, request, tail, accepted)
		return err
	})
	return begun, err
}

// beginAs begins a read with the reader's present rights.
func beginAs(s *backend.Service, reader auth.Caller, request *edriv1.ReadRequest, tail bool, accepted event.Position) (*Scan, error) {
	rights := reader.EventRights()
	request, listed, err := admit(reader, rights, request)
	if err != nil {
		return nil, err
	}
	listed.accepted = max(listed.accepted, accepted)
	relied := relianceOf(request)
	request, quiet, err := restrictRead(s, reader, request, &relied)
	if err != nil {
		return nil, err
	}
	relied.unlisted = relied.unlisted || !listsRights(s, request)
	begun, err := NewScan(s.Config.Node, request, tail)
	if err == nil {
		begun.Reader = reader
		err = begun.beginRelying(relied, rights, listed)
	}
	if err == nil {
		err = begun.warnAtStart(request.Cursor != "" || request.From != 0)
	}
	if err == nil && quiet {
		begun.Warning = ""
		begun.warnsAtEnd = false
	}
	return begun, err
}

// checkEpoch refuses a read that is meant for another epoch than the cluster's; empty: any.
func checkEpoch(s *backend.Service, want []byte) error {
	if len(want) == 0 {
		return nil
	}
	if epoch := s.Epoch(); !bytes.Equal(want, epoch[:]) {
		return event.Errorf(event.CodeEpochChanged, "the read is for epoch %x, but the cluster has epoch %s", want, epoch)
	}
	return nil
}

// reached returns the position up to which the journal was there when a cursor
// was made, perhaps on a node that is further than this one: without it a read
// that goes on here would leave out the events between.
func reached(s *backend.Service, cursor string) (event.Position, error) {
	c, err := log.ParseCursor(filter.JournalCursor(cursor), s.Epoch())
	if err != nil {
		return 0, err
	}
	if c.Reverse {
		return max(c.Position, 1) - 1, nil
	}
	return c.Position, nil
}

// restrictRead denies the read of a stream on which the reader has no right. A run's stream is still read, and
// each event is checked. If quiet is true, the reader must not be warned of the stream's deleted events.
func restrictRead(s *backend.Service, reader auth.Caller, request *edriv1.ReadRequest, relied *reliance) (_ *edriv1.ReadRequest, quiet bool, err error) {
	if request.Stream == "" || request.Stream == readrights.EmptyStream {
		return request, false, nil
	}
	onStream := core.Right{Verb: core.Read, Object: core.Streams, Name: request.Stream}
	denied := reader.Needs(onStream)
	id, ofRun := runevents.RunID(request.Stream)
	switch {
	case denied == nil:
		relied.fix(onStream)
		return request, false, nil
	case !ofRun:
		return nil, false, reader.ExplainDenial(denied)
	}
	request = proto.CloneOf(request)
	v := s.Config.Node.View()
	defer v.Close()
	run, err := engine.RunOf(v, id, 0)
	may := func(verb core.Verb) bool { return reader.May(verb, core.Workflows, run.Type) }
	switch {
	case event.CodeOf(err) == event.CodeNotFound:
	case err != nil:
		return nil, false, err
	case may(core.Read):
		relied.fix(core.Right{Verb: core.Read, Object: core.Workflows, Name: run.Type})
		return request, false, nil
	case may(core.Work) && request.Stream == event.RunStreamPrefix+id:
		relied.fix(core.Right{Verb: core.Work, Object: core.Workflows, Name: run.Type})
		return request, false, nil
	case may(core.Control): // this caller can get the run, and must not conclude that it has no events
		return nil, false, reader.Needs(core.Right{Verb: core.Read, Object: core.Workflows, Name: run.Type})
	}
	// An earlier or a later run with this id may be the reader's.
	if rights := reader.EventRights(); !rights.OnSomeWorkflow(core.Read) && !rights.OnSomeWorkflow(core.Work) {
		onWorkflow := core.Right{Verb: core.Read, Object: core.Workflows, Name: "*", Of: "the stream " + request.Stream}
		return nil, false, reader.ExplainDenial(onWorkflow.LackedBy(reader.Principal, auth.NoGrants{}.Allows))
	}
	if err := relied.onAllWorkflows(s, request); err != nil {
		return nil, false, err
	}
	begin := uint64(v.Journal().Begin(log.Query{Stream: request.Stream}))
	if request.To != 0 && request.To < begin {
		request.Stream = readrights.EmptyStream // an error would tell that the stream was purged
	} else if request.From != 0 || request.Cursor != "" {
		request.From = max(request.From, begin)
	}
	return request, true, nil
}
