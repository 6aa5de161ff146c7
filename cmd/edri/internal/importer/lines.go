package importer

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
)

// Bounds of a batch. The cluster keeps 64 KiB of a session's results to give them again
// after a failover, so those of all batches under way must be less: 8 batches of 256
// results of about 20 bytes.
const (
	maxBatchLines = 256
	maxBatchBytes = 512 << 10
)

// line is a line with an event, or an event that stands otherwise in the input.
type line struct {
	number uint64
	sum    uint32 // of the input up to here, see mark
	op     client.Op
	size   int
	timed  bool // the import has given the event a time
}

// batch has the events of consecutive lines, at least one.
type batch struct {
	lines  []line
	bytes  int
	offset int64 // of the input behind the last
	// executed: earlier runs have executed these lines, so they are not sent.
	executed bool
}

// end is the mark behind the batch.
func (b *batch) end() mark {
	last := &b.lines[len(b.lines)-1]
	return mark{line: last.number, sum: last.sum}
}

// errOwn says that edri itself made an event, in the history that it was exported from.
// Such events are left out: they tell of keys and runs that are not there.
var errOwn = errors.New("edri made this event itself")

// parse makes an operation of a line that is not blank. An event from another history
// keeps its stream. Without keepTimes, it gets the time of its commit if it has no other.
func (l *line) parse(text []byte, keepTimes bool) error {
	r, err := event.DecodeExportedJSON(text)
	if err != nil && isPlainRecord(text) {
		return fmt.Errorf("%w; if this is a plain record, give --type or --type-column to store it as the data of a CloudEvent", err)
	}
	if err != nil {
		return err
	}
	if event.CheckUnreserved(r.Stream, r.Type) != nil {
		return errOwn
	}
	l.timed = r.Time.IsZero() && !r.Stamp.IsZero() && !keepTimes
	if l.timed {
		r.Time = r.Stamp
	}
	if err := event.CheckUnreserved(cmp.Or(r.Stream, r.Subject, r.Source), r.Type); err != nil {
		return err
	}
	l.op, l.size = client.AppendOp(r.Stream, event.ExpectAny, r.Event), len(text)
	return nil
}

// isPlainRecord reports whether a text is a JSON object without the usual attributes of a CloudEvent.
func isPlainRecord(text []byte) bool {
	var members map[string]json.RawMessage
	return json.Unmarshal(text, &members) == nil && len(members) > 0 && members["specversion"] == nil && members["source"] == nil
}

// found is a message of a batcher: a batch, or a line that is not an event.
type found struct {
	batch *batch
	bad   error  // of line number
	text  []byte // of the bad line; nil where it is not to be kept
	line  uint64
	// skipped lines with events lie behind the last thing sent and were executed
	// by an earlier run; own have events that edri made itself.
	skipped, own uint64
	lines        uint64 // read in all
	err          error  // why the input ends, io.EOF at its end
}

// batcher reads an input and sends its events in batches, from behind a mark on. Bad
// lines are sent as they are met, before the batch around them; with strict the first
// ends the reading, and a batch has one line.
type batcher struct {
	in        units
	done      mark // executed by earlier runs
	recheck   bool // the lines up to done come in batches too
	strict    bool
	keepTimes bool
	out       chan<- found

	batch        *batch
	sum          uint32
	skipped, own uint64
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// addToSum adds a line to the checksum of a mark. The 1 stands for the line's end.
func addToSum(sum uint32, text []byte) uint32 { return crc32.Update(sum+1, castagnoli, text) }

// errChanged says that lines which were executed are others now.
var errChanged = errors.New("lines have changed since they were imported")

func (r *batcher) run(ctx context.Context) {
	defer close(r.out)
	r.batch = &batch{}
	for r.step(ctx) {
	}
}

// step reads one line. False: it was the last.
func (r *batcher) step(ctx context.Context) bool {
	text, err := r.in.next()
	if err != nil && !errors.Is(err, errUnreadable) {
		return r.end(ctx, err)
	}
	at := r.in.place()
	if at.key == nil {
		at.key = text
	}
	r.sum = addToSum(r.sum, at.key)
	if r.done.summed && at.number == r.done.line && r.sum&(1<<sumBits-1) != r.done.sum {
		return r.end(ctx, errChanged)
	}
	if err == nil && len(text) == 0 {
		return r.in.buffered() || r.flush(ctx)
	}
	executed := at.number <= r.done.line
	if (r.batch.bytes+len(text) > maxBatchBytes || r.batch.executed != executed) && !r.flush(ctx) {
		return false
	}
	r.batch.executed = executed
	n := len(r.batch.lines)
	r.batch.lines = append(r.batch.lines, line{number: at.number, sum: r.sum & (1<<sumBits - 1)})
	if err == nil {
		err = r.batch.lines[n].parse(text, r.keepTimes)
	}
	if err == nil && (!executed || r.recheck) {
		r.batch.bytes += len(text)
		r.batch.offset = at.offset
		return !r.strict && n+1 < maxBatchLines && r.in.buffered() || r.flush(ctx)
	}
	r.batch.lines = r.batch.lines[:n]
	switch {
	case errors.Is(err, errOwn):
		r.own++
	case err != nil:
		return r.bad(ctx, at, text, err)
	default:
		r.skipped++
	}
	return r.in.buffered() || r.flush(ctx)
}

// end sends the last batch, and then why the input ends.
func (r *batcher) end(ctx context.Context, why error) bool {
	_ = r.flush(ctx) && r.send(ctx, found{err: why}) // false: nobody waits for it
	return false
}

func (r *batcher) bad(ctx context.Context, at place, text []byte, why error) bool {
	f := found{bad: why, line: at.number, text: bytes.Clone(text)}
	if at.cut && !json.Valid(text) {
		f.bad, f.text = fmt.Errorf("the input ends within this line: %w", why), nil
	}
	if r.strict && !r.flush(ctx) || !r.send(ctx, f) || r.strict {
		return false
	}
	return r.in.buffered() || r.flush(ctx)
}

// flush sends the batch, if it has any events.
func (r *batcher) flush(ctx context.Context) bool {
	if len(r.batch.lines) == 0 {
		return true
	}
	sent := r.batch
	r.batch = &batch{lines: make([]line, 0, len(sent.lines))} // the next is mostly as long
	return r.send(ctx, found{batch: sent})
}

func (r *batcher) send(ctx context.Context, f found) bool {
	f.skipped, f.own, f.lines = r.skipped, r.own, r.in.place().number
	select {
	case r.out <- f:
		r.skipped, r.own = 0, 0
		return true
	case <-ctx.Done():
		return false
	}
}
