package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"sync"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/managers"
)

const (
	// livePace is the time between two orders of each kind of the live load.
	livePace = 400 * time.Millisecond
	// unknownEvery is how many orders get their receipts before one becomes a dead letter.
	unknownEvery = 150
)

// keep leaves the cluster running under a small load, and serves the console until ctx ends.
func (d *demo) keep(ctx context.Context, binaries, site, dir string) (err error) {
	s, err := d.openShop(ctx, binaries, dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.close()) }()
	w, err := d.openWeb(binaries, site, dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, w.close()) }()

	var load sync.WaitGroup
	defer load.Wait()
	loading, stop := context.WithCancel(ctx)
	defer stop()
	waiter := s.client.RunWaiter()
	defer waiter.Close()
	load.Go(func() { d.tell(loading, "receipts", sendReceipts(loading, s.client)) })
	load.Go(func() {
		for n := 0; w.order(loading, fmt.Sprint("visitor ", n)) == nil && timing.Sleep(loading, livePace) == nil; n++ {
		}
	})
	load.Go(func() {
		for n := 0; timing.Sleep(loading, livePace) == nil; n++ {
			o := &placed{id: fmt.Sprint("live-", n), kind: &orderKinds[0]}
			if n%5 == 0 { // most orders are shipped
				o.kind = &orderKinds[n/5%len(orderKinds)]
			}
			load.Go(func() { d.tell(loading, "order "+o.id, o.place(loading, s.client, waiter)) })
		}
	})

	fmt.Printf("\nThe cluster keeps running, and orders keep coming. Ctrl-C stops it all.\n\n  the shop      %s\n  for commands  export EDRI_URL=%s\n\n",
		w.urls[0], join(d.cluster.URLs()))
	console := exec.CommandContext(ctx, d.cluster.Edri(), "console", "--server", join(d.cluster.URLs()))
	console.Stdout, console.Stderr = os.Stdout, os.Stderr
	if err := console.Run(); err != nil && timing.Sleep(ctx, time.Second) == nil { // Ctrl-C may reach the console first
		return fmt.Errorf("run edri console: %w", err)
	}
	return nil
}

// tell prints an error of the live load. The load goes on, since the reader may have caused it in the console.
func (d *demo) tell(ctx context.Context, what string, err error) {
	if err != nil && ctx.Err() == nil {
		d.say("%s: %v", what, err)
	}
}

// sendReceipts handles the web shop's paid orders, and gives some up, so that the console has dead letters to show.
func sendReceipts(ctx context.Context, c *client.Client) error {
	m, err := managers.New("receipts", managers.Config{Concurrency: 1, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		return err
	}
	count := 0
	managers.Handle(m, "order.paid", func(_ context.Context, order struct{ Name string }) (managers.Effects, error) {
		count++
		if count%unknownEvery == 3 {
			return managers.Effects{}, managers.Reject(fmt.Errorf("%s has no mail address", order.Name))
		}
		return managers.Emit("receipts", "receipt.sent", map[string]string{"to": order.Name}), nil
	})
	return m.Run(ctx, c)
}
