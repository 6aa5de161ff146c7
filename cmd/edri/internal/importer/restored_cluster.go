package importer

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/plural"
)

// lastLookWithin bounds the question for the epoch at the end of an import.
const lastLookWithin = 5 * time.Second

// errRestored ends an import whose cluster has another epoch. If it went on, its next commit would save
// a progress beyond the lines that the restore has lost, and no later import would store them.
var errRestored = errors.New("the cluster was restored or replaced during the import")

// restoredError is errRestored with the last line that the cluster still has.
type restoredError struct{ kept uint64 }

// Error implements error.
func (e *restoredError) Error() string { return errRestored.Error() }

// checkEpoch is called after the producer was opened at a line.
func (o *opener) checkEpoch(ctx context.Context, line uint64) error {
	epoch, err := o.client.Epoch(ctx)
	if err == nil && epoch != o.epoch {
		return &restoredError{line}
	}
	return err
}

// confirm notices a restore after the last commit, as while a pipe was idle. If the cluster does not
// answer, its acknowledgements stand.
func (o *opener) confirm(ctx context.Context) error {
	within, cancel := context.WithTimeout(ctx, lastLookWithin)
	defer cancel()
	if epoch, err := o.client.Epoch(within); err != nil || epoch == o.epoch {
		return nil
	}
	p, err := o.open(ctx)
	if err == nil {
		p.Close()
	}
	return err
}

// nameLost turns a restoredError into the error for the user, and takes the lost progress back.
func (s *Summary) nameLost(err error) error {
	var restored *restoredError
	if !errors.As(err, &restored) {
		return err
	}
	read := max(s.Lines, s.sent, s.Last)
	s.Last = restored.kept
	if restored.kept >= read {
		return fmt.Errorf("%w; it has all %s so far; import the whole input again to continue", errRestored, plural.Count(read, s.unit))
	}
	return fmt.Errorf("%w, and lacks %ss %d to %d; import the whole input again to store them", errRestored, s.unit, restored.kept+1, read)
}

// errTimes: an event's time is a part of the effect ids of its deliveries.
var errTimes = errors.New("the input has exported events without a time, and this cluster was restored from a backup: " +
	"give --keep-times if the restore has lost these events, so that their effect ids stay, or --add-times to give them the time of their first commit")

// checkUnrestored is called before the import adds a time to an event.
func checkUnrestored(ctx context.Context, c *client.Client) error {
	status, err := c.Status(ctx)
	if err == nil && len(status.Lineage) > 1 {
		return errTimes
	}
	return err
}
