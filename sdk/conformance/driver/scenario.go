package driver

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/edri-io/edri/sdk/conformance"
)

// large needs the longest form of a length in a WebSocket's frame.
var large = strings.Repeat("x", 70_000)

// scenario has the fields that sdk/conformance/README.md explains.
type scenario struct {
	Name, Workflow string
	Input          json.RawMessage
	Signals        []json.RawMessage
	Do             []action
	outcome
	Unordered  bool
	Modes      []string
	Slow       bool
	Rules      uint32
	History    []string
	AnyHistory bool
	Lost       []outcome
}

// outcome is what a run has left.
type outcome struct {
	Status string   `json:"status"`
	Result any      `json:"result,omitempty"`
	Error  *failure `json:"error,omitempty"`
	Pause  string   `json:"pause,omitempty"`
	Ledger []any    `json:"ledger,omitempty"`
	Key    any      `json:"key,omitempty"`
	Inputs int      `json:"inputs,omitempty"`
}

type failure struct {
	Type    string `json:"type"`
	Message string `json:"message"`
	Details any    `json:"details,omitempty"`
}

type action struct {
	Pause, Resume                                                  bool
	Tell, Reset, RetryScheduled, ReadOutput                        string
	SameWork, OtherWork                                            string
	Output                                                         []any
	During                                                         string
	Pass, Signal, Query, Update, Cancel, Complete, Append, Respond string
	Attributes                                                     map[string]any
	Input                                                          json.RawMessage
	Answer                                                         any
	Error                                                          string
}

// template is a scenario as JSON, with $ID and $LARGE in it.
type template struct {
	name string
	text []byte
}

// templates returns all scenarios.
func templates() (all []template, err error) {
	files, err := fs.Glob(conformance.Scenarios, "scenarios/*.yaml")
	if err != nil {
		return nil, err
	}
	for _, file := range files {
		text, err := conformance.Scenarios.ReadFile(file)
		if err != nil {
			return nil, err
		}
		var list []map[string]any
		if err := yaml.Load(text, &list); err != nil {
			return nil, fmt.Errorf("read %s: %w", file, err)
		}
		for _, s := range list {
			all = append(all, template{fmt.Sprint(s["name"]), []byte(show(s))})
		}
	}
	return all, nil
}

// fill returns the scenario for a run's id.
func (t template) fill(id string) (s scenario, err error) {
	text := strings.NewReplacer("$ID", id, "$LARGE", large).Replace(string(t.text))
	d := json.NewDecoder(strings.NewReader(text))
	d.DisallowUnknownFields()
	if err := d.Decode(&s); err != nil {
		return s, fmt.Errorf("read scenario %s: %w", t.name, err)
	}
	return s, nil
}

func (t template) isSlow() bool {
	s, _ := t.fill("") // its play reports an error
	return s.Slow
}

func (t template) isLarge() bool { return bytes.Contains(t.text, []byte("$LARGE")) }

// show returns a value as JSON, with sorted names. Equal values give equal texts.
func show(v any) string {
	text, err := json.Marshal(v)
	if err != nil {
		return err.Error()
	}
	return string(text)
}

// valueOf decodes JSON. No text is null, and a text that is not JSON stays as it is.
func valueOf(text []byte) (v any) {
	if len(text) > 0 && json.Unmarshal(text, &v) != nil {
		return string(text)
	}
	return v
}
