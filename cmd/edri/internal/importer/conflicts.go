package importer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/edri-io/edri/client"
)

// A producer's progress also passes the lines that the cluster has refused. To report them again, a repeated import
// compares the lines that it skips with the history. It sends none of them, so purged events do not come back.
//
// A run leaves a further producer name as a note of the lines to compare. These suffixes follow the import's own name.
const (
	refusedSuffix   = "-refused-%d-%d" // the first and the last refused line
	conflictsSuffix = "-conflicts"     // results were lost, so any line may have had an id conflict
)

var errLacking = errors.New("the cluster has refused this event in an earlier import, or has deleted it since")

// span is a range of lines with both ends. Zero is empty.
type span struct{ first, last uint64 }

func (s *span) add(line uint64) {
	s.first, s.last = min(cmp.Or(s.first, line), line), max(s.last, line)
}

// progress is what the cluster knows of the earlier runs of an import.
type progress struct {
	done      mark
	refused   []span
	conflicts bool // any line may have had an id conflict
}

// progressOf reads the progress under a name without creating that name.
func progressOf(ctx context.Context, c *client.Client, name string) (found progress, _ error) {
	for p, err := range c.Producers(ctx, name, client.Linearizable) {
		if err != nil {
			return found, err
		}
		suffix := strings.TrimPrefix(p.Name, name)
		var s span
		if _, err := fmt.Sscanf(suffix, refusedSuffix, &s.first, &s.last); err == nil {
			found.refused = append(found.refused, s)
		}
		if suffix == "" {
			found.done = markOf(p.Last)
		}
		found.conflicts = found.conflicts || suffix == conflictsSuffix
	}
	return found, nil
}

// comparesAll reports whether each skipped line is checked for a conflict. That would make each import of a growing input
// read the history. And other flags or later rows change the event of a row, although the row is stored. So rows are
// checked only if an import of these very rows has ended early, unless they are numbered: no other file has such ids.
func (im *Import) comparesAll() bool {
	endedEarly := !im.numbersRows() && im.isFirstVersion() && im.earlier.done.line < im.table.Count
	return im.earlier.conflicts || im.cfg.Producer == "" && (im.table == nil || endedEarly)
}

// remember leaves the notes for later imports, also after an interruption.
func (im *Import) remember(ctx context.Context, c *client.Client, sd *sender) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastLookWithin)
	defer cancel()
	note := func(suffix string) {
		if p, err := c.Producer(ctx, im.producer+suffix); err != nil {
			im.cfg.Note("a repeated import may not report the refused lines again: %v", err)
		} else {
			p.Close()
		}
	}
	if sd.refused.last > 0 {
		note(fmt.Sprintf(refusedSuffix, sd.refused.first, sd.refused.last))
	}
	if sd.total.Unconfirmed > 0 && im.table != nil && !im.numbersRows() {
		note(conflictsSuffix)
	}
}

// recheck counts the lines of a batch that earlier runs have executed, and reports those that were refused.
// They never end a strict import, which could otherwise not continue.
func (sd *sender) recheck(ctx context.Context, b *batch) error {
	results, err := sd.skipped.compare(ctx, b.lines)
	if err == nil {
		err = sd.acceptSpellings(ctx, b.lines, results)
	}
	if err != nil {
		return err
	}
	for i, r := range results {
		l := &b.lines[i]
		noted := slices.ContainsFunc(sd.earlier.refused, func(s span) bool { return s.first <= l.number && l.number <= s.last })
		var bad reject
		switch {
		case r.Err != nil && (noted || sd.earlier.conflicts):
			bad = l.refused(r.Err)
		case r.Err == nil && !r.Duplicate && noted:
			bad = l.refused(errLacking)
		default:
			sd.total.Skipped++
			continue
		}
		if !noted {
			sd.refused.add(l.number)
		}
		bad.again = true
		sd.total.Bad++
		sd.report(bad)
	}
	return nil
}

// compare returns a result for each line, from the whole history as it was at the first call. The result is zero
// if the history lacks the line's id.
func (h *history) compare(ctx context.Context, lines []line) ([]client.OpResult, error) {
	if !h.asked {
		if err := h.ask(ctx); err != nil {
			return nil, err
		}
		h.looked = h.last
	}
	found, err := h.lookUp(ctx, lines)
	results := make([]client.OpResult, len(lines))
	for i, r := range found {
		results[i] = r
	}
	return results, err
}
