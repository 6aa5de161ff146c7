package main

import (
	"context"
	"encoding/json"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/schema"
)

// define makes the bucket, and the subscription of a list of balances, unless they are there.
func define(ctx context.Context, c *client.Client, name string) error {
	if _, err := c.EnsureBucket(ctx, name, client.BucketConfig{}); err != nil {
		return err
	}
	return c.Subscribe(ctx, event.Subscription{
		Name: name, StreamPrefix: "account/", OrderingKey: event.OrderByStream, OnDead: event.OnDeadHold,
	}, managers.Start{First: true})
}

// project keeps the balance of each account as a key of the bucket, until ctx ends. The key is
// written in the commit that acknowledges the event, so each event counts once.
func project(ctx context.Context, c *client.Client, name string) error {
	m, err := managers.New(name, managers.Config{Existing: true, Concurrency: 16}) // define made it
	if err != nil {
		return err
	}
	track(m, c, name, depositedEuros)
	track(m, c, name, deposited)
	track(m, c, name, withdrawn)
	return m.Run(ctx, c)
}

func track[E Change](m *managers.Manager, c *client.Client, bucket string, typ schema.Notification[E]) {
	managers.HandleEvent(m, typ, func(ctx context.Context, e E) (effects managers.Effects, err error) {
		account := managers.DeliveryFrom(ctx).Stream
		balance, err := balanceOf(ctx, c, bucket, account)
		effects.Put(bucket, account, balance+e.Amount())
		return effects, err
	})
}

func balanceOf(ctx context.Context, c *client.Client, bucket, account string) (cents int, err error) {
	k, err := c.ReadKey(ctx, bucket, account)
	if event.CodeOf(err) == event.CodeNotFound {
		return 0, nil
	}
	if err == nil {
		err = json.Unmarshal(k.Value, &cents)
	}
	return cents, err
}
