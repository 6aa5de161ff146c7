package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/cluster"
)

const (
	// saleType is the type of the events that the sites share.
	saleType = "sale.made"
	// salesPerStep is how many sales each site makes before, during and after the outage.
	salesPerStep = 500
)

// site is a cluster of one node.
type site struct {
	*cluster.Cluster
	name   string
	client *client.Client
	sales  int
}

// sites links two sites to a switch, kills the switch for a while, and counts the events at both sites.
func (d *demo) sites(ctx context.Context, binaries, dir string) (err error) {
	fmt.Println()
	var all []*site
	defer func() {
		for _, s := range all {
			err = errors.Join(err, s.client.Close(), s.Close())
		}
	}()
	for _, name := range []string{"switch", "north", "south"} {
		s, err := startSite(ctx, name, binaries, dir)
		if err != nil {
			return err
		}
		all = append(all, s)
	}
	hub, shops := all[0], all[1:]
	for _, s := range shops {
		if err := s.edri(ctx, "subscriptions", "create", "sales", "--type", saleType); err != nil {
			return err
		}
		if err := s.edri(ctx, "links", "create", "hub", "--to", join(hub.URLs()), "--as", s.name, "--share", "sale.*", "--from", "first"); err != nil {
			return err
		}
	}
	return d.loseSwitch(ctx, hub, shops[0], shops[1])
}

func startSite(ctx context.Context, name, binaries, dir string) (*site, error) {
	cfg := cluster.Config{Dir: filepath.Join(dir, name), Binaries: binaries, Nodes: 1}
	if name == "switch" {
		cfg.Command = name
	}
	if err := os.Mkdir(cfg.Dir, 0o700); err != nil {
		return nil, err
	}
	c, err := cluster.Start(ctx, cfg)
	if err != nil {
		return nil, err
	}
	k, err := client.New(client.Config{Servers: c.URLs()})
	if err != nil {
		return nil, errors.Join(err, c.Close())
	}
	if err := c.WaitReady(ctx); err != nil {
		return nil, errors.Join(err, k.Close(), c.Close())
	}
	return &site{Cluster: c, name: name, client: k}, nil
}

func (d *demo) loseSwitch(ctx context.Context, hub, north, south *site) error {
	sell := func() error { return errors.Join(north.sell(ctx), south.sell(ctx)) }
	if err := errors.Join(sell(), north.await(ctx, south), south.await(ctx, north)); err != nil {
		return err
	}
	d.say("each site has made %d sales, and has the sales of the other", north.sales)
	if err := errors.Join(hub.KillAll(), sell()); err != nil {
		return err
	}
	d.say("SIGKILL to the switch; the sites went on to %d sales each", north.sales)
	if err := errors.Join(north.edri(ctx, "links", "ls"), hub.StartAll(ctx)); err != nil {
		return err
	}
	d.say("restarted the switch")
	if err := errors.Join(sell(), north.await(ctx, south), south.await(ctx, north)); err != nil {
		return err
	}
	d.say("each site has the %d sales of the other, once and in order", north.sales)
	return hub.edri(ctx, "links", "graph")
}

// edri prints and runs a command at the site.
func (s *site) edri(ctx context.Context, args ...string) error {
	fmt.Printf("%s$ edri %s\n", s.name, strings.Join(args, " "))
	out, err := exec.CommandContext(ctx, s.Edri(), append([]string{"--server", join(s.URLs())}, args...)...).CombinedOutput()
	for line := range strings.Lines(string(out)) {
		fmt.Print("  ", shorten(strings.TrimRight(line, "\n")), "\n")
	}
	if err != nil {
		return fmt.Errorf("run edri %s: %w", strings.Join(args, " "), err)
	}
	return nil
}

// sell appends the next sales. Their ids count from 1.
func (s *site) sell(ctx context.Context) error {
	for range salesPerStep {
		s.sales++
		sale := event.Event{ID: strconv.Itoa(s.sales), Source: "/" + s.name, Type: saleType}
		if _, err := s.client.Append(ctx, "sales/"+s.name, event.ExpectAny, sale); err != nil {
			return err
		}
	}
	return nil
}

// await waits until the site has the sales of another. It fails if one is missing, doubled or out of order.
func (s *site) await(ctx context.Context, other *site) error {
	seen := 0
	for e, err := range s.client.Tail(ctx, client.Query{Stream: "sales/" + other.name, From: 1, Limit: uint64(other.sales)}) {
		if err != nil {
			return fmt.Errorf("wait for the sales of %s at %s: %w", other.name, s.name, err)
		}
		seen++
		if e.ID != strconv.Itoa(seen) {
			return fmt.Errorf("%s has sale %s of %s, want %d", s.name, e.ID, other.name, seen)
		}
	}
	return nil
}
