package router

import (
	"fmt"
	"hash/fnv"
	"slices"

	"github.com/edri-io/edri/event"
)

// Members do not say which filter they want. The leader concludes that one wants the filter from before
// another program's start if it was a member then, or if it handles a type that only the old filter names.

const (
	// fetchers stands for all programs that fetch. They have no names, so they count only for wantedFor.
	fetchers = 0
	// maxPrograms is how many programs the row of an old filter names.
	maxPrograms = 1000
)

// programOf returns a number that stays the same when a member connects again, also to another leader.
func programOf(j *Join) uint64 {
	h := fnv.New64a()
	fmt.Fprintf(h, "%q %q %q", j.Name, j.Instance, slices.Sorted(slices.Values(j.Answers)))
	return h.Sum64()
}

// unseenChange returns the stamp of a queue's last change of filter, if the dispatcher may not know it yet.
// The program that made the change can join that early.
func (d *dispatcher) unseenChange(q *queue) (int64, error) {
	if !d.inbox.behind() {
		return 0, nil
	}
	v := d.node.View()
	defer v.Close()
	rows, err := viewOldFilters(v, q.Generation)
	if len(rows) == 0 {
		return 0, err
	}
	return rows[len(rows)-1].stamp, nil
}

// programsBefore returns the programs that were members before a start changed the filter.
func (q *queue) programsBefore(c *filterChange) (programs []uint64) {
	if !c.byStart || !q.Config.Target.IsZero() { // the nodes follow each definition
		return nil
	}
	for m := range q.consumers {
		if m.joinedAfter < c.stamp {
			programs = append(programs, m.program)
		}
	}
	slices.Sort(programs)
	programs = slices.Compact(programs)
	return programs[:min(len(programs), maxPrograms)]
}

// consumers yields the members, and one answered fetch that still has a lease.
func (q *queue) consumers(yield func(*Member) bool) {
	for _, m := range q.members {
		if !yield(m) {
			return
		}
	}
	if q.fetchedUntil == 0 || q.in[stateLeased] == 0 {
		return
	}
	for _, it := range q.open {
		if m := it.lease.member; m != nil && m.fetch != nil {
			yield(m)
			return
		}
	}
}

// wanter returns a member that wants an old filter, or nil.
func (q *queue) wanter(c *filterChange, now int64) *Member {
	if !c.byStart {
		return nil
	}
	kept := exactTypes(nil, &q.Config.Filter)
	removed := slices.DeleteFunc(exactTypes(nil, &c.was.Config.Filter), func(typ string) bool { return slices.Contains(kept, typ) })
	for m := range q.consumers {
		_, before := slices.BinarySearch(c.programs, m.program)
		if before && (m.program != fetchers || now-c.stamp < int64(wantedFor)) {
			return m
		}
		if len(kept) > 0 && slices.ContainsFunc(removed, func(typ string) bool { return m.answers[typ] }) {
			return m
		}
	}
	return nil
}

// exactTypes appends the types that a filter asks for by their whole names.
func exactTypes(types []string, f *event.Filter) []string {
	if typ, ok := f.Exact["type"]; ok {
		types = append(types, typ)
	}
	for _, part := range slices.Concat(f.All, f.Any) {
		types = exactTypes(types, &part)
	}
	return types
}
