package live

import (
	"fmt"
	"html/template"
	"regexp"
	"slices"
	"strings"
	"text/template/parse"
)

// Blocks are the live blocks of a template. A block is an element that names a template inside it:
//
//	<p data-live="status">{{block "status" .}}{{.order.status}}{{end}}</p>
type Blocks struct {
	page  *template.Template
	names []string
}

// FindBlocks returns the live blocks of a page. A block is rendered without the rest of the page. So it
// is an error if it does not get the page's whole data.
func FindBlocks(page *template.Template) (Blocks, error) {
	f := finder{page: page, seen: map[string]bool{}}
	f.template(page, true)
	for _, name := range f.live {
		if !slices.Contains(f.whole, name) {
			return Blocks{}, fmt.Errorf("live block %q: put {{block %q .}} into its element, outside of with and range", name, name)
		}
	}
	for _, name := range f.candidates {
		if slices.Contains(f.whole, name) {
			f.live = append(f.live, name)
		}
	}
	slices.Sort(f.live)
	return Blocks{page, slices.Compact(f.live)}, nil
}

// Any reports whether there are live blocks.
func (b Blocks) Any() bool { return len(b.names) > 0 }

// Render returns the HTML of the blocks by their names. dot is the page's data.
func (b Blocks) Render(dot any) (map[string]string, error) {
	all := map[string]string{}
	for _, name := range b.names {
		var html strings.Builder
		if err := b.page.ExecuteTemplate(&html, name, dot); err != nil {
			return nil, fmt.Errorf("render live block %q: %w", name, err)
		}
		all[name] = html.String()
	}
	return all, nil
}

var liveElement = regexp.MustCompile(`\sdata-live="([^"]+)"`)

// anyLiveElement also matches the other spellings that HTML allows, such as data-live=status. If such an attribute
// names no block, it is not an error, because it may belong to another script.
var anyLiveElement = regexp.MustCompile(`(?i)\sdata-live\s*=\s*("[^"]+"|'[^']+'|[^\s"'>]+)`)

// finder goes through a template and those that it uses.
type finder struct {
	page  *template.Template
	seen  map[string]bool
	live  []string // names in elements
	whole []string // templates that get the page's data

	candidates []string // names that anyLiveElement has matched
}

func (f *finder) template(t *template.Template, whole bool) {
	if t == nil || t.Tree == nil || f.seen[t.Name()] {
		return
	}
	f.seen[t.Name()] = true
	f.walk(t.Tree.Root, whole)
}

// walk visits a node. whole says that its dot is the page's data.
func (f *finder) walk(n parse.Node, whole bool) {
	switch n := n.(type) {
	case *parse.ListNode:
		if n != nil {
			for _, inner := range n.Nodes {
				f.walk(inner, whole)
			}
		}
	case *parse.TextNode:
		for _, found := range liveElement.FindAllSubmatch(n.Text, -1) {
			f.live = append(f.live, string(found[1]))
		}
		for _, found := range anyLiveElement.FindAllSubmatch(n.Text, -1) {
			f.candidates = append(f.candidates, strings.Trim(string(found[1]), `"'`))
		}
	case *parse.IfNode:
		f.walk(n.List, whole)
		f.walk(n.ElseList, whole)
	case *parse.WithNode:
		f.walk(n.List, false)
		f.walk(n.ElseList, whole)
	case *parse.RangeNode:
		f.walk(n.List, false)
		f.walk(n.ElseList, whole)
	case *parse.TemplateNode:
		whole = whole && n.Pipe != nil && n.Pipe.String() == "."
		if whole {
			f.whole = append(f.whole, n.Name)
		}
		f.template(f.page.Lookup(n.Name), whole)
	}
}
