package config

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/server/linkfields"
)

// linksKey has no flag and no variable.
const linksKey = "links"

// Link is an entry of the list links in the YAML file.
type Link struct {
	Name   string // in this cluster
	From   string // first or now; empty: now
	Config client.LinkConfig
}

// fields returns the keys of an entry.
func (l *Link) fields() []linkfields.Field {
	name := linkfields.Field{Name: "name", Text: func() string { return l.Name },
		Set: func(text string) error { l.Name = text; return nil }}
	from := linkfields.Field{Name: "from", Text: func() string { return l.From },
		Set: func(text string) (err error) { l.From, err = parseWord(text, "now", "first"); return err }}
	return slices.Concat([]linkfields.Field{name}, linkfields.Of(&l.Config), []linkfields.Field{from})
}

// parseLinks reads the list of links. Its errors name file and line.
func parseLinks(path string, list *yaml.Node) ([]Link, error) {
	if isNull(list) {
		return nil, nil
	}
	if list.Kind != yaml.SequenceNode {
		return nil, fmt.Errorf("%s:%d: %s is not a list", path, list.Line, linksKey)
	}
	var links []Link
	for _, n := range list.Content {
		l, err := parseLink(path, n)
		if err != nil {
			return nil, err
		}
		if i := slices.IndexFunc(links, func(other Link) bool { return other.Name == l.Name }); i >= 0 {
			return nil, fmt.Errorf("%s:%d: link %s appears twice, first at line %d", path, n.Line, l.Name, list.Content[i].Line)
		}
		links = append(links, l)
	}
	return links, nil
}

func parseLink(path string, n *yaml.Node) (l Link, err error) {
	if n.Kind != yaml.MappingNode {
		return l, fmt.Errorf("%s:%d: a link must be lines of KEY: VALUE", path, n.Line)
	}
	fields := l.fields()
	var keys []string
	for _, f := range fields {
		keys = append(keys, f.Name)
	}
	seen := make(map[string]bool)
	for i := 0; i+1 < len(n.Content); i += 2 {
		key, value := n.Content[i], n.Content[i+1]
		at := slices.Index(keys, key.Value)
		if at < 0 {
			return l, fmt.Errorf("%s:%d: unknown key %q of a link, want one of %s", path, key.Line, key.Value, strings.Join(keys, ", "))
		}
		if seen[key.Value] {
			return l, fmt.Errorf("%s:%d: %s appears twice", path, key.Line, key.Value)
		}
		seen[key.Value] = true
		text, err := scalarText(value)
		if err == nil {
			err = fields[at].Set(text)
		}
		if err != nil {
			return l, fmt.Errorf("%s:%d: %s %w", path, value.Line, key.Value, err)
		}
	}
	switch {
	case l.Name == "":
		return l, fmt.Errorf("%s:%d: a link has no name", path, n.Line)
	case len(l.Config.To) == 0:
		return l, fmt.Errorf("%s:%d: link %s needs the key to: the address of the other cluster", path, n.Line, l.Name)
	}
	return l, nil
}

// writeLinks writes the list as parseLinks reads it.
func writeLinks(out *bytes.Buffer, links []Link) error {
	if len(links) > 0 {
		out.WriteString(linksKey + ":\n")
	}
	for _, l := range links {
		indent := "- "
		for _, f := range l.fields() {
			if f.Text() == "" {
				continue
			}
			scalar, err := yamlScalar(f.Text())
			if err != nil {
				return err
			}
			fmt.Fprintf(out, "%s%s: %s\n", indent, f.Name, scalar)
			indent = "  "
		}
	}
	return nil
}
