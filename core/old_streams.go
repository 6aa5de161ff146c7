package core

import (
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/runoutput"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/log"
)

// A stream's row is kept after its events are deleted, so that its revisions never restart.
//
// The streams of workflow runs are an exception. Retention keeps the events of every existing run. So if the events are
// gone, the run is gone too, and its row is useless. The leader finds and deletes such rows.

// OldRunStreams returns the streams of workflow runs in which retention has deleted every event. It examines up to the
// given number of streams, starting after the given name. It also returns the last name examined, or "" if no streams
// remain.
func (v *View) OldRunStreams(after string, limit int) (old []string, next string, err error) {
	streams, more, err := v.Streams(event.RunStreamPrefix, after, limit)
	for _, s := range streams {
		if s.Position >= v.journal.Begin(eventsOf(s.Name)) {
			continue
		}
		switch kept, err := v.hasOutput(strings.TrimPrefix(s.Name, event.RunStreamPrefix)); {
		case err != nil:
			return nil, "", err
		case !kept:
			old = append(old, s.Name)
		}
	}
	if more {
		next = streams[len(streams)-1].Name
	}
	return old, next, err
}

// hasOutput reports whether the journal still has output from a run with this id. If so, the row of the run's stream
// must stay, because the output refers to that stream's revisions. If the revisions restarted at 1, a later run with
// the same id would show the old output as its own.
func (v *View) hasOutput(id string) (bool, error) {
	s, err := v.Stream(runoutput.StreamPrefix + id)
	if event.CodeOf(err) == event.CodeNotFound {
		return false, nil
	}
	return err == nil && s.Position >= v.journal.Begin(log.Query{Stream: s.Name}), err
}

// eventsOf returns the query with which callers check whether retention has deleted a stream's events.
//
// A stream that was only purged must keep its row. So the query uses the stream's name as a prefix, because purges do
// not move the first position of a prefix query.
func eventsOf(stream string) log.Query { return log.Query{StreamPrefix: stream} }

// DropStreamsCommit returns the commit that deletes the rows of streams that OldRunStreams found.
func DropStreamsCommit(names []string, waiter uint64) []byte {
	var list []byte
	for _, name := range names {
		list = wire.AppendText(list, name)
	}
	return InternalCommit(ops.DropStreams, wire.AppendBytes(nil, 1, list), waiter)
}

func (c *applier) dropStreams(list []byte) error {
	r := wire.ReadRow(list)
	for r.More() {
		name := r.Text()
		stream, err := c.heads.Get(name)
		if err != nil {
			return err
		}
		// Check again, because a new run may have reused the id since the leader's search.
		gone := max(c.meta.Mark.First, c.purges.Gone(eventsOf(stream.Name))+1)
		if stream.Revision == 0 || stream.Position >= gone || !strings.HasPrefix(stream.Name, event.RunStreamPrefix) {
			continue
		}
		c.heads.Drop(stream)
		c.tx.Delete(c.tables.Streams, name)
	}
	return r.Done(ErrUndecodable, "drop_streams")
}
