package importer

import (
	"context"
	"fmt"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/warnings"
)

// How far back the stored events of one type are searched for a value of each column.
const (
	maxComparedEvents = 10_000
	maxComparedBytes  = 32 << 20
)

// warn tells warnings about the input's columns or encoding.
func (im *Import) warn(found ...warnings.Finding) {
	reporter := im.cfg.newReporter()
	for _, f := range found {
		if !reporter.Silences(f.Warning) {
			im.warned++
		}
		reporter.Warn(f.Warning, f.Message)
	}
}

// checkWarnings fails if Config.FailOnWarning forbids the import.
func (im *Import) checkWarnings() error {
	if !im.cfg.FailOnWarning || im.warned == 0 {
		return nil
	}
	return fmt.Errorf("nothing was stored, because of %s and --fail-on-warning; to accept a warning, give its code to --silence", event.FormatCount(im.warned, "warning"))
}

// compareWithStored warns of each column that has another type in the stored events. done is the progress of earlier runs.
func (im *Import) compareWithStored(ctx context.Context, c *client.Client, done mark) error {
	found, err := im.typeChanges(ctx, c)
	if err != nil || len(found) == 0 {
		return err
	}
	// A file that is imported already changes nothing.
	earlier := &earlierTable{done: done}
	if err := im.compare(ctx, []*earlierTable{earlier}); err != nil {
		return err
	}
	if imported := earlier.begins && earlier.covers || done.line > im.table.Count; !imported {
		im.warn(found...)
	}
	return nil
}

func (im *Import) typeChanges(ctx context.Context, c *client.Client) ([]warnings.Finding, error) {
	comparison := im.table.Compare()
	for _, eventType := range im.table.EventTypes() {
		if err := readNewest(ctx, c, eventType, comparison.Against(eventType)); err != nil {
			return nil, err
		}
	}
	return comparison.Warnings, nil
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
