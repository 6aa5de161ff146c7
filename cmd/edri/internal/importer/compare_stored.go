package importer

import (
	"context"
	"errors"
	"fmt"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/internal/base/warnings"
)

// How far back the stored events of one type are searched for a value of each column.
const (
	maxComparedEvents = 10_000
	maxComparedBytes  = 32 << 20
)

// checkTable compares a table with the stored events and the earlier imports. It changes nothing in the cluster.
// Its error names all flags that the table needs.
func (im *Import) checkTable(ctx context.Context, c *client.Client) (err error) {
	stored := im.table.Compare()
	for _, eventType := range im.table.EventTypes() {
		if err := readNewest(ctx, c, eventType, stored.Against(eventType)); err != nil {
			return err
		}
	}
	doubts := im.table.Decide(stored)
	repeats := im.adoptName(ctx, c)
	if im.earlier, err = progressOf(ctx, c, im.producer); err != nil {
		return err
	}
	changes := stored.Changes()
	if changes != nil { // a file that is imported already changes nothing
		earlier := &earlierTable{done: im.earlier.done}
		if err := im.compare(ctx, []*earlierTable{earlier}); err != nil {
			return err
		}
		if earlier.begins && earlier.covers || earlier.done.line > im.table.Count {
			changes = nil
		}
	}
	return errors.Join(doubts, changes, repeats, im.checkWarnings())
}

// checkWarnings tells the warnings about the table, and fails if Config.FailOnWarning forbids the import.
func (im *Import) checkWarnings() error {
	reporter := warnings.Reporter{Logger: warnings.Lines(func(line string) { im.cfg.Note("warning: %s", line) }), Silence: im.cfg.Silence}
	told := 0
	for _, f := range im.table.Warnings {
		if !reporter.Silences(f.Warning) {
			told++
		}
		reporter.Warn(f.Warning, f.Message)
	}
	if !im.cfg.FailOnWarning || told == 0 {
		return nil
	}
	return fmt.Errorf("nothing was stored, because of %s and --fail-on-warning; to accept a warning, give its code to --silence", plural.Count(told, "warning"))
}

// readNewest passes the data of the newest events of a type to take, until that returns false.
func readNewest(ctx context.Context, c *client.Client, eventType string, take func(data []byte) bool) error {
	size := 0
	for e, err := range c.Read(ctx, client.Query{Type: eventType, Reverse: true, Limit: maxComparedEvents, Consistency: client.Linearizable}) {
		size += len(e.Data)
		if err != nil || !take(e.Data) || size > maxComparedBytes {
			return err
		}
	}
	return nil
}
