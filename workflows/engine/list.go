package engine

import (
	"bytes"
	"encoding/binary"
	"time"

	"github.com/edri-io/edri/core"
)

const (
	// maxLooked is how many rows one List looks at. Where these hold fewer runs that match
	// than were asked for, the page is short, and its cursor goes on.
	maxLooked = 10_000
	// maxListed is how many bytes the details of a page may have before it is short.
	maxListed = 1 << 20
)

// Listed is a run of a list.
type Listed struct {
	Run
	Details // without Open
}

// List returns runs that match a filter, up to limit. Where the filter says by equality or
// not at all where to look, the last started are first; where it gives only a range or a
// prefix of an attribute, these with the highest value, and of one value the last started.
// Cursor is empty or that of the page before; more is empty when there are no more. From now
// the filter's times are counted back that say how long ago.
func List(v *core.View, now time.Time, filter string, limit int, cursor string) (page []Listed, more string, err error) {
	return ListVisible(v, now, nil, filter, limit, cursor)
}

// ListVisible is List without the runs of the workflows that hides names; nil: none.
func ListVisible(v *core.View, now time.Time, hides func(workflow string) bool, filter string, limit int, cursor string) (page []Listed, more string, err error) {
	return listPage(&lister{v: v, now: now, hides: hides, limit: limit, most: maxLooked}, filter, cursor)
}

// ListOldest is ListVisible with the first started runs first, whatever the filter.
func ListOldest(v *core.View, now time.Time, hides func(workflow string) bool, filter string, limit int, cursor string) (page []Listed, more string, err error) {
	return listPage(&lister{v: v, now: now, hides: hides, limit: limit, most: maxLooked, oldestFirst: true}, filter, cursor)
}

// listPage collects the runs that l finds, with their details.
func listPage(l *lister, filter, cursor string) (page []Listed, more string, err error) {
	l.take = func(r *run) (int, error) {
		d, err := DetailsOf(l.v, r.number, false)
		if err != nil {
			return 0, err
		}
		page = append(page, Listed{shown(r), d})
		return len(d.Attributes) + len(d.Memo) + len(d.Note) + len(d.Result) + len(d.Failure), nil
	}
	more, err = l.list(filter, cursor)
	return page, more, err
}

// lister finds the runs of one page. It is used once.
type lister struct {
	v           *core.View
	now         time.Time
	hides       func(workflow string) bool // nil: none
	limit       int                        // runs to take
	most        int                        // rows to look at
	oldestFirst bool
	// take gets each matching run, and returns how many bytes the run adds to the page.
	take func(*run) (int, error)

	where                *condition // nil: all
	taken, looked, bytes int
}

func (l *lister) list(filter, cursor string) (more string, err error) {
	declared, err := declaredAttributes(l.v)
	if err != nil {
		return "", err
	}
	if l.where, err = parseFilter(filter, declared, l.now); err != nil {
		return "", err
	}
	if l.oldestFirst {
		declared = nil         // so the plan follows no attribute's order
		filter += "\x00oldest" // a cursor is good for one order only
	}
	plan, err := planOf(l.v, l.where, declared)
	if err != nil {
		return "", err
	}
	after, err := parseListCursor(cursor, filter, plan.span != nil)
	if err != nil {
		return "", err
	}
	if plan.span != nil {
		after, err = l.along(plan.span, after)
	} else {
		after, err = l.merge(plan, after)
	}
	if err != nil || after == nil {
		return "", err
	}
	return listCursor(filter, plan.span != nil, after), nil
}

// full reports whether the page is at its end.
func (l *lister) full() bool {
	return l.taken >= l.limit || l.looked >= l.most || l.bytes >= maxListed
}

// look adds a run to the page if it matches.
func (l *lister) look(number uint64) error {
	r, err := viewRun(l.v, number)
	if err != nil {
		return err
	}
	if l.hides != nil && l.hides(string(r.typ)) {
		return nil // it takes no room on the page: where pages end would tell whether it matches
	}
	s := &subject{v: l.v, run: r}
	if l.where != nil {
		if ok, err := l.where.holds(s); !ok || err != nil {
			return err
		}
	}
	size, err := l.take(r)
	l.taken++
	l.bytes += size
	return err
}

// merge goes through the runs of all sources, in the order of the list, beyond the number after
// (nil: from the begin). It returns where it has come to, nil at the end.
func (l *lister) merge(p *plan, after []byte) ([]byte, error) {
	from, below := p.from, p.below
	if after != nil {
		if len(after) != 8 {
			return nil, errListCursor()
		}
		last := binary.BigEndian.Uint64(after)
		if l.oldestFirst {
			from = max(from, last+1)
		} else {
			below = min(below, last)
		}
	}
	if below <= from {
		return nil, nil
	}
	for _, s := range p.sources {
		s.open(l.v, from, below, l.oldestFirst)
		defer s.close()
	}
	for {
		number, err := p.next(l.oldestFirst)
		if err != nil || number == 0 {
			return nil, err
		}
		if l.full() {
			return after, nil
		}
		after = binary.BigEndian.AppendUint64(nil, number)
		if err := l.look(number); err != nil {
			return nil, err
		}
		for _, s := range p.sources {
			if s.number == number {
				s.next()
				l.looked++
			}
		}
	}
}

// along is merge for a span of an index, from its end.
func (l *lister) along(s *span, after []byte) ([]byte, error) {
	hi := s.hi
	if after != nil {
		if bytes.Compare(after, hi) >= 0 {
			return nil, errListCursor()
		}
		if bytes.Compare(after, s.lo) < 0 {
			return nil, nil // the filter says how long ago, and so much time has passed since the last page
		}
		hi = after
	}
	it := l.v.Scan(machineName, s.lo, hi, true)
	defer it.Close()
	for it.Next() {
		if l.full() {
			return after, nil
		}
		l.looked++
		after = bytes.Clone(it.Key())
		if err := l.look(second(after)); err != nil {
			return nil, err
		}
	}
	return nil, it.Err()
}
