package scale

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
)

// orderType accepts an order, and the lists of orders that Python and TypeScript send.
const orderType = `{"data": {"type": ["object", "array"], "required": ["total"], "items": {"required": ["total"]}, "properties": {
	"customer": {"type": "string", "pattern": "^c-"}, "total": {"type": "integer", "minimum": 0}, "currency": {"enum": ["EUR", "USD"]},
	"items": {"type": "array", "items": {"required": ["sku", "count"], "properties": {"sku": {"type": "string"}, "count": {"type": "integer"}}}}}}}`

// writeTypes writes a set that has the job's name, and a type for each item.
func (j Job) writeTypes(context.Context) error {
	types := object{}
	for i := range j.N {
		types[fmt.Sprint(j.Name, ".t", i)] = json.RawMessage(orderType)
	}
	file, err := json.Marshal(object{"set": j.Name, "types": types})
	return errors.Join(err, os.WriteFile(j.File+".json", file, 0o600))
}

func (j Job) applyTypes(ctx context.Context) (int, error) {
	file, err := os.ReadFile(j.File + ".json")
	if err != nil {
		return 0, err
	}
	added, err := j.Client.ApplyTypes(ctx, file, client.ApplyTypesOptions{})
	return len(added), err
}

// fillTypes registers the items in sets of 100, and the type bench.order.
func (j Job) fillTypes(ctx context.Context) error {
	set := j
	set.N = 100
	for i := range j.N / set.N {
		set.Name = fmt.Sprint(j.Name, "-", i)
		if err := errors.Join(set.writeTypes(ctx), errorOf(set.applyTypes(ctx))); err != nil {
			return err
		}
	}
	file := `{"set": "bench", "types": {"bench.order": ` + orderType + `}}`
	if _, err := j.Client.ApplyTypes(ctx, []byte(file), client.ApplyTypesOptions{}); err != nil {
		return err
	}
	empty := order("bench.order")
	empty.Data = []byte("{}")
	if _, err := j.Client.Append(ctx, j.Name, event.ExpectAny, empty); err == nil {
		return errors.New("the node accepts an order without a total")
	}
	return nil
}

func (j Job) listTypes(ctx context.Context) (int, error) {
	types, _, err := j.Client.EventTypes(ctx)
	return len(types), err
}
