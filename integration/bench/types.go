package main

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/integration/cluster"
)

// registered describes the events of the command line's bench.
const registered = `
set: bench
types:
  bench.append:
    data:
      type: object
      required: [customer, items]
      properties:
        customer: {type: string, minLength: 1}
        total: {type: integer, minimum: 0}
        currency: {enum: [EUR, USD]}
        note: {type: string}
        items:
          type: array
          minItems: 1
          items:
            type: object
            required: [sku]
            properties: {sku: {type: string}, count: {type: integer, minimum: 1}}
`

// types compares a cluster that checks the events of appends by their type with one that does not. They
// are measured in turn.
func (b *bench) types(ctx context.Context) (err error) {
	dir := filepath.Join(b.dir, "types")
	if err := os.Mkdir(dir, 0o700); err != nil {
		return err
	}
	checked, err := cluster.Start(ctx, cluster.Config{Dir: dir, Binaries: b.binaries})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, checked.Close()) }()
	if err := checked.WaitReady(ctx); err != nil {
		return err
	}
	c, err := client.New(client.Config{Servers: checked.URLs()})
	if err != nil {
		return err
	}
	defer c.Close()
	if _, err := c.ApplyTypes(ctx, []byte(registered), client.ApplyTypesOptions{Name: "bench"}); err != nil {
		return err
	}
	return b.compareRates(ctx, [2]contender{{cluster: b.cluster}, {cluster: checked}}, []trial{b.appendRates})
}
