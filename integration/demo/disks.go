package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/integration/workload"
)

func archiveIn(dir string) string { return filepath.Join(dir, "archive") }

// loseAllDisks deletes every data directory, and brings the cluster back from its archive.
func (d *demo) loseAllDisks(ctx context.Context, dir string) error {
	c, err := client.New(client.Config{Servers: d.cluster.URLs()})
	if err != nil {
		return err
	}
	if err := errors.Join(workload.AwaitArchive(ctx, c), c.Close()); err != nil {
		return err
	}
	if err := d.ask(ctx, [][]string{{"archive", "status"}}); err != nil {
		return err
	}
	if err := d.cluster.KillAll(); err != nil {
		return err
	}
	for _, n := range d.cluster.Nodes() {
		if err := os.RemoveAll(n.DataDir); err != nil {
			return err
		}
	}
	fmt.Println()
	d.say("SIGKILL to all three nodes, and deleted all their disks")
	lost := time.Now()
	if err := d.restore(ctx, archiveIn(dir)); err != nil {
		return err
	}
	d.say("three nodes are ready %.1fs after the loss", time.Since(lost).Seconds())
	histories, err := workload.Histories(ctx, d.cluster.Nodes())
	if err != nil {
		return err
	}
	report := d.ledger.Check(histories...)
	if !report.OK() {
		return errors.New("the restored histories do not hold:\n" + report.String())
	}
	d.say("each node has all %d acknowledged events again, and none twice", report.Acknowledged)
	return d.ask(ctx, [][]string{{"archive", "resume"}})
}

// restore fills the first node from the archive, and lets the others join it.
func (d *demo) restore(ctx context.Context, archive string) error {
	first := d.cluster.Nodes()[0]
	if err := d.cluster.Restore(ctx, first, "--archive", archive); err != nil {
		return err
	}
	d.say("restored %s with edri restore --archive; the others join it", first.Name)
	for _, n := range d.cluster.Nodes()[1:] {
		n.SetArgs(func(args []string) []string { return append(slices.Clone(args), "--join", first.URL()) })
	}
	for _, n := range d.cluster.Nodes() {
		if err := n.Start(); err != nil {
			return err
		}
		if err := n.WaitReady(ctx); err != nil {
			return err
		}
	}
	return nil
}
