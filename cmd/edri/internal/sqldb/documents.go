package sqldb

import (
	"bytes"
	"regexp"
	"strconv"
	"strings"
	"sync"

	"github.com/edri-io/edri/internal/base/filter"
)

// document is a text whose members or elements have been found.
type document struct {
	text     []byte // its own copy
	children []filter.Child
	depth    int
	valid    bool // as strict JSON in UTF-8
}

// documents remembers the last few texts. So one pass over an event's data serves its check and all paths into it.
type documents struct {
	recent [4]document
	oldest int
	inner  []filter.Child // memory for find
}

// of returns a document that is valid until the next call.
func (ds *documents) of(text []byte) *document {
	for i := range ds.recent {
		if bytes.Equal(ds.recent[i].text, text) {
			return &ds.recent[i]
		}
	}
	d := &ds.recent[ds.oldest]
	ds.oldest = (ds.oldest + 1) % len(ds.recent)
	d.text = append(d.text[:0], text...)
	d.children, d.depth, d.valid = filter.Children(d.children[:0], d.text)
	return d
}

func (ds *documents) isValid(text []byte) bool { return ds.of(text).valid }

// find is a faster findWithSQLite for the usual cases. The value is valid until the next call. If sure is false, SQLite may
// have another result: it reads more than strict JSON, refuses deep nesting, and writes objects and arrays without white space.
func (ds *documents) find(text []byte, steps []pathStep) (value []byte, sure bool) {
	return ds.findIn(ds.of(text), steps)
}

func (ds *documents) findIn(d *document, steps []pathStep) (value []byte, sure bool) {
	if !d.valid {
		return nil, false
	}
	children := d.children
	for i, step := range steps {
		if i > 0 {
			ds.inner, _, _ = filter.Children(ds.inner[:0], value)
			children = ds.inner
		}
		if value, sure = step.among(children); value == nil {
			return nil, sure && d.depth <= maxDepth
		}
	}
	isContainer := value[0] == '{' || value[0] == '['
	return value, !isContainer || d.depth <= maxDepth && !bytes.ContainsAny(value, " \t\r\n")
}

// pathStep leads to a member, or to an element if the name is empty.
type pathStep struct {
	quoted string // the name, with its quotation marks
	index  int
}

// among returns the value of the step's child, or nil. Of repeated names the first counts. An escaped name is left to SQLite.
func (step pathStep) among(children []filter.Child) (value []byte, sure bool) {
	if step.quoted == "" {
		if step.index < len(children) && children[step.index].Name == nil {
			return children[step.index].Value, true
		}
		return nil, true
	}
	for _, child := range children {
		if string(child.Name) == step.quoted {
			return child.Value, true
		}
		if len(child.Name) > len(step.quoted) && bytes.IndexByte(child.Name, '\\') >= 0 { // an escape is longer than its character
			return nil, false
		}
	}
	return nil, true
}

var plainStep = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^(?:\.([\pL_][\pL\d_-]*)|\[(\d{1,9})\])`) })

// plainSteps returns the steps of a path such as name or $.items[0].name. It returns nil for any other syntax.
func plainSteps(path string) (steps []pathStep) {
	rest, isFull := strings.CutPrefix(path, "$")
	if !isFull {
		rest = "." + path
	}
	for rest != "" {
		parts := plainStep().FindStringSubmatch(rest)
		if parts == nil || !isFull && parts[0] != rest {
			return nil
		}
		var step pathStep
		if parts[1] != "" {
			step.quoted = `"` + parts[1] + `"`
		} else {
			step.index, _ = strconv.Atoi(parts[2]) // it has at most nine digits
		}
		steps = append(steps, step)
		rest = rest[len(parts[0]):]
	}
	return steps
}
