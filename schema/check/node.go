package check

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// maxLevels is how deep schemas stand in each other, references aside.
const maxLevels = 64

// node is a schema at its place in a file, with the keywords that draft 2020-12 has for it.
// Only the goroutine that parses the file changes it.
type node struct {
	written any
	parent  *node
	step    string // the JSON pointer from the parent; without a parent, the place in the file
	name    string // under its keyword: the name of a property, or an index
	index   int    // among the schemas of its source

	words  map[string]any     // the keywords that hold no schemas, except $ref
	subs   map[string][]*node // the schemas of the other keywords, in the order of their names
	steps  map[string]*node   // all schemas directly in it, definitions too, by their step
	target *node              // of $ref, once it is resolved
	draft  draft

	// constraints has the keywords that are more than notes, except $ref, in the order of their names.
	constraints []string

	source *source
	// resource is the schema for which "#" stands: the nearest one with an $id, or the outermost.
	resource *node
	base     *url.URL         // of a resource
	anchors  map[string]*node // of a resource; nil for an anchor that different schemas have
}

// place returns the JSON pointer of the schema in its file.
func (n *node) place() string { return n.source.root.step + n.pointer() }

// pointer returns the JSON pointer of the schema in its source.
func (n *node) pointer() string {
	var steps []string
	for ; n.parent != nil; n = n.parent {
		steps = append(steps, n.step)
	}
	slices.Reverse(steps)
	return strings.Join(steps, "")
}

// fault returns an error of one of the schema's keywords.
func (n *node) fault(word string, err error) error {
	return &fault{n.place() + "/" + escapePointer(word), err}
}

// keywords returns the keywords as they were written, none for true and false.
func (n *node) keywords() map[string]any {
	schema, _ := n.written.(map[string]any)
	return schema
}

// sub returns the schema of a keyword that holds one, or nil.
func (n *node) sub(word string) *node {
	if list := n.subs[word]; len(list) > 0 {
		return list[0]
	}
	return nil
}

// property returns the schema under properties with a name, or nil.
func (n *node) property(name string) *node { return n.steps["/properties/"+escapePointer(name)] }

// read checks the keywords of the schema and of all in it. It follows no reference.
func (n *node) read(level int) error {
	if level > maxLevels {
		return faultf(n.place(), "stands deeper than %d levels; give a part of it a name under schemas", maxLevels)
	}
	schema, ok := n.written.(map[string]any)
	if _, isBool := n.written.(bool); !ok && !isBool {
		return faultf(n.place(), "must be a schema: keywords with their values, or true or false")
	}
	if err := n.identify(); err != nil || len(schema) == 0 {
		return err
	}
	n.words, n.subs, n.steps = map[string]any{}, map[string][]*node{}, map[string]*node{}
	for _, word := range slices.Sorted(maps.Keys(schema)) {
		if err := n.keyword(word, schema[word]); err != nil {
			return n.fault(word, err)
		}
	}
	n.constraints = slices.AppendSeq(slices.Collect(maps.Keys(n.subs)), maps.Keys(n.words))
	n.constraints = slices.DeleteFunc(n.constraints, func(word string) bool { return keywords[word].by == byNobody })
	slices.Sort(n.constraints)
	for _, step := range slices.Sorted(maps.Keys(n.steps)) {
		if err := n.steps[step].read(level + 1); err != nil {
			return err
		}
	}
	return nil
}

// keyword checks one keyword, and notes its value or its schemas.
func (n *node) keyword(word string, v any) error {
	k, known := keywords[word]
	switch {
	case strings.HasPrefix(word, "x-"):
		n.words[word] = v
		return nil
	case !known:
		return unknownKeyword(word)
	}
	if err := n.draft.knows(k); err != nil {
		return err
	}
	if done, err := n.translate(word, v); done {
		return err
	}
	if k.holds != noSchema {
		return n.hold(word, word, v)
	}
	if err := k.check(v); err != nil {
		return err
	}
	switch {
	case k.extension || word == "$schema" || word == "$ref":
	case k.count:
		n.words[word] = json.Number(strconv.Itoa(countOf(v)))
	case word == "enum":
		list := v.([]any)
		n.words[word] = distinct(list)
	default:
		n.words[word] = v
	}
	return nil
}

// hold notes the schemas that are written under a keyword, as those of the keyword as.
func (n *node) hold(word, as string, v any) error {
	var subs []*node
	switch keywords[as].holds {
	case oneSchema:
		subs = append(subs, n.add("/"+word, "", v))
	case listOfSchemas:
		if err := isList(v); err != nil {
			return err
		}
		for i, item := range v.([]any) {
			subs = append(subs, n.add("/"+word+"/"+strconv.Itoa(i), strconv.Itoa(i), item))
		}
	case namedSchemas:
		named, ok := v.(map[string]any)
		if !ok {
			return errors.New("must have a schema for each name")
		}
		for _, name := range slices.Sorted(maps.Keys(named)) {
			subs = append(subs, n.add("/"+word+"/"+escapePointer(name), name, named[name]))
		}
	}
	if keywords[as].by != byNobody {
		n.subs[as] = subs
	}
	return nil
}

func (n *node) add(step, name string, schema any) *node {
	sub := &node{written: schema, parent: n, step: step, name: name, draft: n.draft, source: n.source, resource: n.resource}
	n.source.count++
	sub.index, n.steps[step] = n.source.count, sub
	return sub
}

// fault is a mistake at a place of a document, which is a JSON pointer.
type fault struct {
	place string
	err   error
}

func (f *fault) Error() string { return fmt.Sprintf("%s %v", f.place, f.err) }
func (f *fault) Unwrap() error { return f.err }

func faultf(place, format string, args ...any) error {
	return &fault{place, fmt.Errorf(format, args...)}
}
