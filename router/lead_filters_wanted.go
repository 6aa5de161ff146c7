package router

import (
	"fmt"
	"hash/fnv"
	"reflect"
	"slices"

	"github.com/edri-io/edri/event"
)

// Members do not say which filter they want. The leader concludes that one wants the filter from before
// another program's start if it was a member then or had lost its connection, or if it handles a type that only the
// old filter names. If such a program may not have joined yet, each member counts for a while.

const (
	// fetchers stands for all programs that fetch. They have no names, so they count only for wantedFor.
	fetchers = 0
	// maxPrograms is how many programs the row of an old filter names.
	maxPrograms = 1000
	// maxAbsent is how many programs a queue remembers after they have lost their connections.
	maxAbsent = 64
)

// absentProgram may connect again without a start, and then still has its filter.
type absentProgram struct {
	program     uint64
	joinedAfter int64
}

func (q *queue) noteAbsent(m *Member) {
	a := absentProgram{m.program, m.joinedAfter}
	if m.hasInstance && !slices.Contains(q.absent, a) {
		q.absent = append(q.absent[max(0, len(q.absent)+1-maxAbsent):], a)
	}
}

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

// programsBefore returns the programs that were members before a start changed the filter, and how many still are.
func (q *queue) programsBefore(c *filterChange, earlier []*filterChange) (programs []uint64, connected int) {
	if !c.byStart || !q.Config.Target.IsZero() { // the nodes follow each definition
		return nil, 0
	}
	for m := range q.consumers {
		if m.joinedAfter < c.stamp && !q.hasFilterOf(m.program, earlier) {
			programs = append(programs, m.program)
		}
	}
	connected = len(programs)
	for _, a := range q.absent {
		if a.joinedAfter < c.stamp && !q.hasFilterOf(a.program, earlier) {
			programs = append(programs, a.program)
		}
	}
	slices.Sort(programs)
	programs = slices.Compact(programs)
	return programs[:min(len(programs), maxPrograms)], connected
}

// hasFilterOf reports whether earlier changes show that a program began with the present filter.
func (q *queue) hasFilterOf(program uint64, earlier []*filterChange) bool {
	for _, c := range earlier {
		if c.names(program) {
			return program != fetchers && q.isBackAt(c)
		}
		if c.names(anyProgram) {
			break
		}
	}
	return false
}

// mayLackPrograms reports whether a program with the old filter may have been about to join at a change.
// That is so after an election, and if nobody has joined since another start just before.
func (q *queue) mayLackPrograms(c *filterChange, earlier []*filterChange) bool {
	if c.stamp < q.rejoinUntil {
		return true
	}
	if len(earlier) == 0 {
		return false
	}
	last := earlier[len(earlier)-1]
	return last.byStart && q.lastJoin < last.stamp && c.stamp-last.stamp < int64(returnTime)
}

func (c *filterChange) names(program uint64) bool {
	_, found := slices.BinarySearch(c.programs, program)
	return found
}

// isBackAt reports whether an old filter is in force again.
func (q *queue) isBackAt(c *filterChange) bool {
	was, is := &c.was.Config, &q.Config
	return was.Stream == is.Stream && was.StreamPrefix == is.StreamPrefix && was.Where == is.Where && reflect.DeepEqual(was.Filter, is.Filter)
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

// wanter returns a member that wants an old filter, or nil. It has no name if it may be any of them.
func (q *queue) wanter(c *filterChange, now int64) *Member {
	if !c.byStart {
		return nil
	}
	kept := exactTypes(nil, &q.Config.Filter)
	removed := slices.DeleteFunc(exactTypes(nil, &c.was.Config.Filter), func(typ string) bool { return slices.Contains(kept, typ) })
	recent := now-c.stamp < int64(wantedFor)
	for m := range q.consumers {
		if c.names(m.program) && (m.program != fetchers || recent) {
			return m
		}
		if len(kept) > 0 && slices.ContainsFunc(removed, func(typ string) bool { return m.answers[typ] }) {
			return m
		}
	}
	if recent && c.names(anyProgram) && len(q.members) > 0 && q.Config.Target.IsZero() {
		return &Member{}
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
