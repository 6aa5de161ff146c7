package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
)

const joinedOrders = 100_000

// join compares joins on a field of the data with one scan of the same events. Nine of ten orders have a payment.
func (b *bench) join(ctx context.Context) (err error) {
	h := &historyBench{bench: b}
	h.shop, err = b.another(ctx, "join")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, h.shop.Close()) }()
	if err := h.fillOrdersAndPayments(ctx); err != nil {
		return err
	}
	joins := [][2]string{
		{"left join", `select count(*) from events o left join events p on p.type = 'paid' and p.data->>'order' = o.data->>'order'
			where o.type = 'placed' and p.position is null`},
		{"not exists", `select count(*) from events o where type = 'placed'
			and not exists (select 1 from events p where p.type = 'paid' and p.data->>'order' = o.data->>'order')`},
		{"join of subqueries", `select count(*) from (select data->>'order' n from events where type = 'placed') o
			left join (select data->>'order' n from events where type = 'paid') p on p.n = o.n where p.n is null`},
	}
	ways := []func() (answer, error){h.asking(ctx, h.command("sql", "select sum(data->>'order') from events"))}
	for _, join := range joins {
		ways = append(ways, h.asking(ctx, h.command("sql", join[1])))
	}
	answers, err := h.inTurn(ways...)
	if err != nil {
		return err
	}
	scan := answers[0]
	for i, a := range answers[1:] {
		if want := fmt.Sprint("\n", joinedOrders/10); !strings.HasSuffix(a.text, want) {
			return fmt.Errorf("%s: got %q, want %q", joins[i][0], a.text, want)
		}
		what := "100,000 orders and their payments, " + joins[i][0] + " ÷ one scan"
		atMost(5, what, "processor s", a.processor, scan.processor)
		atMost(5, what, "s", a.seconds, scan.seconds)
		fmt.Printf("%s: %.0f MiB, and %.0f MiB for the scan\n", joins[i][0], a.mebibytes, scan.mebibytes)
	}
	return nil
}

func (h *historyBench) fillOrdersAndPayments(ctx context.Context) error {
	c, err := client.New(client.Config{Servers: h.shop.URLs()})
	if err != nil {
		return err
	}
	defer c.Close()
	const perCommit = 500
	return eachBy(orderFillers, joinedOrders/perCommit, func(n int64) error {
		var ops []client.Op
		add := func(kind string, order int) {
			ops = append(ops, client.AppendOp(kind, event.ExpectAny, event.Event{
				Source: "/shop", Type: kind, DataContentType: "application/json", Data: fmt.Appendf(nil, `{"order":%d,"total":%d}`, order, order%20_000),
			}))
		}
		for i := range perCommit {
			order := int(n)*perCommit + i
			add("placed", order)
			if order%10 != 0 {
				add("paid", order)
			}
		}
		_, err := c.Commit(ctx, ops...)
		return err
	})
}
