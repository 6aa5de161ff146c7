package export

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/internal/base/objects"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/internal/origin"
)

// claim takes the destination, unless this run could not continue its export.
func (r *run) claim(ctx context.Context) (err error) {
	r.search.where, err = filter.ParseWhere(r.Query.Where, time.Time{})
	if err != nil {
		return err
	}
	// The read finds mistakes in the filter before the destination is bound to that filter.
	q := r.Query
	q.From = 0
	q.To = 1
	q.Reverse = true
	q.LenientWhere = true
	q.Consistency = client.Linearizable
	probe := r.client.OpenRead(ctx, q)
	probe.OnWhereWarnings(func([]string) {}) // one event says nothing
	probe.Next()
	probe.Close()
	if err := probe.Err(); err != nil {
		return err
	}
	if _, err := r.load(ctx); err != nil {
		return err
	}
	if err := r.checkWhere(ctx); err != nil {
		return err
	}
	return r.checkpoints.claim(ctx)
}

// load reads the newest checkpoint, and compares it with this run. It returns all objects of the destination.
func (r *run) load(ctx context.Context) ([]objects.Object, error) {
	list, err := r.store.List(ctx, ".") // first, so the checkpoint covers all listed files
	if err != nil {
		return nil, err
	}
	r.state, err = r.checkpoints.load(ctx)
	if err != nil {
		return nil, err
	}
	lineage, err := r.lineage(ctx)
	if err != nil {
		return nil, err
	}
	if r.state.Version == 0 {
		r.state = checkpoint{Filter: r.Filter, Since: r.Query.Since, Lineage: lineage.Append(nil), Through: max(r.Query.From, 1) - 1}
		r.state.Version = r.newVersion()
		r.state.Rights, err = r.rights(ctx)
		if err != nil {
			return nil, err
		}
	}
	if r.state.Filter != r.Filter {
		return nil, fmt.Errorf("%w: its filter is %s, and yours is %s; use its filter, or an empty destination",
			ErrMismatch, cmp.Or(r.state.Filter, "empty"), cmp.Or(r.Filter, "empty"))
	}
	r.epoch = lineage.Current()
	if err := cmp.Or(r.state.moveTo(lineage), r.state.covers(list)); err != nil {
		return nil, err
	}
	return list, r.checkRights(ctx)
}

func (r *run) lineage(ctx context.Context) (origin.Lineage, error) {
	for {
		status, err := r.client.Status(ctx)
		if err != nil || len(status.Lineage) > 0 {
			return status.Lineage, err
		}
		_ = timing.Sleep(ctx, pollInterval) // the node has no state yet
	}
}

// moveTo continues the export in a cluster, if its history has all exported events.
func (c *checkpoint) moveTo(now origin.Lineage) error {
	was, err := origin.ParseLineage(c.Lineage)
	if err != nil || len(now) == 1 && was.Current() == now.Current() {
		return err
	}
	for i, branch := range now {
		if branch.Epoch == was.Current() {
			was = now[:i+1] // the checkpoint of an earlier release may name only its last epoch
		}
	}
	if was.Cluster() != now.Cluster() {
		return fmt.Errorf("%w: its events are from cluster %s, and this is cluster %s; connect to that cluster, or use an empty destination",
			ErrMismatch, was.Cluster(), now.Cluster())
	}
	shared, last := was.Shared(now), max(c.Last, c.Pending.Last)
	if shared < last {
		return fmt.Errorf("%w: the export has reached position %d, but the cluster's history differs after position %d; "+
			"keep these files, and export to an empty destination with --from %d", ErrRestored, last, shared, shared+1)
	}
	c.Through = min(c.Through, shared)
	if c.Deleted > shared {
		c.Deleted = 0
	}
	c.Lineage = now.Append(nil)
	return nil
}

// covers refuses a destination with files beyond the checkpoint, whose events would be written twice.
func (c *checkpoint) covers(list []objects.Object) error {
	for _, o := range list {
		if !isDataFile(o) {
			continue
		}
		var last event.Position // stays 0 if a user has merged files under another name
		_, _ = fmt.Sscanf(o.Name[strings.LastIndexByte(o.Name, '-')+1:], "%d.parquet", &last)
		if !c.Begun || last > max(c.Last, c.Pending.Last) && strings.HasSuffix(o.Name, fmt.Sprintf("-%012d.parquet", last)) {
			return fmt.Errorf("%w: no checkpoint in %s knows of %s; bring that folder back, or use an empty destination", ErrMismatch, checkpointFolder, o.Name)
		}
	}
	return nil
}

func isDataFile(o objects.Object) bool {
	return strings.HasPrefix(o.Name, "day=") && strings.HasSuffix(o.Name, ".parquet")
}

// resume adopts the newest checkpoint, and finishes the work of a killed run.
func (r *run) resume(ctx context.Context) error {
	list, err := r.load(ctx)
	if err != nil {
		return err
	}
	if r.Follow && r.state.Hold == "" {
		r.state.Hold = holdPrefix + strings.ToLower(rand.Text()[:10])
	}
	if err := r.checkpoints.save(ctx, r.state); err != nil {
		return err
	}
	r.looked = r.state.Through
	r.search.cursor = ""
	r.flushed = time.Now()
	if err := r.tidy(ctx, list); err != nil {
		return err
	}
	pending := r.state.Pending
	switch {
	case pending.Name == "":
		return r.moveHold(ctx)
	case slices.ContainsFunc(list, func(o objects.Object) bool { return o.Name == pending.Name }):
		r.state.Files++
	default:
		if err := r.rewritePending(ctx); err != nil {
			return err
		}
	}
	r.looked = pending.Last
	return r.advance(ctx)
}

// tidy deletes the unfinished uploads of earlier runs, and warns of missing files.
func (r *run) tidy(ctx context.Context, list []objects.Object) error {
	files := 0
	for _, o := range list {
		switch {
		case isDataFile(o):
			files++
		case o.Unfinished && (strings.HasPrefix(o.Name, "day=") || strings.HasPrefix(o.Name, checkpointFolder+"/")):
			if err := r.store.Delete(ctx, o.Name); err != nil {
				return err
			}
		}
	}
	r.warnOfPageIndex(ctx, list)
	if files < r.state.Files {
		r.reporter.Warn(warnings.ExportLacksFiles, fmt.Sprintf("the destination has only %d of %s; to get the events of deleted files again, export to an empty destination",
			files, plural.Count(r.state.Files, "exported file")))
	}
	return nil
}

func (r *run) rewritePending(ctx context.Context) error {
	pending := r.state.Pending
	r.looked = pending.First - 1
	if err := r.read(ctx, pending.Last, time.Time{}, r.addToSpool); err != nil {
		return err
	}
	if err := r.checkRights(ctx); err != nil || r.spool == nil { // nil: an allowed gap covers the file
		return err
	}
	return r.upload(ctx)
}
