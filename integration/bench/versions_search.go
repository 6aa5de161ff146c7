package main

import (
	"bytes"
	"context"
	"fmt"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/integration/cluster"
)

const searchedEvents = 300_000

// searches are commands that read all placed orders, and that every version answers alike.
var searches = map[string][]string{
	"where, equal strings":   whereCommand(`data.customer = "c-17"`),
	"where, ordered strings": whereCommand(`data.customer > "c-9998"`),
	"where, numbers":         whereCommand(`data.total > 72000`),
	"where, an array":        whereCommand(`data.items[*].price < 105`),
	"SQL, sums by group":     {"sql", "select data->>'country', sum(data->>'total') from events where type = 'order.placed' group by 1"},
}

func whereCommand(condition string) []string {
	return []string{"events", "query", "--type", "order.placed", "-o", "jsonl", "--where", condition}
}

// searchTrials returns a trial for each search. The first trial on a cluster stores the orders.
func (b *bench) searchTrials() (trials []trial) {
	filled := map[*cluster.Cluster]bool{}
	for name, command := range searches {
		trials = append(trials, func(ctx context.Context, c contender, found rates) error {
			if !filled[c.cluster] {
				if err := b.storeOrders(ctx, c.cluster); err != nil {
					return err
				}
				filled[c.cluster] = true
			}
			var out bytes.Buffer
			began := time.Now()
			if err := edri(ctx, c.cluster, &out, command...); err != nil {
				return err
			}
			if out.Len() == 0 {
				return fmt.Errorf("the search %q found nothing", name)
			}
			found["searches, "+name] = 1 / time.Since(began).Seconds()
			return nil
		})
	}
	return trials
}

func (b *bench) storeOrders(ctx context.Context, c *cluster.Cluster) error {
	caller, err := client.New(client.Config{Servers: c.URLs(), AllowOlderNodes: true})
	if err != nil {
		return err
	}
	defer caller.Close()
	h := &historyBench{bench: b, shop: c, client: caller}
	return h.fillShop(ctx, searchedEvents)
}
