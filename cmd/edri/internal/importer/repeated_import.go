package importer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/table"
	"github.com/edri-io/edri/event"
)

// ifNew is the remedy for a file that only looks like an imported file.
const ifNew = "If all of its rows are new events, give --new-rows"

// idSample is how many stored ids in a row must have a fixed spelling, before a table's earlier imports count as safe.
const idSample = 1000

// checkNew fails if a table that continues no earlier import may have rows that are stored under other ids.
func (im *Import) checkNew(ctx context.Context, c *client.Client, earlier []*earlierTable) error {
	own := im.tableName()
	sharesIDs := func(e *earlierTable) bool { return e.hasIDs && own.hasIDs }
	sample := 0
	if slices.ContainsFunc(earlier, sharesIDs) {
		sample = idSample
	}
	earlier = slices.DeleteFunc(earlier, sharesIDs)
	if im.cfg.NewRows || own.rows == 0 {
		return nil
	}
	hadNoIDs := slices.ContainsFunc(earlier, func(e *earlierTable) bool { return e.header == own.header })
	if readAll := hadNoIDs || im.table.HasVaryingIDs || !own.hasIDs && im.cfg.Producer == ""; readAll || len(earlier) > 0 || sample > 0 {
		if err := im.findStoredRows(ctx, c, earlier, readAll, sample); err != nil {
			return err
		}
	}
	// The names also know of rows that were purged, or that the caller may not read.
	rereads := im.encoding != nil || im.cfg.Table.Columns != nil // these flags change the hash of the header
	for _, e := range earlier {
		sameHeader, rows := e.header == own.header, max(e.rows, e.done.line)
		mayBeEdit := e.hasPathOf(own) && max(rows, own.rows)-min(rows, own.rows) <= 1 && !(sameHeader && e.seen)
		if (sameHeader || e.seen || rereads) && (e.resembles(own) || mayBeEdit) {
			return im.repeatError("the file resembles an imported file", e)
		}
	}
	return nil
}

// findStoredRows reads the events of the table's source. It fails if one has a row's values but not its id, or if the
// table has the columns of an import without ids. Without readAll, it passes over sample events of
// another origin in a row, and then ends. An id that may vary is always compared.
func (im *Import) findStoredRows(ctx context.Context, c *client.Client, earlier []*earlierTable, readAll bool, sample int) error {
	byPrefix := map[string]*earlierTable{}
	for _, e := range earlier {
		byPrefix[e.all] = e
	}
	var rows knownEvents
	defer rows.close()
	addRows := sync.OnceValue(func() error { return im.addMarks(&rows) })
	events := c.OpenRead(ctx, client.Query{Source: im.cfg.Table.EventSource(), Consistency: client.Linearizable})
	defer events.Close()
	events.OnWarning(func(string) {}) // checkNew deals with deleted and hidden events
	copies, own := im.table.Copies(), strings.TrimSuffix(idPrefix(im.producer), "-")
	for passed := 0; events.Next(); {
		stored := events.Event()
		prefix, _, numbered := strings.Cut(stored.ID, "-")
		if e := byPrefix[prefix]; e != nil {
			e.seen = true
		} else if !readAll {
			if sample == 0 || !table.IDMayVary(stored.ID) {
				passed++
				if passed > sample {
					break
				}
				continue
			}
			passed = 0
		}
		if numbered && len(prefix) == len(own) && prefix != own {
			copies.Add(prefix, &stored.Event)
		}
		if err := addRows(); err != nil {
			return err
		}
		row, err := rows.find(table.StoredMark(&stored.Event), hashOfID(&stored.Event))
		if err != nil {
			return err
		}
		if row != 0 && row.content() != hashOfID(&stored.Event) {
			evidence := fmt.Sprintf("row %d was imported before, as the event at position %d", row.position(), stored.Position)
			if !im.numbersRows() && byPrefix[prefix] == nil {
				evidence += fmt.Sprintf(" with the other id %q", stored.ID)
			}
			return im.repeatError(evidence, byPrefix[prefix])
		}
	}
	prefix, err := copies.Find()
	if prefix != "" {
		err = im.repeatError("whole columns have the values of an earlier import", byPrefix[prefix])
	}
	return cmp.Or(events.Err(), err)
}

// addMarks keeps each good row under its marks. The row's number stands for a position, and its id for the content.
func (im *Import) addMarks(known *knownEvents) error {
	rows, err := im.table.Rows(idPrefix(im.producer))
	for number := event.Position(1); err == nil; number++ {
		var row table.Row
		if row, err = rows.Next(); err != nil {
			break
		}
		if r, bad := event.DecodeExportedJSON(row.JSON); bad == nil {
			for _, mark := range table.RowMarks(&r.Event) {
				known.add(mark, newRecorded(number, hashOfID(&r.Event)))
			}
		}
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

func hashOfID(e *event.Event) uint32 { return addToSum(0, []byte(e.ID)) & (1<<contentBits - 1) }

// repeatError names the flag for each thing that the file can be. e is the earlier import, or nil if that is unknown.
func (im *Import) repeatError(evidence string, e *earlierTable) error {
	remedy := "If only some rows are new, import them from a file of their own"
	switch {
	case e == nil:
	case e.hasIDs:
		remedy = "It was imported with --id-column, so give that flag again"
	case !im.numbersRows():
		remedy = "It was imported without --id-column, so leave that flag out again"
	case im.table.Count == max(e.rows, e.done.line):
		remedy += ". If you only corrected cells and moved no row, give --producer " + e.String()
	}
	return fmt.Errorf("%s, so rows could be stored twice. %s. %s", evidence, ifNew, remedy)
}
