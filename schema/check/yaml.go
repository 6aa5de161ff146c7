package check

import (
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v4"

	"github.com/edri-io/edri/event"
)

const (
	// MaxFileBytes is the size of the largest types file.
	MaxFileBytes = 1 << 20
	// maxFileLevels is how deep values stand in each other in a types file. Each level of
	// schemas needs two.
	maxFileLevels = 2*maxLevels + maxDataLevels
)

// document is a types file whose lines are known.
type document struct {
	name string
	line func(place string) int
}

// errorAt returns an error that names the file and the line of a place.
func (d *document) errorAt(place string, err error) error {
	return event.Errorf(event.CodeInvalid, "%s:%d: %s %v", d.name, d.line(place), cut(place, maxPointerBytes), err)
}

// located gives an error its line if it is a fault.
func (d *document) located(err error) error {
	if f, ok := errors.AsType[*fault](err); ok {
		return d.errorAt(f.place, f.err)
	}
	return err
}

// lineInYAML returns where the value at a place begins; of one that is not there, where its parent does.
func lineInYAML(root *yaml.Node, place string) int {
	at, line := root, root.Line
	for _, name := range splitPointer(place) {
		next := (*yaml.Node)(nil)
		switch at.Kind {
		case yaml.MappingNode:
			for i := 0; i+1 < len(at.Content); i += 2 {
				if at.Content[i].Value == name {
					next, line = at.Content[i+1], at.Content[i].Line
				}
			}
		case yaml.SequenceNode:
			if i, err := strconv.Atoi(name); err == nil && i < len(at.Content) {
				next, line = at.Content[i], at.Content[i].Line
			}
		}
		if next == nil {
			break
		}
		at = next
	}
	return line
}

// parseYAML returns a YAML text as the values of JSON.
func parseYAML(name string, text []byte) (*document, any, error) {
	var documents []yaml.Node
	if err := yaml.Load(text, &documents, yaml.WithAllDocuments()); err != nil {
		return nil, nil, event.Errorf(event.CodeInvalid, "%s: %s", name, strings.Join(strings.Fields(err.Error()), " "))
	}
	if len(documents) > 1 {
		return nil, nil, event.Errorf(event.CodeInvalid, "%s:%d: a second YAML document begins", name, documents[1].Line)
	}
	root := &yaml.Node{Line: 1}
	if len(documents) == 1 {
		root = &documents[0]
		if root.Kind == yaml.DocumentNode && len(root.Content) == 1 {
			root = root.Content[0]
		}
	}
	v, err := fromYAML(root, maxFileLevels)
	if err != nil {
		return nil, nil, event.Errorf(event.CodeInvalid, "%s:%v", name, err)
	}
	return &document{name, func(place string) int { return lineInYAML(root, place) }}, v, nil
}

// fromYAML returns a node as a value of JSON. Its error begins with the line.
func fromYAML(n *yaml.Node, levels int) (any, error) {
	if levels == 0 {
		return nil, fmt.Errorf("%d: values stand deeper than %d levels", n.Line, maxFileLevels)
	}
	switch n.Kind {
	case 0:
		return nil, nil
	case yaml.ScalarNode:
		v, err := fromScalar(n)
		if err != nil {
			return nil, fmt.Errorf("%d: %s %w", n.Line, quote(n.Value), err)
		}
		return v, nil
	case yaml.SequenceNode:
		list := make([]any, len(n.Content))
		for i, item := range n.Content {
			var err error
			if list[i], err = fromYAML(item, levels-1); err != nil {
				return nil, err
			}
		}
		return list, nil
	case yaml.MappingNode:
		return fromMapping(n, levels)
	}
	return nil, fmt.Errorf("%d: an alias is not supported here; give a schema a name under schemas", n.Line)
}

func fromMapping(n *yaml.Node, levels int) (any, error) {
	object := make(map[string]any, len(n.Content)/2)
	for i := 0; i+1 < len(n.Content); i += 2 {
		key := n.Content[i]
		if key.Kind != yaml.ScalarNode {
			return nil, fmt.Errorf("%d: a name must be plain text", key.Line)
		}
		if !utf8.ValidString(key.Value) {
			return nil, fmt.Errorf("%d: %s is not UTF-8", key.Line, quote(key.Value))
		}
		if _, twice := object[key.Value]; twice {
			return nil, fmt.Errorf("%d: %s stands there twice", key.Line, quote(key.Value))
		}
		v, err := fromYAML(n.Content[i+1], levels-1)
		if err != nil {
			return nil, err
		}
		object[key.Value] = v
	}
	return object, nil
}

func fromScalar(n *yaml.Node) (any, error) {
	_, isNumber := parseNumber(n.Value)
	if isNumber && n.Style == 0 {
		return json.Number(n.Value), nil // 1e400 too, which YAML takes for text
	}
	switch n.ShortTag() {
	case "!!null":
		return nil, nil
	case "!!bool":
		return strings.EqualFold(n.Value, "true"), nil
	case "!!int", "!!float":
		if isNumber {
			return json.Number(n.Value), nil
		}
		return nil, fmt.Errorf("is no number as JSON has it")
	case "!!str", "!!timestamp":
		if !utf8.ValidString(n.Value) {
			return nil, fmt.Errorf("is not UTF-8")
		}
		return n.Value, nil
	}
	return nil, fmt.Errorf("has the tag %s, which is not supported", n.ShortTag())
}
