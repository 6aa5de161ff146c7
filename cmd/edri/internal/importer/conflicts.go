package importer

import (
	"context"

	"github.com/edri-io/edri/client"
)

// A producer's progress also passes the lines that had an id conflict. To report them again, a repeated import
// compares the lines that it skips with the history. It sends none of them, so purged events do not come back.
//
// A row of a table is different: other flags or later rows change its event, although the row is stored. So the rows
// are compared only if an earlier run may have had a conflict. Such a run creates a second producer, whose name ends
// in conflictsSuffix, unless it is interrupted.
const conflictsSuffix = "-conflicts"

// progress is what the cluster knows of the earlier runs of an import.
type progress struct {
	done      mark
	conflicts bool // the second producer exists
}

// progressOf reads the progress under a name without creating that name.
func progressOf(ctx context.Context, c *client.Client, name string) (found progress, _ error) {
	for p, err := range c.Producers(ctx, name, client.Linearizable) {
		switch {
		case err != nil:
			return found, err
		case p.Name == name:
			found.done = markOf(p.Last)
		case p.Name == name+conflictsSuffix:
			found.conflicts = true
		}
	}
	return found, nil
}

// rechecks reports whether the skipped lines are compared with the history.
func (im *Import) rechecks() bool {
	return im.cfg.Producer == "" && (im.table == nil || im.earlier.conflicts || im.mayHaveMissedConflicts())
}

// mayHaveMissedConflicts reports whether an import of these very rows ended before the last row, and so perhaps before
// it saw a conflict. An import also ends there if the last row is bad, so another version of the file does not count.
// Nor do numbered rows, whose ids no other file has.
func (im *Import) mayHaveMissedConflicts() bool {
	return !im.numbersRows() && im.isFirstVersion() && im.earlier.done.line < im.table.Count
}

// rememberConflicts makes the later imports of a table compare its rows with the history.
func (im *Import) rememberConflicts(ctx context.Context, c *client.Client) {
	if im.table == nil || im.cfg.Producer != "" || im.earlier.conflicts {
		return
	}
	im.earlier.conflicts = true
	p, err := c.Producer(ctx, im.producer+conflictsSuffix)
	if err != nil {
		im.cfg.Note("a repeated import may not report id conflicts again: %v", err)
		return
	}
	p.Close()
}

// recheck counts the lines of a batch that earlier runs have executed, and reports those with an id conflict.
// They never end a strict import, which could otherwise not continue.
func (sd *sender) recheck(ctx context.Context, b *batch) error {
	results, err := sd.skipped.compare(ctx, b.lines)
	if err == nil && sd.twins {
		err = sd.skipped.acceptTwins(ctx, b.lines, results)
	}
	if err == nil {
		err = sd.acceptSpellings(ctx, b.lines, results)
	}
	if err != nil {
		return err
	}
	for i, r := range results {
		if r.Err == nil {
			sd.total.Skipped++
			continue
		}
		conflict := b.lines[i].refused(r.Err)
		conflict.again = true
		sd.total.Bad++
		sd.report(conflict)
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
