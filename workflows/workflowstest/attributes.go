package workflowstest

import (
	"encoding/json"

	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/workflows/engine"
)

// Attributes returns the search attributes of the latest run with the id, each with the Go type that it was set with.
func (c *Cluster) Attributes(id string) map[string]any {
	v := c.state.View()
	defer v.Close()
	r, err := engine.RunOf(v, id, 0)
	if err != nil {
		return nil
	}
	d, err := engine.DetailsOf(v, r.Number, false)
	if err != nil {
		panic(err) // reading the in-memory state cannot fail
	}
	if len(d.Attributes) == 0 {
		return nil
	}
	var encoded map[string]json.RawMessage
	if err := json.Unmarshal(d.Attributes, &encoded); err != nil {
		panic(err) // the cluster stores only valid JSON
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	values := make(map[string]any, len(encoded))
	for name, b := range encoded {
		value, ok := c.values[string(b)]
		if !ok {
			value, _ = lossless.Attribute(b) // b is valid, because it was decoded above
		}
		values[name] = value
	}
	return values
}

// keepValuesLocked remembers the Go values of attributes, so that Attributes can return them. The cluster itself
// stores only their JSON.
func (c *Cluster) keepValuesLocked(attributes map[string]any) {
	for _, v := range attributes {
		if b, err := json.Marshal(v); err == nil {
			c.values[string(b)] = v
		}
	}
}
