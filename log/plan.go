package log

import (
	"bytes"

	"github.com/edri-io/edri/store"
)

// planRun returns a finder of the positions that q selects in one run, from
// the posting lists alone; nil if there are none.
func (f *file) planRun(kind byte, r run, q *Query) (finder, error) {
	bucket, err := f.pages.WholeBucket(r.name(kind))
	if err != nil {
		return nil, err
	}
	p := planner{path: f.segment.path, run: r, sets: &f.segment.pool.sets, bucket: bucket, cursor: bucket.Cursor(), reverse: q.Reverse}
	return p.plan(q)
}

type planner struct {
	path    string
	run     run
	sets    *streamSets
	bucket  store.BoltBucket
	cursor  *store.BoltCursor
	reverse bool
}

func (p *planner) plan(q *Query) (finder, error) {
	var finders []finder
	for i, name := range q.names() {
		if name == "" {
			continue
		}
		f, err := p.names([]byte(name), 1<<i)
		if f == nil || err != nil {
			return nil, err
		}
		finders = append(finders, f)
	}
	if q.typed() {
		f, err := p.types(q)
		if f == nil || err != nil {
			return nil, err
		}
		finders = append(finders, f)
	}
	if q.StreamPrefix != "" {
		f, err := p.streams(q.StreamPrefix)
		if f == nil || err != nil {
			return nil, err
		}
		finders = append(finders, f)
	}
	return intersect(finders)
}

func (p *planner) list(prefix []byte) *listReader {
	return &listReader{path: p.path, cursor: p.bucket.Cursor(), prefix: prefix, reverse: p.reverse}
}

// names returns the lists of name whose set of attributes has want.
func (p *planner) names(name []byte, want attribute) (finder, error) {
	var lists []*listReader
	for set := attribute(1); set < byType; set++ {
		prefix := appendListKey(nil, name, set)
		at, err := probe(p.path, p.cursor, prefix)
		if err != nil {
			return nil, err
		}
		if len(at.key) != len(prefix)+8 || !bytes.HasPrefix(at.key, prefix[:len(prefix)-1]) {
			break // no list of a greater set either
		}
		set = attribute(at.key[len(prefix)-1])
		if set&want != 0 {
			lists = append(lists, p.list(bytes.Clone(at.key[:len(prefix)])))
		}
	}
	return anyOf(lists, p.reverse), nil
}

// types returns the lists of the types that q selects.
func (p *planner) types(q *Query) (finder, error) {
	var lists []*listReader
	if len(q.Types) > 0 {
		for _, typ := range q.Types {
			if q.matchesType([]byte(typ)) {
				lists = append(lists, p.list(appendListKey(nil, []byte(typ), byType)))
			}
		}
		return anyOf(lists, p.reverse), nil
	}
	start := append([]byte{classType}, q.TypePrefix...)
	for next := start; ; {
		at, err := probe(p.path, p.cursor, next)
		if err != nil {
			return nil, err
		}
		if !bytes.HasPrefix(at.key, start) {
			return anyOf(lists, p.reverse), nil
		}
		prefix, _, err := splitPostingKey(at.key)
		if err != nil {
			return nil, corrupt(p.path, "postings", at.key, err.Error())
		}
		prefix = bytes.Clone(prefix)
		lists = append(lists, p.list(prefix))
		next = afterList(prefix)
	}
}

func anyOf(lists []*listReader, reverse bool) finder {
	switch len(lists) {
	case 0:
		return nil
	case 1:
		return lists[0]
	}
	return &union{lists: lists, reverse: reverse}
}
