package wake

import "math"

type sleepers map[*Sleeper]struct{}

// index finds the sleepers that a record may concern. Each sleeper stands under the terms of one clause
// of its filter. The cost of a search depends on the lengths of prefixes, not on the number of sleepers.
type index [attributes]struct {
	exact, prefixes map[string]sleepers
	lengths         map[int]int // how many prefixes have a length
}

func newIndex() *index {
	var x index
	for a := range x {
		x[a].exact, x[a].prefixes, x[a].lengths = map[string]sleepers{}, map[string]sleepers{}, map[int]int{}
	}
	return &x
}

func (x *index) table(t term) map[string]sleepers {
	if t.prefix {
		return x[t.attribute].prefixes
	}
	return x[t.attribute].exact
}

// rarest returns the clause that the fewest sleepers share. So tails of one stream that differ by
// subject are found by their subjects, and tails of one subject that differ by stream by their streams.
func (x *index) rarest(f *Filter) clause {
	best, least := everything, math.MaxInt
	for _, c := range f.clauses {
		shared := 0
		for _, t := range c {
			shared += 1 + len(x.table(t)[t.text])
		}
		if shared < least {
			best, least = c, shared
		}
	}
	return best
}

func (x *index) add(s *Sleeper) {
	s.listed = x.rarest(&s.Filter)
	for _, t := range s.listed {
		table := x.table(t)
		if table[t.text] == nil {
			table[t.text] = sleepers{}
			if t.prefix {
				x[t.attribute].lengths[len(t.text)]++
			}
		}
		table[t.text][s] = struct{}{}
	}
}

func (x *index) remove(s *Sleeper) {
	for _, t := range s.listed {
		table := x.table(t)
		set, ok := table[t.text] // a clause may have a term twice
		delete(set, s)
		if !ok || len(set) > 0 {
			continue
		}
		delete(table, t.text)
		lengths := x[t.attribute].lengths
		if t.prefix {
			lengths[len(t.text)]--
			if lengths[len(t.text)] == 0 {
				delete(lengths, len(t.text))
			}
		}
	}
	s.listed = nil
}

// find calls visit with each set of sleepers that stands under a term which holds for the names.
// visit may remove sleepers.
func (x *index) find(n *names, visit func(sleepers)) {
	for a, name := range n {
		if set := x[a].exact[string(name)]; set != nil {
			visit(set)
		}
		if len(x[a].lengths) == 0 {
			continue // faster than a loop over nothing
		}
		for length := range x[a].lengths {
			if length <= len(name) {
				visit(x[a].prefixes[string(name[:length])])
			}
		}
	}
}
