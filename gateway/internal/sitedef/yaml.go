package sitedef

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/edri-io/edri/event"
)

// reader reads the values of a YAML file and notes the faults that it finds.
type reader struct {
	file   string
	faults *Faults
}

// member is a name of an object with its value.
type member struct {
	name  string
	line  int
	value *yaml.Node
}

// parse returns the value of a file, nil if there is none.
func (r reader) parse(text []byte) *yaml.Node {
	var documents []yaml.Node
	if err := yaml.Load(text, &documents, yaml.WithAllDocuments()); err != nil {
		r.refused(err)
		return nil
	}
	if len(documents) > 1 {
		r.fault(documents[1].Line, "the file must have only one YAML document")
	}
	if len(documents) == 0 {
		return nil
	}
	if n := &documents[0]; n.Kind == yaml.DocumentNode && len(n.Content) == 1 {
		return n.Content[0]
	}
	return &documents[0]
}

// members returns the members of an object in their order. If names are given, it may have no others.
func (r reader) members(n *yaml.Node, names ...string) []member {
	if n == nil || n.ShortTag() == "!!null" {
		return nil
	}
	if n.Kind != yaml.MappingNode {
		r.fault(n.Line, "expected a mapping, such as {name: value}")
		return nil
	}
	var list []member
	lines := map[string]int{}
	for i := 0; i+1 < len(n.Content); i += 2 {
		m := member{n.Content[i].Value, n.Content[i].Line, n.Content[i+1]}
		switch {
		case lines[m.name] > 0:
			r.fault(m.line, "%s appears twice, first on line %d", m.name, lines[m.name])
		case len(names) > 0 && !slices.Contains(names, m.name):
			r.fault(m.line, "%s is unknown; use one of %s", m.name, strings.Join(names, ", "))
		default:
			list = append(list, m)
		}
		lines[m.name] = m.line
	}
	return list
}

// text returns a text that is not empty.
func (r reader) text(m member) string {
	if m.value.Kind != yaml.ScalarNode || m.value.Value == "" || m.value.ShortTag() == "!!null" {
		r.fault(m.line, "%s must be a non-empty string", m.name)
		return ""
	}
	return m.value.Value
}

func (r reader) flag(m member) bool {
	if m.value.ShortTag() != "!!bool" {
		r.fault(m.line, "%s must be true or false", m.name)
		return false
	}
	return strings.EqualFold(m.value.Value, "true")
}

func (r reader) duration(m member, most time.Duration) time.Duration {
	d, err := event.ParseDuration(r.text(m))
	if err != nil || d <= 0 || d > most {
		r.fault(m.line, "%s must be a duration of at most %s, such as 2s", m.name, event.FormatDays(most))
		return 0
	}
	return d
}

// refused notes an error of the YAML parser.
func (r reader) refused(err error) {
	if at, ok := errors.AsType[*yaml.LoadError](err); ok {
		r.fault(at.Mark.Line, "%s", at.Message)
		return
	}
	r.fault(0, "%v", err)
}

func (r reader) fault(line int, format string, args ...any) {
	r.faults.add(r.file, line, format, args...)
}

// texts returns a list of texts.
func (r reader) texts(m member) (list []string) {
	if m.value.Kind != yaml.SequenceNode {
		r.fault(m.line, "%s must be a list, such as [a, b]", m.name)
		return nil
	}
	for _, n := range m.value.Content {
		list = append(list, r.text(member{m.name, n.Line, n}))
	}
	return list
}

func (r reader) count(m member, most int) int {
	n, err := strconv.Atoi(m.value.Value)
	if err != nil || n < 1 || n > most {
		r.fault(m.line, "%s must be a whole number from 1 to %d", m.name, most)
		return 0
	}
	return n
}
