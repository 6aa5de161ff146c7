package config

import (
	"bytes"
	"encoding/json"
	"reflect"

	"go.yaml.in/yaml/v4"

	"github.com/edri-io/edri/event"
)

// selectionYAML begins a worker as it is written.
type selectionYAML struct {
	Name         string `yaml:"name"`
	Subscription string `yaml:"subscription"`
	Filter       string `yaml:"filter,omitempty"` // JSON
	From         string `yaml:"from,omitempty"`
}

// processYAML ends it. The fields of the subscription stand between the two.
type processYAML struct {
	Command     []string `yaml:"command,flow"`
	Env         []string `yaml:"env,flow,omitempty"`
	Dir         string   `yaml:"dir,omitempty"`
	Instances   int      `yaml:"instances,omitempty"`
	Concurrency int      `yaml:"concurrency,omitempty"`
	Timeout     string   `yaml:"timeout,omitempty"`
}

// writeWorkers writes the list as parseWorkers reads it.
func writeWorkers(out *bytes.Buffer, workers []Worker) error {
	if len(workers) == 0 {
		return nil
	}
	list := make([]*yaml.Node, len(workers))
	for i := range workers {
		var err error
		if list[i], err = workerNode(&workers[i]); err != nil {
			return err
		}
	}
	text, err := yaml.Dump(map[string][]*yaml.Node{workersKey: list}, yaml.WithLineWidth(-1))
	if err != nil {
		return err
	}
	out.Write(text)
	return nil
}

func workerNode(w *Worker) (*yaml.Node, error) {
	s, p := &w.Subscription, &w.Process
	selection := selectionYAML{Name: w.Name, Subscription: s.Name}
	if !w.Existing {
		filter, err := json.Marshal(s.Filter)
		if err != nil {
			return nil, err
		}
		selection.Filter = string(filter)
	}
	switch {
	case w.Start.First:
		selection.From = "first"
	case w.Start.Now:
		selection.From = "now"
	}
	process := processYAML{Command: p.Command, Env: p.Env, Dir: p.Dir, Instances: p.Instances, Concurrency: p.Concurrency}
	if w.Timeout > 0 {
		process.Timeout = event.FormatDuration(w.Timeout)
	}
	parts := []any{selection}
	for _, f := range s.Fields() {
		if !reflect.ValueOf(f.Value).Elem().IsZero() {
			parts = append(parts, map[string]any{f.Flag(): fieldYAML(f)})
		}
	}
	parts = append(parts, process)

	worker := &yaml.Node{Kind: yaml.MappingNode}
	for _, part := range parts {
		var node yaml.Node
		if err := node.Dump(part, yaml.WithLineWidth(-1)); err != nil {
			return nil, err
		}
		worker.Content = append(worker.Content, node.Content...)
	}
	return worker, nil
}
