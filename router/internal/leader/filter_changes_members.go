package leader

import (
	"fmt"
	"hash/fnv"
	"reflect"
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/router/internal/rows"
)

// A program may change a subscription's filter at startup, while other programs still rely on the old filter. Members
// do not say which filter they expect, so the leader infers it.
//
// A member expects the old filter if it had joined before the change, even if its connection was down at that moment.
// So does a member that handles an event type which only the old filter names.
//
// Sometimes a program with the old filter may not have joined yet. The leader then assumes for a while that every
// member expects the old filter.

const (
	// All clients of Fetch share this program id (see programOf), because the leader cannot tell them apart. After a
	// filter change, the leader assumes for the duration wantedFor that they still expect the old filter.
	fetchers = 0
	// maxPrograms limits the stored list of consumer programs that still expect a replaced filter.
	maxPrograms = 1000
	// maxAbsent is how many disconnected consumer programs the leader remembers for each subscription.
	maxAbsent = 64
)

// absentProgram is a program that lost its connection. It may reconnect without restarting, and then still expects
// the same filter.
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

// programOf returns an id for a member's program. The id stays the same when the member reconnects, even to another
// leader.
func programOf(j *Join) uint64 {
	h := fnv.New64a()
	fmt.Fprintf(h, "%q %q %q", j.Name, j.Instance, slices.Sorted(slices.Values(j.Answers)))
	return h.Sum64()
}

// unseenChange returns the time of a filter change that the dispatcher may not have loaded yet, or 0 if there is none.
//
// The program that changed the filter can join before the change is loaded. This time shows that the program joined
// after the change, and so does not expect the old filter.
func (f *filterChanges) unseenChange(q *queue) (int64, error) {
	if !f.inbox.Behind() {
		return 0, nil
	}
	v := f.node.View()
	defer v.Close()
	rows, err := rows.ViewOldFilters(v, q.Generation)
	if len(rows) == 0 {
		return 0, err
	}
	return rows[len(rows)-1].Stamp, nil
}

// programsBefore returns the programs that were members before another program changed the filter at startup. It also
// returns how many of these members are still connected.
func (q *queue) programsBefore(c *filterChange, earlier []*filterChange) (programs []uint64, connected int) {
	if !c.ByStart || !q.Config.Target.IsZero() {
		// If the subscription has a target, such as a push URL, its members are the nodes. They always use the current
		// filter.
		return nil, 0
	}
	for m := range q.consumers {
		if m.joinedAfter < c.Stamp && !q.hasFilterOf(m.program, earlier) {
			programs = append(programs, m.program)
		}
	}
	connected = len(programs)
	for _, a := range q.absent {
		if a.joinedAfter < c.Stamp && !q.hasFilterOf(a.program, earlier) {
			programs = append(programs, a.program)
		}
	}
	if q.fetchedUntil != 0 { // a client is between two polls
		programs = append(programs, fetchers)
	}
	slices.Sort(programs)
	programs = slices.Compact(programs)
	return programs[:min(len(programs), maxPrograms)], connected
}

// hasFilterOf reports whether a consumer program expects the subscription's current filter. That is the case if the
// program was using a filter that was replaced and has since been restored.
func (q *queue) hasFilterOf(program uint64, earlier []*filterChange) bool {
	for _, c := range earlier {
		if c.names(program) {
			return program != fetchers && q.isBackAt(c)
		}
		if c.names(rows.AnyProgram) {
			break
		}
	}
	return false
}

// mayLackPrograms reports whether a program with the old filter may have been about to join when the filter changed.
// This is possible just after an election. It is also possible if another program had just changed the filter at
// startup, and no member has joined since.
func (q *queue) mayLackPrograms(c *filterChange, earlier []*filterChange) bool {
	if c.Stamp < q.rejoinUntil {
		return true
	}
	if len(earlier) == 0 {
		return false
	}
	last := earlier[len(earlier)-1]
	return last.ByStart && q.lastJoin < last.Stamp && c.Stamp-last.Stamp < int64(returnTime)
}

func (c *filterChange) names(program uint64) bool {
	_, found := slices.BinarySearch(c.Programs, program)
	return found
}

// isBackAt reports whether the subscription has returned to the filter that the given change replaced.
func (q *queue) isBackAt(c *filterChange) bool {
	was, is := &c.was.Config, &q.Config
	return was.Stream == is.Stream && was.StreamPrefix == is.StreamPrefix && was.Where == is.Where && reflect.DeepEqual(was.Filter, is.Filter)
}

// consumers yields the subscription's members. It also yields at most one client whose Fetch call has returned, but
// which is still handling an event.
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

// memberExpecting returns a member that expects an old filter, or nil. If it cannot tell which member, it returns an
// unnamed placeholder.
func (q *queue) memberExpecting(c *filterChange, now int64) *Member {
	if !c.ByStart {
		return nil
	}
	kept := exactTypes(nil, &q.Config.Filter)
	removed := slices.DeleteFunc(exactTypes(nil, &c.was.Config.Filter), func(typ string) bool { return slices.Contains(kept, typ) })
	recent := now-c.Stamp < int64(wantedFor)
	for m := range q.consumers {
		if c.names(m.program) && (m.program != fetchers || recent) {
			return m
		}
		if len(kept) > 0 && slices.ContainsFunc(removed, func(typ string) bool { return m.answers[typ] }) {
			return m
		}
	}
	if recent && c.names(rows.AnyProgram) && len(q.members) > 0 && q.Config.Target.IsZero() {
		return &Member{}
	}
	return nil
}

// exactTypes appends the event types that a filter matches exactly, rather than by a prefix or another pattern.
func exactTypes(types []string, f *event.Filter) []string {
	if typ, ok := f.Exact["type"]; ok {
		types = append(types, typ)
	}
	for _, part := range slices.Concat(f.All, f.Any) {
		types = exactTypes(types, &part)
	}
	return types
}
