package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
)

// maxUnderWay is how many batches are under way; see maxBatchLines.
const maxUnderWay = 8

// maxFruitless is how often in a row the producer is opened again without any
// line executed since.
const maxFruitless = 5

// importer sends the lines of an input to the cluster in the session of a named
// producer, several batches under way at once.
//
// When a batch ends without results, whatever the reason, the importer opens the
// producer again, asks which lines were executed, and goes on from there: executed
// lines are dropped, the others are sent again. It never guesses, so it may be
// interrupted anywhere, and even run twice at once.
//
// Only run's goroutine uses the fields.
type importer struct {
	open    func(context.Context) (producer, error)
	in      units
	history *history
	strict  bool
	report  func(reject)
	show    *progress

	total summary

	p        producer
	from     mark   // executed by earlier runs
	last     mark   // executed with a result, or by earlier runs
	sentUpTo uint64 // the last line of the batches that this producer was given
	// unproven: somebody has executed lines behind last. If any of this input's are passed
	// over for that, they must be the same.
	unproven, passedOver bool

	underway  []*sent  // in the order of their lines
	waiting   []*batch // to be sent before anything that is read
	fruitless int
	ended     bool // all lines were read
}

// sent is a batch under way.
type sent struct {
	batch *batch
	after uint64 // the last line before it that was executed or is under way
	// known are the results of those of its lines that were not sent.
	known  map[int]client.OpResult
	result pending
}

// errStrict ends an import with --strict.
var errStrict = errors.New("stopped at the first bad line (--strict)")

func (im *importer) run(ctx context.Context) error {
	if err := im.reopen(ctx); err != nil {
		return err
	}
	defer func() { im.p.Close() }()
	im.from = im.p.executed()
	im.last, im.unproven = im.from, false // the reader proves it
	im.total.Last = im.from.line
	im.show.update(im.total, 0)
	// One batch is being read while one waits to be sent.
	incoming := make(chan found, 1)
	ctx, stopReading := context.WithCancel(ctx)
	reader := batcher{in: im.in, done: im.from, strict: im.strict, out: incoming}
	go reader.run(ctx)
	// A read of a terminal or pipe cannot be interrupted; the goroutine then ends
	// with the process.
	defer stopReading()
	for !im.ended || len(im.underway)+len(im.waiting) > 0 {
		if err := im.step(ctx, incoming); err != nil {
			return err
		}
	}
	return nil
}

// step settles, sends or receives one batch.
func (im *importer) step(ctx context.Context, incoming <-chan found) error {
	depth := im.history.depth()
	if im.strict {
		depth = 1
	}
	switch {
	case len(im.underway) >= depth:
		return im.settle(ctx)
	case len(im.waiting) > 0:
		b := im.waiting[0]
		if len(b.lines) == 1 && len(im.underway) > 0 {
			// A batch of one may be refused, and then those before it are in doubt.
			return im.settle(ctx)
		}
		im.waiting = im.waiting[1:]
		return im.send(ctx, b)
	case im.ended:
		return im.settle(ctx)
	}
	var result <-chan struct{}
	if len(im.underway) > 0 {
		result = im.underway[0].result.Done()
	}
	select {
	case f, ok := <-incoming:
		if !ok { // it did not come to its end
			return context.Cause(ctx)
		}
		return im.take(ctx, f)
	case <-result:
		return im.settle(ctx)
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (im *importer) take(ctx context.Context, f found) error {
	im.total.Skipped += f.skipped
	im.total.LeftOut += f.own
	im.total.Lines = f.lines
	switch {
	case f.bad != nil:
		if im.strict {
			if err := im.drain(ctx); err != nil {
				return err
			}
		}
		return im.badLine(reject{line: f.line, why: f.bad, text: f.text, again: f.line <= im.from.line})
	case errors.Is(f.err, io.EOF):
		im.ended = true
		return im.checkLength(f.lines)
	case f.err != nil:
		// The batches under way are stored all the same, so they must be counted.
		return cmp.Or(im.drain(ctx), f.err)
	case f.batch != nil:
		im.waiting = append(im.waiting, f.batch)
	}
	return nil
}

// errOtherInput ends an import under a name that stands for another input.
var errOtherInput = errors.New("this is a different input, so nothing was stored; use another --producer to import its new events")

// checkLength refuses an input of fewer lines than were executed under its name:
// its lines were taken for those of the other and passed over.
func (im *importer) checkLength(lines uint64) error {
	if executed := im.p.executed().line; lines < executed {
		return fmt.Errorf("the input has %s, but %d were already imported under this producer name: %w", event.FormatCount(lines, "line"), executed, errOtherInput)
	}
	return nil
}

// drain sends and settles all batches that were read.
func (im *importer) drain(ctx context.Context) (err error) {
	for err == nil && len(im.underway)+len(im.waiting) > 0 {
		if len(im.underway) > 0 {
			err = im.settle(ctx)
			continue
		}
		b := im.waiting[0]
		im.waiting = im.waiting[1:]
		err = im.send(ctx, b)
	}
	return err
}

// badLine counts and reports a line that is not stored. With strict the import
// ends with it.
func (im *importer) badLine(r reject) error {
	im.total.Bad++
	im.report(r)
	if im.strict {
		return errStrict
	}
	return nil
}

// send sends the lines of a batch that are still to be executed: another import under
// the same name may be ahead of this one, and the history may have its events.
func (im *importer) send(ctx context.Context, b *batch) error {
	b, err := im.remainder(b)
	if b == nil || err != nil {
		return err
	}
	s := &sent{batch: b, after: im.sentUpTo}
	if s.known, err = im.history.find(ctx, b.lines); err != nil {
		return err
	}
	if len(s.known) == len(b.lines) {
		return im.account(s, nil) // nothing is left that the cluster must know of
	}
	s.result, err = im.p.Commit(ctx, b.end(), im.history.searched(), s.ops())
	if err != nil && len(im.underway) > 0 {
		// Most likely a batch under way has ended the producer, and its error is the
		// reason. So those batches come first.
		im.waiting = append([]*batch{b}, im.waiting...)
		return im.settle(ctx)
	}
	if err != nil {
		return im.recover(ctx, s, err)
	}
	im.sentUpTo = b.end().line
	im.total.sent = max(im.total.sent, im.sentUpTo)
	im.underway = append(im.underway, s)
	return nil
}

// ops are those of the lines that the history does not have.
func (s *sent) ops() []client.Op {
	ops := make([]client.Op, 0, len(s.batch.lines))
	for i := range s.batch.lines {
		if _, known := s.known[i]; !known {
			ops = append(ops, s.batch.lines[i].op)
		}
	}
	return ops
}

// settle waits for the oldest batch that is under way.
func (im *importer) settle(ctx context.Context) error {
	s := im.underway[0]
	result, err := s.result.Wait(ctx)
	if sent := len(s.batch.lines) - len(s.known); err == nil && len(result.Results) != sent {
		err = event.Errorf(event.CodeInternal, "server answered %d of %d lines", len(result.Results), sent)
	}
	im.underway = im.underway[1:]
	if err != nil {
		return im.recover(ctx, s, err)
	}
	im.fruitless = 0
	im.last = s.batch.end()
	im.total.Last = im.last.line
	stored := im.total.Stored
	err = im.account(s, result.Results)
	im.history.reached(result.Position, im.total.Stored-stored)
	return err
}

// account counts the outcomes of a batch's lines. The results are those of the lines
// that the history did not have.
func (im *importer) account(s *sent, results []client.OpResult) error {
	for i := range s.batch.lines {
		r, known := s.known[i]
		if !known {
			r, results = results[0], results[1:]
		}
		switch {
		case r.Err != nil:
			if err := im.badLine(s.batch.lines[i].refused(r.Err)); err != nil {
				return err
			}
		case r.Duplicate:
			im.total.Duplicates++
		default:
			im.total.Stored++
		}
	}
	im.show.update(im.total, s.batch.offset)
	return nil
}

// refused is the line as one that the cluster does not take.
func (l *line) refused(why error) reject {
	stream, e, _ := l.op.Appends()
	text := e.AppendJSON(nil)
	if stream != "" {
		text = event.AppendQuoted(append(text[:len(text)-1], `,"`+event.AttrStream+`":`...), stream)
		text = append(text, '}')
	}
	return reject{line: l.number, why: why, text: text}
}
