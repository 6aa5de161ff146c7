package owners

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/blobs"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/blob"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/router/tunnels"
	"github.com/edri-io/edri/workflows/engine"
)

const (
	// proposedAtOnce limits the operations that wait for their commits.
	proposedAtOnce = 32
	// namesAtOnce limits the streams in one operation.
	namesAtOnce = 1000
	// endReason stands in the history of a run that an erasure has ended.
	endReason = "its owner is being erased"
)

// deleter deletes what a search has found. The bodies of its operations are the edri.v1 messages with the same names.
type deleter struct {
	node   Node
	found  *Found
	erased *erasedRuns
}

// erasedRuns is the leader's memory of the runs outside the prefix whose data it has purged. Nothing else leads to the
// output that their steps write afterwards.
type erasedRuns struct {
	ids       map[uint64]string // by the numbers of the runs
	isPartial bool              // an earlier leader may have purged more
}

// proposeEach commits an operation for each item, in any order. It ignores items that are gone, and runs that have
// ended since the search.
func proposeEach[T any](ctx context.Context, n Node, op uint32, items []T, body func(T) []byte) error {
	for some := range slices.Chunk(items, proposedAtOnce) {
		var proposals sync.WaitGroup
		errs := make([]error, len(some))
		for i, item := range some {
			proposals.Go(func() {
				err := n.Propose(ctx, op, body(item))
				if code := event.CodeOf(err); code != event.CodeNotFound && code != event.CodeRunEnded {
					errs[i] = err
				}
			})
		}
		proposals.Wait()
		if err := cmp.Or(errs...); err != nil {
			return err
		}
	}
	return nil
}

func oneText(text string) []byte { return wire.AppendBytes(nil, 1, text) }

func twoTexts(first, second string) []byte {
	return wire.AppendBytes(wire.AppendBytes(nil, 1, first), 2, second)
}

func runTarget(r engine.Run) []byte {
	return wire.AppendUint(wire.AppendBytes(nil, 1, r.ID), 2, r.Number)
}

// deleteSources deletes what would write more data later.
func (d deleter) deleteSources(ctx context.Context) error {
	err := proposeEach(ctx, d.node, ops.DeleteSchedule, d.found.schedules, oneText)
	if err != nil {
		return err
	}
	return proposeEach(ctx, d.node, ops.CancelLater, d.found.delayed, func(e eventID) []byte { return twoTexts(e.source, e.id) })
}

// endRuns cancels or terminates the open runs. It skips the runs in the given set, and adds the others to it.
func (d deleter) endRuns(ctx context.Context, e *Erasure, asked map[uint64]bool) error {
	op, runs := uint32(ops.CancelRun), d.found.runsToCancel(e.LastRun)
	if e.OpenRuns == terminateRuns {
		op, runs, asked = ops.TerminateRun, slices.Clone(d.found.runs), map[uint64]bool{}
	}
	open := slices.DeleteFunc(runs, func(r engine.Run) bool { return r.Run.Ended || asked[r.Number] })
	if err := proposeEach(ctx, d.node, op, open, func(r engine.Run) []byte { return wire.AppendBytes(runTarget(r), 3, endReason) }); err != nil {
		return err
	}
	for _, r := range open {
		asked[r.Number] = true
	}
	return nil
}

// runsToCancel leaves out the runs that may be cleaning up. A child is left to its open parent. A run that has begun after
// the run with the number last is left alone if it has the correlation of an earlier run. That is so if a compensation
// has started it, or if a person has retried a failed run. An unrelated run has that correlation only because it reuses an id.
func (f *Found) runsToCancel(last uint64) []engine.Run {
	isOpen, isEarlier := map[uint64]bool{}, map[string]bool{}
	for _, r := range f.runs {
		isOpen[r.Number] = !r.Run.Ended
		if r.First <= last {
			isEarlier[r.Correlation] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(f.runs), func(r engine.Run) bool {
		isUnrelated := r.Correlation == r.ID && f.origins[r.Number] > last
		return isOpen[r.Parent] || r.First > last && isEarlier[r.Correlation] && !isUnrelated
	})
}

func (d deleter) deleteBlobs(ctx context.Context) error {
	store := blobs.Store{Node: d.node}
	for _, b := range d.found.runBlobs {
		if err := deleteOfRun(ctx, store, b); err != nil {
			return err
		}
	}
	prefix := d.found.scope.Owner + "/"
	// Blobs that are stored meanwhile are left to the next round.
	for range (d.found.ownBlobs + blobsAtOnce - 1) / blobsAtOnce {
		if err := d.node.Propose(ctx, ops.PurgeOwnerEvents, purgeOp{blobs: prefix}.encode()); err != nil {
			return err
		}
	}
	return nil
}

// deleteOfRun leaves a blob to the other owners that have put the same name and bytes.
func deleteOfRun(ctx context.Context, store blobs.Store, b blobs.Item) error {
	if b.IsUpload {
		name, key, _ := strings.CutLast(b.ID, "/")
		return store.Abort(ctx, blob.Upload{Name: name, Key: key})
	}
	for _, c := range b.Claims {
		if err := store.Release(ctx, b.ID, c.Origin); err != nil {
			return err
		}
	}
	return nil
}

// deleteRuns deletes the runs and their data. What is found only through a run goes before that run: the blobs and the
// history of a run outside the prefix, and its children. So the runs are deleted one after the other, the newest first.
func (d deleter) deleteRuns(ctx context.Context) error {
	if len(d.found.runBlobs) > 0 {
		return nil // an upload may have become a blob since the search, so the next round must look again
	}
	var positions []event.Position
	collect := func(search func(*core.View) ([]event.Position, error)) error {
		v := d.node.View()
		defer v.Close()
		some, err := search(v)
		positions = append(positions, some...)
		return err
	}
	for id, runs := range d.found.outside(slices.Concat(d.found.runs, d.found.deleted)) {
		err := collect(func(v *core.View) ([]event.Position, error) {
			data, numbers, err := engine.EndedRunData(v, runs)
			for _, number := range numbers {
				d.erased.ids[number] = id
			}
			return data, err
		})
		if err != nil {
			return err
		}
	}
	// Only their starts lead to a deleted run and to its children, and only the other runs lead to these starts.
	var starts []event.Position
	isDescendant := map[uint64]bool{}
	for _, r := range d.found.descendants {
		starts, isDescendant[r.Number] = append(starts, r.History[0].Since), true
	}
	positions = slices.DeleteFunc(positions, func(p event.Position) bool {
		_, isStart := slices.BinarySearch(starts, p)
		return isStart
	})
	slices.Reverse(starts)
	for _, stage := range []struct {
		purges      []event.Position
		descendants bool
	}{{positions, true}, {starts, false}} {
		if err := d.purge(ctx, stage.purges, nil); err != nil {
			return err
		}
		if err := d.deleteNewestFirst(ctx, func(r engine.Run) bool { return isDescendant[r.Number] == stage.descendants }); err != nil {
			return err
		}
	}
	positions = nil
	for id := range d.found.histories {
		if !d.found.scope.owns(id) {
			continue
		}
		if err := collect(func(v *core.View) ([]event.Position, error) { return engine.DeletedRunData(v, id) }); err != nil {
			return err
		}
	}
	if err := collect(d.found.scope.orphans); err != nil {
		return err
	}
	return d.purge(ctx, positions, nil)
}

func (d deleter) deleteNewestFirst(ctx context.Context, chosen func(engine.Run) bool) error {
	for _, r := range slices.Backward(d.found.runs) {
		if !chosen(r) {
			continue
		}
		if err := proposeEach(ctx, d.node, ops.DeleteRun, []engine.Run{r}, runTarget); err != nil {
			return err
		}
	}
	return nil
}

// purgeLateOutput purges the output that the steps of erased runs have written since the erasure began.
func (d deleter) purgeLateOutput(ctx context.Context, began, now int64) error {
	v := d.node.View()
	late, err := d.erased.lateOutput(v, began, now)
	v.Close()
	if err != nil {
		return err
	}
	return d.purge(ctx, late, nil)
}

// lateOutput leaves the late output of other deleted runs to the engine, which waits for its subscribers. A new leader
// cannot tell whose such output is. So it waits for the subscribers itself, and then takes all of it.
func (r *erasedRuns) lateOutput(v *core.View, began, now int64) ([]event.Position, error) {
	from, err := v.Journal().Since(began - int64(time.Minute)) // another node's clock has given that time
	if err != nil {
		return nil, err
	}
	own, others, err := engine.LateOutput(v, from, r.ids)
	if !r.isPartial || len(others) == 0 || err != nil {
		return own, err
	}
	held, err := engine.IsHeld(v, others, now)
	if held && err == nil {
		err = event.Errorf(event.CodeCheckFailed,
			"a subscription or link has not received the late output of a deleted run, which may be the owner's; let it catch up to position %d", others[len(others)-1])
	}
	return slices.Concat(own, others), err
}

// deleteKeys keeps the events that report the deletions, because watchers would otherwise keep the values.
func (d deleter) deleteKeys(ctx context.Context) error {
	var stored []string
	for name, isStored := range d.found.keys {
		if isStored {
			stored = append(stored, name)
		}
	}
	err := proposeEach(ctx, d.node, ops.DeleteKey, stored, func(name string) []byte {
		bucket, key, _ := strings.Cut(name, "/")
		return wire.AppendBool(twoTexts(bucket, key), 4, true) // with its history
	})
	if err != nil {
		return err
	}
	v := d.node.View()
	reports, err := v.DependentsOf(core.Related{Events: d.found.puts})
	v.Close()
	if err != nil {
		return err
	}
	return d.purge(ctx, slices.Concat(reports, d.found.puts), nil)
}

// purgeStreams purges by position, because a cluster can hold only a limited number of purges of streams. Tunnels
// notice only the purge of a stream, so their streams get one.
func (d deleter) purgeStreams(ctx context.Context) error {
	hasTunnel, err := d.streamsWithTunnels()
	if err != nil {
		return err
	}
	var positions []event.Position
	var streams []core.StreamHead
	for _, s := range d.found.streams {
		if hasTunnel[s.Name] {
			if err := d.node.PurgeStream(ctx, s.Name, s.Revision+1); err != nil {
				return err
			}
			continue
		}
		some, err := d.purgeDependents(ctx, s)
		if err != nil {
			return err
		}
		positions, streams = append(positions, some...), append(streams, s)
		if len(positions) >= core.MaxPurgeList || len(streams) == namesAtOnce {
			if err := d.purge(ctx, positions, streams); err != nil {
				return err
			}
			positions, streams = nil, nil
		}
	}
	return d.purge(ctx, positions, streams)
}

func (d deleter) streamsWithTunnels() (map[string]bool, error) {
	v := d.node.View()
	defer v.Close()
	streams := map[string]bool{}
	for t, err := range tunnels.List(v, 0) {
		if err != nil {
			return nil, err
		}
		streams[t.Stream] = true
	}
	return streams, nil
}

// purgeDependents purges the responses and dead-letter reports of a stream's events, and returns the positions of the
// events that remain.
func (d deleter) purgeDependents(ctx context.Context, s core.StreamHead) (positions []event.Position, err error) {
	v := d.node.View()
	dependents, err := v.Dependents(s.Name, s.Position)
	v.Close()
	if err != nil {
		return nil, err
	}
	for _, o := range dependents {
		if err := d.node.Propose(ctx, o.Op, o.Body); err != nil {
			return nil, err
		}
	}
	v = d.node.View()
	defer v.Close()
	err = read(v, log.Query{Stream: s.Name, To: s.Position}, func(r log.Record) bool {
		positions = append(positions, r.Position)
		return true
	})
	return positions, err
}

// purge purges events in the given order, and then marks the streams as purged.
func (d deleter) purge(ctx context.Context, positions []event.Position, streams []core.StreamHead) error {
	for some := range slices.Chunk(positions, core.MaxPurgeList) {
		v := d.node.View()
		list, _, err := v.PurgeList(some)
		v.Close()
		if err != nil {
			return err
		}
		if err := d.node.Propose(ctx, ops.PurgeOwnerEvents, purgeOp{list: list}.encode()); err != nil {
			return err
		}
	}
	if len(streams) == 0 {
		return nil
	}
	return d.node.Propose(ctx, ops.PurgeOwnerEvents, purgeOp{streams: streams}.encode())
}
