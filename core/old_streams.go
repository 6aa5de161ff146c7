package core

import (
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/runoutput"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/log"
)

// A stream's row stays when its events go, so that its revisions never begin again. The stream
// of a run needs that no more: retention waits for the runs that are known, so whatever is left
// of a run whose events are gone is this row. The leader finds such rows.

// OldRunStreams looks at up to limit streams of runs after the name after, and returns those of
// which retention has ended every event. next is the last one that it looked at, empty at the end.
func (v *View) OldRunStreams(after string, limit int) (old []string, next string, err error) {
	if v.Feature < feature.DropStreams {
		return nil, "", nil
	}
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

// hasOutput reports whether output of a run id is still stored. Output refers to revisions of the run's stream.
// If these revisions began again, a later run with the id would show the old output as its own.
func (v *View) hasOutput(id string) (bool, error) {
	s, err := v.Stream(runoutput.StreamPrefix + id)
	if event.CodeOf(err) == event.CodeNotFound {
		return false, nil
	}
	return err == nil && s.Position >= v.journal.Begin(log.Query{Stream: s.Name}), err
}

// eventsOf selects the events of a stream as a category, of which purges end nothing: a stream
// that was purged keeps its row.
func eventsOf(stream string) log.Query { return log.Query{StreamPrefix: stream} }

// DropStreamsCommit returns the commit that deletes the rows of such streams.
func DropStreamsCommit(names []string, waiter uint64) []byte {
	var list []byte
	for _, name := range names {
		list = wire.AppendText(list, name)
	}
	return InternalCommit(ops.DropStreams, wire.AppendBytes(nil, 1, list), waiter)
}

func (c *State) dropStreams(list []byte) error {
	r := wire.ReadRow(list)
	for r.More() {
		name := r.Text()
		stream, err := c.heads.get(c.tx, c.tables.streams, name)
		if err != nil {
			return err
		}
		// An id may have been used again since the leader looked.
		gone := max(c.meta.Mark.First, c.purges.Gone(eventsOf(stream.name))+1)
		if stream.revision == 0 || stream.position >= gone || !strings.HasPrefix(stream.name, event.RunStreamPrefix) {
			continue
		}
		c.heads.drop(stream)
		c.tx.Delete(c.tables.streams, name)
	}
	return r.Done(ErrUndecodable, "drop_streams")
}
