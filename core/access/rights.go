package access

import (
	"cmp"
	"slices"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// ownStreamPrefix begins streams that only administrators read, beside those of keys and runs.
const ownStreamPrefix = "edri/"

// Rights are the grants of a principal. They never change, and any goroutine may ask them.
type Rights struct {
	everything bool
	roles      []matcher
	roleNames  []string
	meters     []*Meter
}

// RightsOf returns the rights that some grants give.
func RightsOf(grants []Grant) *Rights { return &Rights{roles: []matcher{compile(grants)}} }

// Roles returns the roles that give the rights, in the order of their names. Nobody may change their grants.
func (r *Rights) Roles() []Role {
	var list []Role
	for i, name := range r.roleNames {
		list = append(list, Role{Name: name, Grants: r.roles[i].grants})
	}
	slices.SortFunc(list, byName)
	return slices.CompactFunc(list, func(a, b Role) bool { return a.Name == b.Name })
}

// Everything reports whether all is allowed.
func (r *Rights) Everything() bool { return r.everything }

// Nothing reports whether nothing is allowed.
func (r *Rights) Nothing() bool { return !r.everything && len(r.roles) == 0 }

// Meters returns those of the principal's own roles that have a limit, all of which hold.
func (r *Rights) Meters() []*Meter { return r.meters }

// Allows reports whether the rights have one. Its name may end in *: then all such names must be
// allowed.
//
// The streams of edri itself are in no name of streams. The changes of a bucket are for those
// who may read all of its keys, histories of runs for those who may read all workflows, and
// all others for administrators.
func (r *Rights) Allows(right core.Right) bool {
	if r.everything {
		return true
	}
	under := false
	if right.Object == core.Streams {
		if bucket, ok := strings.CutPrefix(right.Name, event.KeyStreamPrefix); ok {
			right.Object, right.Name, under = core.Keys, bucket, true
		} else if strings.HasPrefix(right.Name, event.RunStreamPrefix) {
			right.Object, right.Name = core.Workflows, "*"
		} else if strings.HasPrefix(right.Name, ownStreamPrefix) {
			return false
		}
		if right.Object != core.Streams && right.Verb != core.Read {
			return false
		}
	}
	place, known := places[action{right.Verb, right.Object}]
	for _, m := range r.roles {
		if known && m.names[place].allow(right.Name, under) {
			return true
		}
	}
	return false
}

// Readable returns the permissions to read the streams that a pattern selects, or parts of them, in a fixed order.
// For the histories of runs, these are permissions on workflows.
func (r *Rights) Readable(pattern string) []core.Right {
	var rights []core.Right
	add := func(object core.Object, name string) {
		if right := (core.Right{Verb: core.Read, Object: object, Name: name}); name != "" && r.Allows(right) {
			rights = append(rights, right)
		}
	}
	for _, name := range r.Granted(core.Read, core.Streams) {
		add(core.Streams, Intersect(name, pattern))
	}
	for _, name := range r.Granted(core.Read, core.Keys) {
		add(core.Streams, Intersect(event.KeyStreamPrefix+strings.TrimSuffix(name, "/*"), pattern))
	}
	add(core.Streams, Intersect(ownStreamPrefix+"*", pattern))
	if Intersect(event.RunStreamPrefix+"*", pattern) != "" {
		for _, name := range r.Granted(core.Read, core.Workflows) {
			add(core.Workflows, name)
		}
	}
	slices.SortFunc(rights, func(a, b core.Right) int { return cmp.Or(cmp.Compare(a.Object, b.Object), cmp.Compare(a.Name, b.Name)) })
	return slices.CompactFunc(rights, func(a, b core.Right) bool { return a.Object == b.Object && a.Name == b.Name })
}

// Granted returns the name patterns of the grants with a verb and a kind of object.
func (r *Rights) Granted(verb core.Verb, object core.Object) (patterns []string) {
	if r.everything {
		return []string{"*"}
	}
	for _, m := range r.roles {
		for _, g := range m.grants {
			if slices.Contains(g.May, verb) {
				patterns = append(patterns, g.Names[object]...)
			}
		}
	}
	return patterns
}

// Intersect returns the pattern of the names that two patterns share, or "" if they share none. A pattern is a name,
// or a prefix followed by *.
func Intersect(a, b string) string {
	includes := func(wide, narrow string) bool {
		prefix, isPrefix := strings.CutSuffix(wide, "*")
		return wide == narrow || isPrefix && strings.HasPrefix(narrow, prefix)
	}
	switch {
	case includes(a, b):
		return b
	case includes(b, a):
		return a
	}
	return ""
}

// action is the part of a right without the name.
type action struct {
	verb   core.Verb
	object core.Object
}

// places says where a matcher has the names of each verb and object.
var places = func() map[action]int {
	all := map[action]int{}
	for object, verbs := range verbsOf {
		for _, verb := range verbs {
			all[action{verb, object}] = len(all)
		}
	}
	return all
}()

// matcher is a role in the form in which it is asked.
type matcher struct {
	grants []Grant
	names  []names // by places
}

// names are those of one verb and object.
type names struct {
	whole map[string]bool
	// begin has the beginnings of those that end in *, sorted. None begins with another, so that
	// only the last one up to a name can be its beginning.
	begin []string
}

// compile returns the matcher of a role.
func compile(grants []Grant) matcher {
	m := matcher{grants, make([]names, len(places))}
	for _, g := range grants {
		for _, verb := range g.May {
			for object, list := range g.Names {
				m.add(action{verb, object}, list)
			}
			if len(g.Names[core.Streams]) > 0 && len(g.Names[core.Sources]) == 0 {
				m.add(action{verb, core.Sources}, []string{"*"})
			}
		}
	}
	for i := range m.names {
		n := &m.names[i]
		slices.Sort(n.begin)
		kept := n.begin[:0]
		for _, begin := range n.begin {
			if len(kept) == 0 || !strings.HasPrefix(begin, kept[len(kept)-1]) {
				kept = append(kept, begin)
			}
		}
		n.begin = kept
	}
	return m
}

func (m matcher) add(w action, list []string) {
	place, known := places[w]
	if !known {
		return
	}
	n := &m.names[place]
	for _, name := range list {
		if begin, any := strings.CutSuffix(name, "*"); any {
			n.begin = append(n.begin, begin)
			continue
		}
		if n.whole == nil {
			n.whole = map[string]bool{}
		}
		n.whole[name] = true
	}
}

// allow reports whether a name is among them; under: all that begin with it and a slash.
func (n *names) allow(name string, under bool) bool {
	if !under && n.whole[name] {
		return true
	}
	i, found := slices.BinarySearch(n.begin, name)
	return found || i > 0 && strings.HasPrefix(name, n.begin[i-1]) || under && n.hasFolder(name)
}

// hasFolder reports whether one of them is NAME/*.
func (n *names) hasFolder(name string) bool {
	_, found := slices.BinarySearchFunc(n.begin, name, func(begin, name string) int {
		size := min(len(begin), len(name))
		if c := strings.Compare(begin[:size], name[:size]); c != 0 || len(begin) <= len(name) {
			return cmp.Or(c, -1)
		}
		return strings.Compare(begin[len(name):], "/")
	})
	return found
}
