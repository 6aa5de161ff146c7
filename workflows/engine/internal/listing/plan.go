package listing

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/store"
	"github.com/edri-io/edri/workflows/engine/internal/attr"
	"github.com/edri-io/edri/workflows/engine/internal/failures"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// maxSources is how many index scans one list may merge.
const maxSources = 64

// Plan says which rows to scan for a filter. If Span is set, the list scans that index range. Otherwise it merges the
// sources, restricted to run numbers in [from, below).
type Plan struct {
	Span        *rows.Span
	sources     []*source
	from, below uint64
}

// source iterates over the run numbers under a key prefix. In a search by run id it also yields the id's latest run,
// which is stored under another key.
type source struct {
	prefix []byte
	lone   uint64 // in a search by id, the number of the id's latest run; otherwise 0

	rows   *store.Iterator
	number uint64 // the current run, or 0 at the end
	ended  bool   // true when the iterator is exhausted
	err    error
}

func (s *source) open(v *core.View, from, below uint64, oldestFirst bool) {
	s.rows = v.Scan(rows.Table, binary.BigEndian.AppendUint64(bytes.Clone(s.prefix), from),
		binary.BigEndian.AppendUint64(bytes.Clone(s.prefix), below), !oldestFirst)
	if s.lone < from || s.lone >= below {
		s.lone = 0
	}
	if oldestFirst || s.lone == 0 {
		s.next()
	} else {
		s.takeLone()
	}
}

func (s *source) takeLone() {
	s.number = s.lone
	s.lone = 0
}

func (s *source) next() {
	for !s.ended && s.rows.Next() {
		if key := s.rows.Key(); len(key) == len(s.prefix)+8 {
			s.number = rows.LastNumber(key)
			return
		}
	}
	s.ended = true
	s.err = s.rows.Err()
	s.takeLone()
}

func (s *source) close() { s.rows.Close() }

// next returns the highest or lowest current run number among the sources, or 0 if all sources are exhausted.
func (p *Plan) next(lowest bool) (number uint64, err error) {
	for _, s := range p.sources {
		if s.err != nil {
			return 0, s.err
		}
		if s.number != 0 && (number == 0 || (s.number < number) == lowest) {
			number = s.number
		}
	}
	return number, nil
}

// PlanOf chooses the index for a filter. It prefers an equality test on the id, an attribute, the status or the type.
// The second choice is a range of an attribute, and the last is a scan of all runs. Runs are numbered in start order,
// so conditions on the start time narrow the range of numbers.
func PlanOf(v *core.View, c *condition, declared map[string][]attr.Type) (*Plan, error) {
	p := &Plan{below: math.MaxUint64}
	sources, rank, err := chooseIndex(v, c)
	if err != nil {
		return nil, err
	}
	if rank == rankNone {
		p.Span = spanOf(c, declared)
		sources = []*source{{prefix: []byte{rows.KindRun}}}
	}
	if p.Span != nil {
		return p, nil
	}
	p.sources = sources
	for _, part := range conjuncts(c) {
		if part.field != fieldOfStarted {
			continue
		}
		if err := p.bound(v, part); err != nil {
			return nil, err
		}
	}
	return p, nil
}

// Ranks of the indexes. An index with a higher rank is likely to select fewer runs.
const (
	rankNone = iota
	rankEnded
	rankType
	rankStatus
	rankAttribute
	rankID
)

// chooseIndex returns index scans that cover all matching runs, and a rank that says how selective the index is. The
// rank is rankNone if no index fits.
func chooseIndex(v *core.View, c *condition) (best []*source, rank int, err error) {
	switch {
	case c == nil:
	case c.op == filter.And:
		for _, part := range c.parts {
			sources, r, err := chooseIndex(v, part)
			if err != nil {
				return nil, rankNone, err
			}
			if r > rank {
				best, rank = sources, r
			}
		}
	case c.op == filter.Or:
		rank = rankID
		for _, part := range c.parts {
			sources, r, err := chooseIndex(v, part)
			if err != nil || r == rankNone || len(best)+len(sources) > maxSources {
				return nil, rankNone, err
			}
			best, rank = append(best, sources...), min(rank, r)
		}
	case c.op == filter.Equal && len(c.values) <= maxSources:
		return indexForEqual(v, c)
	}
	return best, rank, nil
}

func indexForEqual(v *core.View, c *condition) (sources []*source, rank int, err error) {
	field := c.field
	switch field {
	case fieldOfPaused, fieldOfFailing, fieldOfWaitsIn:
		if slices.Contains(c.values, attr.Value(false)) {
			return nil, rankNone, nil
		}
		return []*source{{prefix: rows.IndexPrefix(rows.FieldStatus, rows.StatusRunning.String())}}, rankStatus, nil
	case fieldOfUnresolved, fieldOfGroup:
		if slices.Contains(c.values, attr.Value(false)) {
			return nil, rankNone, nil
		}
		for _, prefix := range failures.MayFail() {
			sources = append(sources, &source{prefix: prefix})
		}
		return sources, rankStatus, nil
	case fieldOfStarted, fieldOfEnded, fieldOfVersion, fieldOfError, fieldOfLastError:
		return nil, rankNone, nil
	case fieldOfID:
		for _, id := range c.values {
			s, err := sourceOfID(v, id)
			if err != nil {
				return nil, rankNone, err
			}
			sources = append(sources, s)
		}
		return sources, rankID, nil
	case fieldOfStatus:
		field, rank = rows.FieldStatus, rankStatus
		if slices.Contains(c.values, attr.Value(rows.StatusCompleted.String())) {
			rank = rankEnded
		}
	case fieldOfType:
		field, rank = rows.FieldType, rankType
	default:
		rank = rankAttribute
	}
	for _, want := range c.values {
		if c.field == fieldOfStatus && want == attr.Value(pausedStatus) {
			want = rows.StatusRunning.String()
		}
		sources = append(sources, &source{prefix: rows.IndexPrefix(field, want)})
	}
	return sources, rank, nil
}

// sourceOfID returns an iterator over all runs with the given id.
func sourceOfID(v *core.View, id attr.Value) (*source, error) {
	text, _ := id.(string)
	row, err := v.Get(rows.Table, rows.NameKey(rows.KindID, []byte(text)))
	if err != nil {
		return nil, err
	}
	s := &source{prefix: append(rows.NameKey(rows.KindOlder, []byte(text)), 0)}
	if len(row) == 8 {
		s.lone = rows.LastNumber(row)
	}
	return s, nil
}

// conjuncts splits a filter at its "and" operators, and returns the parts.
func conjuncts(c *condition) []*condition {
	switch {
	case c == nil:
		return nil
	case c.op == filter.And:
		var list []*condition
		for _, part := range c.parts {
			list = append(list, conjuncts(part)...)
		}
		return list
	}
	return []*condition{c}
}

// spanOf returns the index range of the first attribute that the filter bounds, or nil if there is none.
func spanOf(c *condition, declared map[string][]attr.Type) *rows.Span {
	var s *rows.Span
	field := ""
	for _, part := range conjuncts(c) {
		types := declared[part.field]
		// Skip attributes with several types, because their values have no common order.
		if len(types) != 1 || part.op < filter.Less || part.op == filter.Contains || len(part.values) != 1 || field != "" && field != part.field {
			continue
		}
		if s == nil {
			field = part.field
			s = &rows.Span{Lo: rows.FieldPrefix(field), Hi: rows.KeyAfter(rows.FieldPrefix(field))}
		}
		lo, hi := part.keys()
		if bytes.Compare(lo, s.Lo) > 0 {
			s.Lo = lo
		}
		if bytes.Compare(hi, s.Hi) < 0 {
			s.Hi = hi
		}
	}
	if s != nil && bytes.Compare(s.Lo, s.Hi) > 0 {
		s.Hi = s.Lo
	}
	return s
}

// keys returns the range of index keys whose values may satisfy the comparison c.
func (c *condition) keys() (lo, hi []byte) {
	all := rows.FieldPrefix(c.field)
	here := rows.IndexPrefix(c.field, c.values[0])
	_, shared := c.values[0].(attr.LargeNumber) // Neighbouring large numbers share an index prefix.
	switch {
	case c.op == filter.Less && !shared:
		return all, here
	case c.op == filter.Less, c.op == filter.LessEqual:
		return all, rows.KeyAfter(here)
	case c.op == filter.More && !shared:
		return rows.KeyAfter(here), rows.KeyAfter(all)
	case c.op == filter.More, c.op == filter.MoreEqual:
		return here, rows.KeyAfter(all)
	}
	text, _ := c.values[0].(string) // The only remaining operator is filter.Prefix.
	begin := attr.AppendTextPrefix(all, text)
	return begin, rows.KeyAfter(begin)
}

// bound narrows the plan's range of run numbers by a condition on the start time.
func (p *Plan) bound(v *core.View, c *condition) error {
	if c.op == filter.Not || c.op == filter.Or || len(c.values) != 1 {
		return nil
	}
	at, _ := c.values[0].(int64)
	if c.op == filter.Equal || c.op == filter.More || c.op == filter.MoreEqual {
		from, err := firstStarted(v, at)
		if err != nil {
			return err
		}
		p.from = max(p.from, from)
	}
	if c.op == filter.Equal || c.op == filter.Less || c.op == filter.LessEqual {
		below, err := firstStarted(v, at+1)
		if err != nil {
			return err
		}
		p.below = min(p.below, below)
	}
	p.below = max(p.below, p.from)
	return nil
}

// firstStarted returns the run number that corresponds to the given time. Runs with lower numbers started before that
// time, and all other runs started at that time or later.
func firstStarted(v *core.View, at int64) (uint64, error) {
	last, _, err := rows.StartedFrom(v, 0, true)
	if err != nil {
		return 0, err
	}
	lo, hi := uint64(0), last+1
	for lo < hi {
		middle := lo + (hi-lo)/2
		number, started, err := rows.StartedFrom(v, middle, false)
		switch {
		case err != nil:
			return 0, err
		case number == 0 || started >= at:
			hi = middle
		default:
			lo = number + 1
		}
	}
	return lo, nil
}
