package workload

import (
	"context"
	"fmt"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/timing"
)

// AwaitArchive waits until the archive has each write that was acknowledged before the call.
// The nodes must run on this machine, since it compares their time with its own.
func AwaitArchive(ctx context.Context, c *client.Client) error {
	began := time.Now()
	for {
		status, err := c.Archive().Status(ctx, true)
		if err == nil && status.State == "writing" && status.ArchivedUntil.After(began) {
			return nil
		}
		if late := timing.Sleep(ctx, 100*time.Millisecond); late != nil {
			return fmt.Errorf("wait for the archive: %w; its status is %+v, error %v", late, status, err)
		}
	}
}
