package core

import (
	"fmt"

	"github.com/edri-io/edri/core/internal/codec"
	"github.com/edri-io/edri/core/internal/dedup"
	"github.com/edri-io/edri/core/internal/heads"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/store"
)

// lastPosition returns the position of the last event, including the events of the current commit.
func (c *applier) lastPosition() event.Position {
	return c.meta.Mark.Last + event.Position(c.recent.Staged())
}

// applyAppend appends an event, unless it is a duplicate or its stream is not at the expected revision.
func (c *applier) applyAppend(body []byte, f *event.Fingerprint) (codec.OpResult, error) {
	a, err := codec.DecodeAppend(body)
	if err != nil {
		return codec.OpResult{}, fmt.Errorf("%w: append: %w", ErrUndecodable, err)
	}
	if len(c.copies.origins) > 0 {
		return c.appendCopy(c.overlay, &a, f)
	}
	return c.append(nil, &a, f)
}

// append appends an event. A state machine's operation passes the transaction that holds its changes (layer). For a
// client's plain append, that transaction is nil.
func (c *applier) append(layer *store.Tx, a *codec.Append, f *event.Fingerprint) (codec.OpResult, error) {
	from := c.origin
	c.origin = ""
	name := a.Stream
	if len(name) == 0 {
		h, err := event.ScanHeader(a.Event)
		if err != nil {
			return codec.OpResult{}, fmt.Errorf("%w: event: %w", ErrUndecodable, err)
		}
		name = h.DefaultStream()
	}
	stream, err := c.heads.Get(name)
	if err != nil {
		return codec.OpResult{}, err
	}
	first, found, err := c.recent.Find(codec.IDOf(f))
	if err != nil {
		return codec.OpResult{}, err
	}
	if first != 0 {
		duplicate, err := c.isDuplicate(a.Event, stream, f, &found, first)
		if err != nil {
			return codec.OpResult{}, err
		}
		// An event that stands twice in this commit has no earlier commit whose changes could be repeated.
		if duplicate && a.FailIfDuplicate && first <= c.meta.Mark.Last {
			return codec.OpResult{}, duplicateError(a.Event, stream.Name, first)
		}
		if duplicate {
			c.refusals.Drop(codec.IDOf(f)) // A duplicate succeeds even if its event type has changed since the first append.
			c.noteFirst(first)
			return codec.OpResult{Kind: codec.ResultAppended, Position: first, Duplicate: true}, nil
		}
	}
	if err := c.refusals.Of(codec.IDOf(f)); err != nil {
		return codec.OpResult{}, err
	}
	if err := c.expectRevision(stream, a.Expected); err != nil {
		return codec.OpResult{}, err
	}
	position := c.lastPosition() + 1
	c.noteFirst(position)
	kept := *f
	if c.meta.Feature >= feature.StreamsInWindow {
		kept = dedup.InStream(kept, stream.Name)
	}
	c.recent.Stage(&kept, first)
	c.heads.Advance(stream, position)
	c.batch = append(c.batch, log.Record{
		Position: position,
		Revision: stream.Revision,
		Stamp:    c.meta.Stamp,
		Stream:   stream.Name,
		Event:    a.Event,
		Actor:    c.principal,
		Cause:    c.cause,
		Origin:   from,
	})
	if len(c.reactors) > 0 && !c.batch[len(c.batch)-1].IsBlobChunk() {
		appended := Appended{Stream: stream.Name, Position: position, Event: a.Event, Revision: stream.Revision, Stamp: c.meta.Stamp}
		if err := c.react(layer, appended); err != nil {
			return codec.OpResult{}, err
		}
	}
	return codec.OpResult{Kind: codec.ResultAppended, Position: position, Revision: stream.Revision}, nil
}

// duplicateError returns the error for a duplicate event in an append with fail_if_duplicate.
func duplicateError(encoded []byte, stream string, first event.Position) error {
	h, err := event.ScanHeader(encoded)
	if err != nil {
		return fmt.Errorf("%w: event: %w", ErrUndecodable, err)
	}
	return &event.Error{
		Code: event.CodeExists, Stream: stream, Position: first,
		Message: fmt.Sprintf("event %s of source %s is a duplicate of the event at position %d, so the commit has no effect", h.ID, h.Source, first),
	}
}

// expectRevision returns a conflict error unless the stream is at the expected revision.
func (c *applier) expectRevision(stream *heads.Head, expected event.Expected) error {
	if expected.Allows(stream.Revision) || expected == 0 && c.isFullyPurged(stream) {
		return nil
	}
	return event.RevisionConflict(stream.Name, expected, stream.Revision)
}

// isFullyPurged reports whether all events of a stream were purged. An append may then expect that the stream does not
// exist. The stream's revisions still continue from the last revision.
func (c *applier) isFullyPurged(stream *heads.Head) bool {
	return c.meta.Feature >= feature.ReusePurgedStreams && max(stream.Purged, c.purges.Through(stream.Name)) >= stream.Position
}

// merge makes the changes of the commit final.
func (c *applier) merge() {
	for i := len(c.batch) - c.recent.Staged(); i < len(c.batch); i++ {
		c.meta.Mark.Add(&c.batch[i], c.segmentBytes)
	}
	c.recent.Merge()
	c.heads.Commit()
	if c.overlay != nil {
		c.overlay.Merge()
		c.overlay = nil
	}
}

// savepoint marks a point within a commit, so that later changes can be rolled back.
type savepoint struct {
	staged, heads int
	notes         int
	first         event.Position
	incarnation   uint64
	editions      Editions
}

func (c *applier) savepoint() savepoint {
	return savepoint{staged: c.recent.Staged(), heads: c.heads.Savepoint(), notes: len(c.notes), first: c.first, incarnation: c.meta.Incarnation, editions: c.meta.Editions}
}

// rollback undoes the changes since the savepoint s. It drops the appended events and the queued change notifications.
// It also restores the counter of unique ids, and the version numbers of permissions and event types.
func (c *applier) rollback(s savepoint) {
	kept := len(c.batch) - c.recent.Staged() + s.staged
	clear(c.batch[kept:])
	c.batch = c.batch[:kept]
	c.recent.Rollback(s.staged)
	c.heads.Rollback(s.heads)
	clear(c.notes[s.notes:])
	c.notes = c.notes[:s.notes]
	c.first, c.meta.Incarnation, c.meta.Editions = s.first, s.incarnation, s.editions
	c.recheckReactors()
}

// discard undoes all changes of the commit.
func (c *applier) discard(began savepoint) {
	c.rollback(began)
	c.recent.Discard()
	if c.overlay != nil {
		c.overlay.Discard()
		c.overlay = nil
	}
}
