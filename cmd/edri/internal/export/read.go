package export

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/rights"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/internal/format/readrights"
)

type addFunc func(context.Context, *event.Recorded) error

// read gives add the selected events after r.looked, up to a position and a time; zero: the history's end.
func (r *run) read(ctx context.Context, to event.Position, until time.Time, add addFunc) error {
	for to == 0 || r.looked < to {
		err := r.readToGap(ctx, to, until, add)
		gone, ok := errors.AsType[*event.Error](err)
		if !ok || gone.Code != event.CodeCompacted || gone.First <= r.looked+1 {
			return err
		}
		if err := r.gap(fmt.Sprintf("retention or a purge has deleted the events of positions %d to %d", r.looked+1, gone.First-1)); err != nil {
			return err
		}
		r.looked = gone.First - 1
	}
	return nil
}

func (r *run) readToGap(ctx context.Context, to event.Position, until time.Time, add addFunc) error {
	q := r.Query
	q.From = max(q.From, r.looked+1)
	q.To = to
	q.Since = r.state.Since
	q.Until = time.Time{} // the node would report progress beyond it
	q.Epoch = r.epoch
	q.Consistency = client.Linearizable
	q.StrictWhere = r.state.Version != convertingVersion
	q.LenientWhere = true
	q.Cursor = r.search.cursor
	requiring := rights.Require(ctx, r.identity, q)
	if warning := readrights.Warning(requiring); warning != "" {
		r.reporter.Once().Warn(warnings.DeletedEvents, warning)
	}
	reader := r.client.OpenRead(requiring, q)
	defer reader.Close()
	var gap error
	reader.OnWarning(func(warning string) {
		if gap == nil {
			gap = r.warned(warning)
		}
	})
	reader.OnWhereWarnings(r.noteWhereWarnings)
	reader.OnProgress(func(p event.Position) {
		r.looked = max(r.looked, p)
		if q.Where != "" && p >= q.From {
			r.search.cursor = reader.Cursor()
		}
	})
	var added event.Position
	for reader.Next() && gap == nil {
		e := reader.Event()
		if !until.IsZero() && e.Stamp.After(until) {
			break
		}
		r.looked = e.Position - 1
		if err := r.begin(ctx); err != nil {
			return err
		}
		if err := add(ctx, &e); err != nil {
			return err
		}
		r.looked = e.Position
		added++
	}
	if gap != nil {
		return gap
	}
	if err := reader.Err(); err != nil {
		if event.CodeOf(err) == event.CodeDenied {
			return cmp.Or(r.checkRights(ctx), err) // checkRights gives better advice
		}
		return err
	}
	if q.From+added <= r.looked { // the read has skipped positions
		if err := r.warnOfOwnStreams(ctx, q.From); err != nil {
			return err
		}
	}
	return r.begin(ctx)
}

// warnOfOwnStreams warns if edri's own streams have lost events since a position. A node reports such a loss only to
// a read that names the streams. The export continues, because edri purges some of its streams routinely.
func (r *run) warnOfOwnStreams(ctx context.Context, from event.Position) error {
	q := r.Query
	if q.HideOwn || q.Stream+q.StreamPrefix+q.Type+q.TypePrefix != "" || q.Types != (client.Types{}) || q.StreamPrefixes != (client.Prefixes{}) {
		return nil
	}
	for _, prefix := range []string{event.KeyStreamPrefix, event.RunStreamPrefix, "edri/"} {
		reader := r.client.OpenRead(readrights.WithNone(ctx), client.Query{StreamPrefix: prefix, From: from, To: from, Consistency: client.AllowStale, MinPosition: r.looked, Epoch: r.epoch})
		warned := false
		reader.OnWarning(func(string) { warned = true })
		for reader.Next() {
		}
		err := reader.Err()
		reader.Close()
		if warned || event.CodeOf(err) == event.CodeCompacted {
			r.reporter.Warn(warnings.DeletedEvents, fmt.Sprintf("the export may lack events of the streams %s* since position %d: retention or a purge has deleted them", prefix, from))
		} else if err != nil && event.CodeOf(err) != event.CodeDenied { // hidden streams are no part of the export
			return err
		}
	}
	return nil
}

// begin records where a new export has found its first event, or the history's end.
func (r *run) begin(ctx context.Context) error {
	if r.state.Begun {
		return nil
	}
	r.state.Begun = true
	return r.flush(ctx)
}

// warned handles a node's warning that some events may be deleted. The warning ends with the last deleted
// position, and each read from before that position gets it again.
func (r *run) warned(warning string) error {
	end, err := strconv.ParseUint(warning[strings.LastIndexByte(warning, ' ')+1:], 10, 64)
	if err == nil && event.Position(end) == r.state.Deleted {
		r.reporter.Warn(warnings.DeletedEvents, warning)
		return nil
	}
	if err := r.gap(warning); err != nil {
		return err
	}
	r.state.Deleted = max(r.state.Deleted, event.Position(end))
	return nil
}

// gap returns ErrGap, unless the export may go on without deleted events.
func (r *run) gap(reason string) error {
	isNew := !r.state.Begun && r.Query.From == 0
	if !isNew && !r.AllowGaps {
		return fmt.Errorf("%w: %s; to go on without these events, run it once with --allow-gaps", ErrGap, reason)
	}
	r.reporter.Warn(warnings.DeletedEvents, reason+"; the export has only the events that are left")
	return nil
}
