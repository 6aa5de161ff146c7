package listing

import (
	"bytes"
	"encoding/binary"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/workflows/engine/internal/definitions"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

const (
	// MaxLooked is how many rows one List call scans. If too few of these rows match, the page is short, and its cursor
	// continues the scan.
	MaxLooked = 10_000
	// maxListed is the size of run details, in bytes, at which a page ends early.
	maxListed = 1 << 20
)

// Lister finds the runs of one page. It is used once.
type Lister struct {
	View        *core.View
	Now         time.Time
	Hides       func(workflow string) bool // selects workflows to leave out; may be nil
	Limit       int                        // the maximum number of runs on the page
	MaxRows     int                        // the maximum number of rows to scan
	OldestFirst bool
	// Take gets each matching run, and returns how many bytes the run adds to the page.
	Take func(*rows.Run) (int, error)

	where                *condition // nil matches all runs
	taken, looked, bytes int
}

// List passes the matching runs of one page to Take. It returns the cursor of the next page, or "" at the end.
func (l *Lister) List(filter, cursor string) (more string, err error) {
	declared, err := definitions.DeclaredAttributes(l.View)
	if err != nil {
		return "", err
	}
	if l.where, err = ParseFilter(filter, declared, l.Now); err != nil {
		return "", err
	}
	if l.OldestFirst {
		declared = nil         // This keeps the plan from scanning in the order of an attribute.
		filter += "\x00oldest" // a cursor is good for one order only
	}
	plan, err := PlanOf(l.View, l.where, declared)
	if err != nil {
		return "", err
	}
	after, err := parseListCursor(cursor, filter, plan.Span != nil)
	if err != nil {
		return "", err
	}
	if plan.Span != nil {
		after, err = l.scanSpan(plan.Span, after)
	} else {
		after, err = l.merge(plan, after)
	}
	if err != nil || after == nil {
		return "", err
	}
	return Cursor(filter, plan.Span != nil, after), nil
}

// full reports whether the page has reached its limit on runs, scanned rows or bytes.
func (l *Lister) full() bool {
	return l.taken >= l.Limit || l.looked >= l.MaxRows || l.bytes >= maxListed
}

// look adds a run to the page if it matches.
func (l *Lister) look(number uint64) error {
	r, err := rows.ViewRun(l.View, number)
	if err != nil {
		return err
	}
	if l.Hides != nil && l.Hides(string(r.Type)) {
		return nil // A hidden run takes no room, because the page's length would reveal whether it matches.
	}
	s := &candidate{v: l.View, run: r}
	if l.where != nil {
		if ok, err := l.where.holds(s); !ok || err != nil {
			return err
		}
	}
	size, err := l.Take(r)
	l.taken++
	l.bytes += size
	return err
}

// merge combines the plan's index scans, and visits their runs in list order. It resumes after the given run number,
// which is nil for the first page. It returns the last number that it has visited, or nil if no runs remain.
func (l *Lister) merge(p *Plan, after []byte) ([]byte, error) {
	from, below := p.from, p.below
	if after != nil {
		if len(after) != 8 {
			return nil, errListCursor()
		}
		last := binary.BigEndian.Uint64(after)
		if l.OldestFirst {
			from = max(from, last+1)
		} else {
			below = min(below, last)
		}
	}
	if below <= from {
		return nil, nil
	}
	for _, s := range p.sources {
		s.open(l.View, from, below, l.OldestFirst)
		defer s.close()
	}
	for {
		number, err := p.next(l.OldestFirst)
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

// scanSpan is like merge, but scans a range of an attribute's index backwards.
func (l *Lister) scanSpan(s *rows.Span, after []byte) ([]byte, error) {
	hi := s.Hi
	if after != nil {
		if bytes.Compare(after, hi) >= 0 {
			return nil, errListCursor()
		}
		if bytes.Compare(after, s.Lo) < 0 {
			return nil, nil // The filter has a relative time, and its range has moved past the cursor.
		}
		hi = after
	}
	it := l.View.Scan(rows.Table, s.Lo, hi, true)
	defer it.Close()
	for it.Next() {
		if l.full() {
			return after, nil
		}
		l.looked++
		after = bytes.Clone(it.Key())
		if err := l.look(rows.LastNumber(after)); err != nil {
			return nil, err
		}
	}
	return nil, it.Err()
}
