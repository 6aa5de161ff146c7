package importer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/plural"
)

// maxUnderWay is how many batches are under way; see maxBatchLines.
const maxUnderWay = 8

// maxFruitless is how often in a row the producer is opened again without any
// line executed since.
const maxFruitless = 5

// sender sends the lines of an input to the cluster in the session of a named
// producer, several batches under way at once.
//
// When a batch ends without results, whatever the reason, the sender opens the
// producer again, asks which lines were executed, and goes on from there: executed
// lines are dropped, the others are sent again. It never guesses, so it may be
// interrupted anywhere, and even run twice at once.
//
// Only run's goroutine uses the fields.
type sender struct {
	open    func(context.Context) (producer, error)
	in      units
	history *history
	// skipped checks the lines of earlier runs for conflicts. If it is nil, they are only counted.
	skipped   *history
	earlier   progress
	strict    bool
	report    func(reject)
	meter     *meter
	keepTimes bool
	// checkTimes may forbid the times that the import adds. If it is nil, they are allowed.
	checkTimes func() error
	// openRead reads the stored events for acceptSpellings. If it is nil, they are not compared.
	openRead func(context.Context, client.Query) *client.Reader

	total   Summary
	refused span // the lines that the cluster has refused in this run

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

func (sd *sender) run(ctx context.Context) error {
	if err := sd.reopen(ctx); err != nil {
		return err
	}
	defer func() { sd.p.Close() }()
	sd.from = sd.p.executed()
	sd.last, sd.unproven = sd.from, false // the reader proves it
	sd.total.Last = sd.from.line
	sd.meter.update(sd.total, 0)
	// One batch is being read while one waits to be sent.
	incoming := make(chan found, 1)
	ctx, stopReading := context.WithCancel(ctx)
	reader := batcher{in: sd.in, done: sd.from, recheck: sd.skipped != nil, strict: sd.strict, keepTimes: sd.keepTimes, out: incoming}
	go reader.run(ctx)
	// A read of a terminal or pipe cannot be interrupted; the goroutine then ends
	// with the process.
	defer stopReading()
	for !sd.ended || len(sd.underway)+len(sd.waiting) > 0 {
		if err := sd.step(ctx, incoming); err != nil {
			return err
		}
	}
	return nil
}

// step settles, sends or receives one batch.
func (sd *sender) step(ctx context.Context, incoming <-chan found) error {
	depth := sd.history.depth()
	if sd.strict {
		depth = 1
	}
	switch {
	case len(sd.underway) >= depth:
		return sd.settle(ctx)
	case len(sd.waiting) > 0:
		b := sd.waiting[0]
		if len(b.lines) == 1 && len(sd.underway) > 0 {
			// A batch of one may be refused, and then those before it are in doubt.
			return sd.settle(ctx)
		}
		sd.waiting = sd.waiting[1:]
		return sd.send(ctx, b)
	case sd.ended:
		return sd.settle(ctx)
	}
	var result <-chan struct{}
	if len(sd.underway) > 0 {
		result = sd.underway[0].result.Done()
	}
	select {
	case f, ok := <-incoming:
		if !ok { // it did not come to its end
			return context.Cause(ctx)
		}
		return sd.take(ctx, f)
	case <-result:
		return sd.settle(ctx)
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (sd *sender) take(ctx context.Context, f found) error {
	sd.total.Skipped += f.skipped
	sd.total.LeftOut += f.own
	sd.total.Lines = f.lines
	switch {
	case f.bad != nil:
		if sd.strict {
			if err := sd.drain(ctx); err != nil {
				return err
			}
		}
		return sd.badLine(reject{line: f.line, why: f.bad, text: f.text, again: f.line <= sd.from.line})
	case errors.Is(f.err, io.EOF):
		sd.ended = true
		return sd.checkLength(f.lines)
	case f.err != nil:
		// The batches under way are stored all the same, so they must be counted.
		return cmp.Or(sd.drain(ctx), f.err)
	case f.batch != nil && f.batch.executed:
		return sd.recheck(ctx, f.batch)
	case f.batch != nil:
		if sd.checkTimes != nil && slices.ContainsFunc(f.batch.lines, func(l line) bool { return l.timed }) && sd.checkTimes() != nil {
			return cmp.Or(sd.drain(ctx), sd.checkTimes())
		}
		sd.waiting = append(sd.waiting, f.batch)
	}
	return nil
}

// errOtherInput ends an import under a name that stands for another input.
var errOtherInput = errors.New("this is a different input, so nothing was stored; use another --producer to import its new events")

// checkLength refuses an input of fewer lines than were executed under its name:
// its lines were taken for those of the other and passed over.
func (sd *sender) checkLength(lines uint64) error {
	if executed := sd.p.executed().line; lines < executed {
		return fmt.Errorf("the input has %s, but %d were already imported under this producer name: %w", plural.Count(lines, "line"), executed, errOtherInput)
	}
	return nil
}

// drain sends and settles all batches that were read.
func (sd *sender) drain(ctx context.Context) (err error) {
	for err == nil && len(sd.underway)+len(sd.waiting) > 0 {
		if len(sd.underway) > 0 {
			err = sd.settle(ctx)
			continue
		}
		b := sd.waiting[0]
		sd.waiting = sd.waiting[1:]
		err = sd.send(ctx, b)
	}
	return err
}

// badLine counts and reports a line that is not stored. With strict the import
// ends with it.
func (sd *sender) badLine(r reject) error {
	sd.total.Bad++
	sd.report(r)
	if sd.strict {
		return errStrict
	}
	return nil
}

// send sends the lines of a batch that are still to be executed: another import under
// the same name may be ahead of this one, and the history may have its events.
func (sd *sender) send(ctx context.Context, b *batch) error {
	b, err := sd.remainder(b)
	if b == nil || err != nil {
		return err
	}
	s := &sent{batch: b, after: sd.sentUpTo}
	if s.known, err = sd.history.find(ctx, b.lines); err != nil {
		return err
	}
	if len(s.known) == len(b.lines) {
		return sd.account(ctx, s, nil) // nothing is left that the cluster must know of
	}
	s.result, err = sd.p.Commit(ctx, b.end(), sd.history.looked, s.ops())
	if err != nil && len(sd.underway) > 0 {
		// Most likely a batch under way has ended the producer, and its error is the
		// reason. So those batches come first.
		sd.waiting = append([]*batch{b}, sd.waiting...)
		return sd.settle(ctx)
	}
	if err != nil {
		return sd.recover(ctx, s, err)
	}
	sd.sentUpTo = b.end().line
	sd.total.sent = max(sd.total.sent, sd.sentUpTo)
	sd.underway = append(sd.underway, s)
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
func (sd *sender) settle(ctx context.Context) error {
	s := sd.underway[0]
	result, err := s.result.Wait(ctx)
	if sent := len(s.batch.lines) - len(s.known); err == nil && len(result.Results) != sent {
		err = event.Errorf(event.CodeInternal, "server answered %d of %d lines", len(result.Results), sent)
	}
	sd.underway = sd.underway[1:]
	if err != nil {
		return sd.recover(ctx, s, err)
	}
	sd.fruitless = 0
	sd.last = s.batch.end()
	sd.total.Last = sd.last.line
	sd.history.reached(result.Position)
	return sd.account(ctx, s, result.Results)
}

// account counts the outcomes of a batch's lines. The results are those of the lines
// that the history did not have.
func (sd *sender) account(ctx context.Context, s *sent, results []client.OpResult) error {
	all := make([]client.OpResult, len(s.batch.lines))
	for i := range s.batch.lines {
		r, known := s.known[i]
		if !known {
			r, results = results[0], results[1:]
		}
		all[i] = r
	}
	if err := sd.acceptSpellings(ctx, s.batch.lines, all); err != nil {
		return err
	}
	for i, r := range all {
		switch {
		case r.Err != nil:
			sd.refused.add(s.batch.lines[i].number)
			if err := sd.badLine(s.batch.lines[i].refused(r.Err)); err != nil {
				return err
			}
		case r.Duplicate:
			sd.total.Duplicates++
		default:
			sd.total.Stored++
		}
	}
	sd.meter.update(sd.total, s.batch.offset)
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
