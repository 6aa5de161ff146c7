package explain

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/plural"
)

// OwnerCounts returns a label and a value for each kind of an owner's data.
func OwnerCounts(c client.OwnerCounts) [][2]string {
	number := func(n uint64) string { return strconv.FormatUint(n, 10) }
	return [][2]string{
		{"streams", fmt.Sprintf("%d, with %s", c.Streams, plural.Count(int(c.Events), "event"))},
		{"keys", number(c.Keys)},
		{"runs", fmt.Sprintf("%d, of which %d open", c.Runs, c.OpenRuns)},
		{"histories", number(c.Histories)},
		{"schedules", number(c.Schedules)},
		{"delayed events", number(c.DelayedEvents)},
		{"blobs", fmt.Sprintf("%d, with %s", c.Blobs, plural.Count(int(c.BlobBytes), "byte"))},
	}
}

// OwnerErasure says how far the erasure of an owner has come.
func OwnerErasure(e client.OwnerErasure) string {
	switch {
	case e.Done():
		return fmt.Sprintf("done at %s: all data up to position %d has left the files and the Raft logs of all nodes", Time(e.Finished), e.Position)
	case e.Blocked != "":
		return "blocked: " + e.Blocked
	case e.Phase == "runs" && e.Counts.OpenRuns > 0:
		return "waiting for open runs to end; a canceled run needs a worker, and must not be paused; the runs that it starts are not canceled"
	case e.Phase != "disks":
		return "deleting the data"
	case len(e.WaitingFor) == 0:
		return "writing the receipt"
	}
	return "the data is deleted; waiting for the disks of " + strings.Join(e.WaitingFor, ", ")
}
