package core

import (
	"fmt"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/store"
)

const (
	// If a commit has at most this many events, duplicates within it are found by a linear search.
	stagedByScan = 16
	// These constants pace the deletion of event hashes that are too old for duplicate detection. A deletion runs once
	// per trimEvents appended events. One Raft entry deletes at most trimRows rows of hashes.
	trimEvents = 1024
	trimRows   = 4096
)

// staged holds the fingerprints of the events that the current commit has appended so far. A fingerprint is a set of
// hashes by which a duplicate of the event is recognized.
type staged struct {
	list []event.Fingerprint
	// earlier[i] is the position of a purged event with the same identity as list[i], or 0 if there is none.
	earlier []event.Position
	// This map finds an event in the list by its id. It is built only once the list has more than stagedByScan events.
	index map[eventID]int
}

func (s *staged) find(id eventID) int {
	if len(s.list) <= stagedByScan {
		for i := range s.list {
			if idOf(&s.list[i]) == id {
				return i
			}
		}
		return -1
	}
	if i, ok := s.index[id]; ok {
		return i
	}
	return -1
}

func (s *staged) add(f *event.Fingerprint, earlier event.Position) {
	s.list, s.earlier = append(s.list, *f), append(s.earlier, earlier)
	if len(s.list) <= stagedByScan {
		return
	}
	if s.index == nil {
		s.index = make(map[eventID]int)
	}
	if len(s.index) == 0 {
		for i := range s.list {
			s.index[idOf(&s.list[i])] = i
		}
	}
	s.index[idOf(f)] = len(s.list) - 1
}

// truncate keeps the hashes of the commit's first n events, and forgets the later events.
func (s *staged) truncate(n int) {
	for i := n; i < len(s.list) && len(s.index) > 0; i++ {
		delete(s.index, idOf(&s.list[i]))
	}
	s.list, s.earlier = s.list[:n], s.earlier[:n]
}

func (s *staged) reset() {
	s.list, s.earlier = s.list[:0], s.earlier[:0]
	clear(s.index)
}

// lastPosition returns the position of the last event, including the events of the current commit.
func (c *State) lastPosition() event.Position {
	return c.meta.Mark.Last + event.Position(len(c.staged.list))
}

// applyAppend appends an event, unless it is a duplicate or its stream is not at the expected revision.
func (c *State) applyAppend(body []byte, f *event.Fingerprint) (opResult, error) {
	a, err := decodeAppend(body)
	if err != nil {
		return opResult{}, fmt.Errorf("%w: append: %w", ErrUndecodable, err)
	}
	if len(c.copies.origins) > 0 {
		return c.appendCopy(c.overlay, &a, f)
	}
	return c.append(nil, &a, f)
}

// append appends an event. A state machine's operation passes the transaction that holds its changes (layer). For a
// client's plain append, that transaction is nil.
func (c *State) append(layer *store.Tx, a *appendOp, f *event.Fingerprint) (opResult, error) {
	from := c.origin
	c.origin = ""
	name := a.stream
	if len(name) == 0 {
		h, err := event.ScanHeader(a.event)
		if err != nil {
			return opResult{}, fmt.Errorf("%w: event: %w", ErrUndecodable, err)
		}
		name = h.DefaultStream()
	}
	stream, err := c.heads.get(c.tx, c.tables.streams, name)
	if err != nil {
		return opResult{}, err
	}
	first, found, err := c.findEvent(idOf(f))
	if err != nil {
		return opResult{}, err
	}
	if first != 0 {
		duplicate, err := c.isDuplicate(a.event, stream, f, &found, first)
		if err != nil {
			return opResult{}, err
		}
		// An event that stands twice in this commit has no earlier commit whose changes could be repeated.
		if duplicate && a.failIfDuplicate && first <= c.meta.Mark.Last {
			return opResult{}, duplicateError(a.event, stream.name, first)
		}
		if duplicate {
			c.dropRefusal(idOf(f))
			c.noteFirst(first)
			return opResult{kind: resultAppended, position: first, duplicate: true}, nil
		}
	}
	if err := c.refused(idOf(f)); err != nil {
		return opResult{}, err
	}
	if err := c.expectRevision(stream, a.expected); err != nil {
		return opResult{}, err
	}
	position := c.lastPosition() + 1
	c.noteFirst(position)
	kept := *f
	if c.meta.Feature >= feature.StreamsInWindow {
		kept = inStream(kept, stream.name)
	}
	c.staged.add(&kept, first)
	c.heads.advance(stream, position)
	c.batch = append(c.batch, log.Record{
		Position: position,
		Revision: stream.revision,
		Stamp:    c.meta.Stamp,
		Stream:   stream.name,
		Event:    a.event,
		Actor:    c.principal,
		Cause:    c.cause,
		Origin:   from,
	})
	if len(c.reactors) > 0 {
		appended := Appended{Stream: stream.name, Position: position, Event: a.event, Revision: stream.revision, Stamp: c.meta.Stamp}
		if err := c.react(layer, appended); err != nil {
			return opResult{}, err
		}
	}
	return opResult{kind: resultAppended, position: position, revision: stream.revision}, nil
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
func (c *State) expectRevision(stream *head, expected event.Expected) error {
	if expected.Allows(stream.revision) || expected == 0 && c.isFullyPurged(stream) {
		return nil
	}
	return event.RevisionConflict(stream.name, expected, stream.revision)
}

// isFullyPurged reports whether all events of a stream were purged. An append may then expect that the stream does not
// exist. The stream's revisions still continue from the last revision.
func (c *State) isFullyPurged(stream *head) bool {
	return c.meta.Feature >= feature.ReusePurgedStreams && max(stream.purged, c.purges.Through(stream.name)) >= stream.position
}

// findEvent looks for an event with the given identity, to detect a duplicate. It searches the current commit and the
// recent events (the deduplication window). It returns the event's position and its stored hashes. The position is 0 if
// the event is not found.
func (c *State) findEvent(id eventID) (event.Position, event.Fingerprint, error) {
	if i := c.staged.find(id); i >= 0 {
		return c.meta.Mark.Last + 1 + event.Position(i), c.staged.list[i], nil
	}
	position, found, err := c.window.find(id)
	return event.Position(position), found, err
}

// merge makes the changes of the commit final.
func (c *State) merge() {
	for i := len(c.batch) - len(c.staged.list); i < len(c.batch); i++ {
		c.meta.Mark.Add(&c.batch[i], c.segmentBytes)
	}
	for i := range c.staged.list {
		c.window.add(&c.staged.list[i], uint64(c.staged.earlier[i]))
		c.fingerprints = c.staged.list[i].AppendTo(c.fingerprints)
	}
	c.staged.reset()
	c.heads.commit()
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

func (c *State) savepoint() savepoint {
	return savepoint{staged: len(c.staged.list), heads: len(c.heads.undo), notes: len(c.notes), first: c.first, incarnation: c.meta.Incarnation, editions: c.meta.Editions}
}

// rollback undoes the changes since the savepoint s. It drops the appended events and the queued change notifications.
// It also restores the counter of unique ids, and the version numbers of permissions and event types.
func (c *State) rollback(s savepoint) {
	kept := len(c.batch) - len(c.staged.list) + s.staged
	clear(c.batch[kept:])
	c.batch = c.batch[:kept]
	c.staged.truncate(s.staged)
	c.heads.rollback(s.heads)
	clear(c.notes[s.notes:])
	c.notes = c.notes[:s.notes]
	c.first, c.meta.Incarnation, c.meta.Editions = s.first, s.incarnation, s.editions
	c.recheckReactors()
}

// discard undoes all changes of the commit.
func (c *State) discard(began savepoint) {
	c.rollback(began)
	c.staged.reset()
	if c.overlay != nil {
		c.overlay.Discard()
		c.overlay = nil
	}
}

// keepFingerprints stores the hashes that detect duplicates (fingerprints), in one row for all events of
// the current Raft entry. Periodically it deletes the rows that are too old for duplicate detection. Every
// node does both at the same entry.
func (c *State) keepFingerprints() error {
	if len(c.fingerprints) == 0 {
		return nil
	}
	first, last := uint64(c.entryFirst), uint64(c.meta.Mark.Last)
	c.tx.Put(c.tables.fingerprints, be8(first), c.fingerprints)
	if (first-1)/trimEvents == last/trimEvents {
		return nil
	}
	return c.trimFingerprints()
}

// trimFingerprints deletes the rows of event hashes in which all events are too old for duplicate detection.
func (c *State) trimFingerprints() error {
	// Duplicate detection covers the positions from c.window.floor on. Keep the last row that begins at or below that
	// position, because the row may also cover later events.
	var rows [][]byte
	it := c.tx.Scan(c.tables.fingerprints, be8(c.meta.Trimmed), be8(c.window.floor+1), false)
	for len(rows) <= trimRows && it.Next() {
		rows = append(rows, append([]byte(nil), it.Key()...))
	}
	err := it.Err()
	it.Close()
	if err != nil {
		return fmt.Errorf("trim fingerprints: %w", err)
	}
	for i := range max(len(rows)-1, 0) {
		c.tx.Delete(c.tables.fingerprints, rows[i])
		c.meta.Trimmed = be64(rows[i+1])
	}
	return nil
}
