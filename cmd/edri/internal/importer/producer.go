package importer

import (
	"context"
	"errors"
	"fmt"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
)

// producer is the part of a client.Producer that an import needs: the cluster's memory
// of how far an input was executed, which moves in one commit with the lines
// themselves.
type producer interface {
	// executed is how far the input was executed when the producer was opened.
	executed() mark
	// Commit executes the lines after those of the commit before, up to a mark. Its
	// events were looked for in the history up to the position searched, see history.
	Commit(ctx context.Context, to mark, searched event.Position, ops []client.Op) (pending, error)
	Close()
}

type pending interface {
	Done() <-chan struct{}
	Wait(ctx context.Context) (client.Result, error)
}

// mark is a place in an input: a line, and a checksum of the input up to there.
type mark struct {
	line uint64
	// sum is a checksum of the lines up to this one, if summed says so.
	sum    uint32
	summed bool
	// begun is how often the input was begun anew, because executed lines had changed.
	begun uint64
}

// Where a name stands for the content of a file, the sequence of its session is the
// line's number. Where a person chose the name, the input may change, and the sequence
// tells that too. Both grow with the lines:
//
//	the first bit is set | begun, 5 bits | line, 34 bits | checksum, 24 bits
const (
	sumBits   = 24
	lineBits  = 34
	begunBits = 5
	summedBit = 1 << 63
)

func (m mark) sequence() uint64 {
	if !m.summed {
		return m.line
	}
	return summedBit | m.begun<<(lineBits+sumBits) | m.line<<sumBits | uint64(m.sum)
}

func markOf(sequence uint64) mark {
	if sequence&summedBit == 0 {
		return mark{line: sequence}
	}
	return mark{
		line: sequence >> sumBits & (1<<lineBits - 1), sum: uint32(sequence & (1<<sumBits - 1)),
		summed: true, begun: sequence >> (lineBits + sumBits) & (1<<begunBits - 1),
	}
}

// LineOf returns the last imported line of a producer whose last sequence is given.
func LineOf(sequence uint64) uint64 { return markOf(sequence).line }

// errOtherImport ends an import whose name is used for another input at the same time.
var errOtherImport = errors.New("another import is using the same producer name for a different input")

// opener opens the producer of one import, as often as it takes.
type opener struct {
	client *client.Client
	name   string
	// summed: a person chose the name, or the input is not cut into lines.
	summed bool
	// lines: the input is cut into lines, as all were for earlier versions.
	lines bool
	// anew: the first open begins the input at its first line again.
	anew bool

	epoch  event.Epoch // in which the import began
	opened bool
	begun  uint64 // of the marks of this import
}

func (o *opener) open(ctx context.Context) (producer, error) {
	if o.epoch.IsZero() {
		epoch, err := o.client.Epoch(ctx)
		if err != nil {
			return nil, err
		}
		o.epoch = epoch
	}
	p, err := o.client.Producer(ctx, o.name)
	if err != nil {
		return nil, err
	}
	last := markOf(p.Last())
	if o.summed && !last.summed {
		last.line = o.trusted(last.line)
	}
	if !o.opened {
		o.opened, o.begun = true, last.begun
		if o.anew {
			o.begun++
		}
	}
	switch {
	case o.begun >= 1<<begunBits:
		err = fmt.Errorf("the lines imported under this producer name have changed %d times: give another --producer", o.begun)
	case last.begun > o.begun:
		err = errOtherImport
	case last.begun < o.begun:
		last = mark{begun: o.begun}
	}
	if err == nil {
		err = o.checkEpoch(ctx, last.line)
	}
	if err != nil {
		p.Close()
		return nil, err
	}
	return &clientProducer{p: p, next: p.Last() + 1, last: last, summed: o.summed}, nil
}

// trusted returns how many of the lines that an earlier version of this command
// executed under a name are certainly lines of this input. It also counted a last line
// of which only the beginning was there.
func (o *opener) trusted(lines uint64) uint64 {
	if !o.lines || lines == 0 {
		return 0
	}
	return lines - 1
}

// clientProducer is a client's Producer as the sender sees it.
type clientProducer struct {
	p      *client.Producer
	next   uint64 // the first sequence of the next commit
	last   mark
	summed bool
}

func (c *clientProducer) executed() mark { return c.last }
func (c *clientProducer) Close()         { c.p.Close() }

func (c *clientProducer) Commit(ctx context.Context, to mark, searched event.Position, ops []client.Op) (pending, error) {
	if to.summed = c.summed; to.summed && to.line >= 1<<lineBits {
		return nil, fmt.Errorf("with --producer, the input must have fewer than %d lines: split it into several files", uint64(1)<<lineBits)
	}
	to.begun = c.last.begun
	sequence := to.sequence()
	p, err := c.p.CommitSearched(ctx, searched, c.next, sequence, true, ops)
	if err != nil {
		return nil, err // a nil *Pending must not become a pending that is not nil
	}
	c.next = sequence + 1
	return p, nil
}
