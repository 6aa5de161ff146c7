package config

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
)

// workerFields are the keys of a worker in the file, besides the fields of its subscription,
// each with the function that reads its value.
var workerFields = map[string]func(*Worker, *yaml.Node) error{
	"name":         textOf(func(w *Worker) *string { return &w.Name }),
	"subscription": textOf(func(w *Worker) *string { return &w.Subscription.Name }),
	"filter": func(w *Worker, n *yaml.Node) (err error) {
		w.Subscription.Filter, err = parseFilterNode(n)
		w.Existing = false
		return err
	},
	"from": func(w *Worker, n *yaml.Node) error {
		text, err := plainText(n)
		if err == nil && text != "first" && text != "now" {
			return fmt.Errorf("%q: must be first or now", text)
		}
		w.Start = managers.Start{First: text == "first", Now: text == "now"}
		return err
	},
	"command": func(w *Worker, n *yaml.Node) (err error) {
		if w.Process.Command, err = listOf(n); err == nil && len(w.Process.Command) > 0 {
			w.Process.Command[0], err = parsePath(w.Process.Command[0])
		}
		return err
	},
	"env": func(w *Worker, n *yaml.Node) (err error) {
		w.Process.Env, err = listOf(n)
		return err
	},
	"dir": func(w *Worker, n *yaml.Node) error {
		text, err := plainText(n)
		if err != nil {
			return err
		}
		w.Process.Dir, err = parsePath(text)
		return err
	},
	"instances":   countOf(256, func(w *Worker, n int64) { w.Process.Instances = int(n) }),
	"concurrency": countOf(10_000, func(w *Worker, n int64) { w.Process.Concurrency = int(n) }),
	"timeout":     durationOf(time.Millisecond, 24*time.Hour, func(w *Worker) *time.Duration { return &w.Timeout }),
}

// parseWorkers reads the list of workers. Its errors name file and line.
func parseWorkers(path string, list *yaml.Node) ([]Worker, error) {
	if isNull(list) {
		return nil, nil
	}
	if list.Kind != yaml.SequenceNode {
		return nil, fmt.Errorf("%s:%d: %s is not a list", path, list.Line, workersKey)
	}
	lines := make(map[string]int) // by name
	var workers []Worker
	for _, n := range list.Content {
		w, err := parseWorker(path, n)
		if err != nil {
			return nil, err
		}
		if first, ok := lines[w.Name]; ok {
			return nil, fmt.Errorf("%s:%d: worker %s appears twice, first at line %d", path, n.Line, w.Name, first)
		}
		lines[w.Name] = n.Line
		workers = append(workers, w)
	}
	return workers, nil
}

func parseWorker(path string, n *yaml.Node) (Worker, error) {
	w := Worker{Existing: true}
	if n.Kind != yaml.MappingNode {
		return w, fmt.Errorf("%s:%d: a worker must be lines of KEY: VALUE", path, n.Line)
	}
	seen := make(map[string]bool)
	for i := 0; i+1 < len(n.Content); i += 2 {
		key, value := n.Content[i], n.Content[i+1]
		set := w.field(key.Value)
		if set == nil {
			return w, fmt.Errorf("%s:%d: unknown key %q of a worker, want one of %s", path, key.Line, key.Value,
				strings.Join(workerKeys(), ", "))
		}
		if seen[key.Value] {
			return w, fmt.Errorf("%s:%d: %s appears twice", path, key.Line, key.Value)
		}
		seen[key.Value] = true
		if err := set(value); err != nil {
			return w, fmt.Errorf("%s:%d: %s %w", path, value.Line, key.Value, err)
		}
	}
	switch {
	case w.Name == "":
		return w, fmt.Errorf("%s:%d: a worker has no name", path, n.Line)
	case w.Existing && seen["from"]:
		return w, fmt.Errorf("%s:%d: worker %s: without a filter its subscription is not created; add a filter or remove from", path, n.Line, w.Name)
	}
	for _, f := range w.Subscription.Fields() {
		if key := f.Flag(); w.Existing && seen[key] {
			return w, fmt.Errorf("%s:%d: worker %s: without a filter its subscription is not changed; add a filter or remove %s", path, n.Line, w.Name, key)
		}
	}
	w.Subscription.Name = cmp.Or(w.Subscription.Name, w.Name)
	if _, err := w.Manager("", nil); err != nil {
		return w, fmt.Errorf("%s:%d: %w", path, n.Line, err)
	}
	return w, nil
}

// field returns the function that reads the value of a key, nil for an unknown key.
func (w *Worker) field(key string) func(*yaml.Node) error {
	if set := workerFields[key]; set != nil {
		return func(n *yaml.Node) error { return set(w, n) }
	}
	for _, f := range w.Subscription.Fields() {
		if f.Flag() == key {
			return func(n *yaml.Node) error { return parseField(f, n) }
		}
	}
	return nil
}

// workerKeys returns all keys of a worker, sorted.
func workerKeys() []string {
	keys := slices.Collect(maps.Keys(workerFields))
	for _, f := range new(event.Subscription).Fields() {
		keys = append(keys, f.Flag())
	}
	slices.Sort(keys)
	return keys
}

func textOf(field func(*Worker) *string) func(*Worker, *yaml.Node) error {
	return func(w *Worker, n *yaml.Node) (err error) {
		*field(w), err = plainText(n)
		return err
	}
}

func countOf(most int64, set func(*Worker, int64)) func(*Worker, *yaml.Node) error {
	return func(w *Worker, n *yaml.Node) error {
		text, err := plainText(n)
		if err != nil {
			return err
		}
		count, err := parseCount(text, 1, most)
		set(w, count)
		return err
	}
}

func durationOf(least, most time.Duration, field func(*Worker) *time.Duration) func(*Worker, *yaml.Node) error {
	return func(w *Worker, n *yaml.Node) error {
		text, err := plainText(n)
		if err != nil {
			return err
		}
		*field(w), err = parseDuration(text, least, most)
		return err
	}
}

func plainText(n *yaml.Node) (string, error) {
	switch {
	case isNull(n) || n.Kind == yaml.ScalarNode && n.Value == "":
		return "", errNoValue
	case n.Kind != yaml.ScalarNode:
		return "", fmt.Errorf("is not a plain value")
	}
	return n.Value, nil
}

func listOf(n *yaml.Node) ([]string, error) {
	if n.Kind != yaml.SequenceNode {
		return nil, fmt.Errorf("is not a list")
	}
	var list []string
	for _, item := range n.Content {
		if item.Kind != yaml.ScalarNode || isNull(item) {
			return nil, fmt.Errorf("must be a list of plain values")
		}
		list = append(list, item.Value)
	}
	return list, nil
}

// parseFilterNode reads a filter that is written in YAML, or as a text of JSON.
func parseFilterNode(n *yaml.Node) (event.Filter, error) {
	if n.Kind == yaml.ScalarNode && !isNull(n) {
		return event.ParseFilter([]byte(n.Value))
	}
	text, err := jsonOf(n)
	if err != nil {
		return event.Filter{}, err
	}
	return event.ParseFilter(text)
}

// jsonOf returns the JSON of a node, whose plain values are all strings.
func jsonOf(n *yaml.Node) ([]byte, error) {
	var parts [][]byte
	switch {
	case n.Kind == yaml.ScalarNode && !isNull(n):
		return json.Marshal(n.Value)
	case n.Kind != yaml.MappingNode && n.Kind != yaml.SequenceNode:
		return nil, fmt.Errorf("has no value, or an alias, which is not supported here")
	}
	for i, child := range n.Content {
		part, err := jsonOf(child)
		if err != nil {
			return nil, err
		}
		if n.Kind == yaml.MappingNode && i%2 == 1 {
			last := len(parts) - 1
			parts[last] = slices.Concat(parts[last], []byte{':'}, part)
			continue
		}
		parts = append(parts, part)
	}
	brackets := "{}"
	if n.Kind == yaml.SequenceNode {
		brackets = "[]"
	}
	return slices.Concat([]byte{brackets[0]}, bytes.Join(parts, []byte{','}), []byte{brackets[1]}), nil
}
