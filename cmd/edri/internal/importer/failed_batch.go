package importer

import (
	"context"
	"fmt"

	"github.com/edri-io/edri/event"
)

// recover goes on after a batch has ended without results: failed, and with it
// perhaps all that are under way.
func (sd *sender) recover(ctx context.Context, failed *sent, cause error) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	code := event.CodeOf(cause)
	if code == event.CodeUnavailable || code == event.CodeDeadlineExceeded {
		return cause // the client has tried for as long as it was told to
	}
	if code == event.CodeNoSpace {
		return cause // no line is at fault, so the next run must continue with this batch
	}
	if code == event.CodeCompacted {
		sd.history.overtaken()
	}
	sd.fruitless++
	if sd.fruitless > maxFruitless {
		return fmt.Errorf("opened the producer %d times without making progress: %w", maxFruitless, cause)
	}
	todo := []*batch{failed.batch}
	for _, s := range sd.underway {
		todo = append(todo, s.batch)
	}
	sd.underway = nil
	sd.p.Close()
	if err := sd.reopen(ctx); err != nil {
		return err
	}
	executed := sd.p.executed().line
	if executed > sd.total.Last {
		sd.total.Last, sd.fruitless = executed, 0
	}
	// The cluster refuses this batch as a whole, and not because another import
	// under the same name is further.
	refused := mayBlameLines(code) && executed <= failed.after
	var again []*batch
	for i, b := range todo {
		b, err := sd.remainder(b)
		switch {
		case err != nil:
			return err
		case b == nil:
		case refused && i == 0 && len(b.lines) == 1:
			// Nothing but this line can be the reason. The next batch covers it.
			sd.fruitless = 0
			sd.refused.add(b.lines[0].number)
			if err := sd.badLine(b.lines[0].refused(cause)); err != nil {
				return err
			}
		case refused && i == 0:
			again = split(b)
		default:
			again = append(again, b)
		}
	}
	sd.waiting = append(again, sd.waiting...)
	return nil
}

// mayBlameLines reports whether a batch's lines may be the cause of an error. Other errors must never make a line
// count as bad, because a repeated import skips bad lines.
func mayBlameLines(code event.Code) bool {
	switch code {
	case event.CodeOutcomeUnknown, event.CodeCompacted, event.CodeSessionExpired, event.CodeEpochChanged,
		event.CodeOverloaded, event.CodeNotLeader, event.CodeUnauthenticated:
		return false
	}
	return true
}

// remainder returns the lines of the batch that are still to be executed, nil for none.
// It counts lines that were executed without a result as unconfirmed.
func (sd *sender) remainder(b *batch) (*batch, error) {
	executed := sd.p.executed()
	rest := *b
	for len(rest.lines) > 0 && rest.lines[0].number <= executed.line {
		l := &rest.lines[0]
		sd.passedOver = true
		if l.number == executed.line && l.sum == executed.sum {
			sd.unproven = false
		}
		rest.lines = rest.lines[1:]
		sd.total.Unconfirmed++
	}
	if len(rest.lines) == 0 {
		return nil, nil
	}
	if sd.unproven && sd.passedOver {
		return nil, errOtherImport
	}
	sd.unproven = false // nothing more is passed over
	return &rest, nil
}

// split makes a batch of each line, so that one that is refused as a whole spoils
// none of the others.
func split(b *batch) []*batch {
	parts := make([]*batch, len(b.lines))
	for i := range b.lines {
		parts[i] = &batch{lines: b.lines[i : i+1], bytes: b.lines[i].size, offset: b.offset}
	}
	return parts
}

func (sd *sender) reopen(ctx context.Context) error {
	p, err := sd.open(ctx)
	if err != nil {
		return fmt.Errorf("open producer: %w", err)
	}
	executed := p.executed()
	sd.p, sd.sentUpTo = p, executed.line
	sd.unproven, sd.passedOver = executed.summed && executed.line > sd.last.line, false
	return nil
}
