package links_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/integration/nginx"
	"github.com/edri-io/edri/internal/base/slow"
)

func TestALinkWorksBehindNginx(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	nginx.Find(t)
	hq, edge := newLinked(t, "hq", 1), newLinked(t, "edge", 1)
	hq.reserve()
	edge.link("hq", harness.StartNginxOfThePage(t, hq.Nodes()[0]), bothWays+" --ask "+stockReserve)
	for range 2 {
		edge.order(3000)
		hq.order(3000)
		edge.await(func() error { _, err := edge.callStock("tea"); return err })
		harness.Must(t, hq.KillAll())
		hq.restart()
		hq.hasOrders(edge)
		edge.hasOrders(hq)
	}

	other := newLinked(t, "other", 1)
	other.do("links create hq --send order.* --to " + nginx.Proxy(t, hq.address()))
	other.awaitLink("hq", client.LinkDown, "grpc_pass")
}

// Only a follower has the file, and its cluster lets nobody in without a credential.
func TestAnyNodeDefinesTheLinksOfItsFileOrRaisesAnAlarm(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	hq, site := newLinked(t, "hq", 1), newLinked(t, "site", 3)
	site.order(10)
	site.do("roles bind anonymous reader")
	site.do("roles unbind anonymous admin")
	file := linksFile(t, "{name: hq, to: '%s', send: order.*, from: first}, {name: wrong, to: '%[1]s', send: a*b}", hq.address())
	follower := harness.NotLeader(t, site.Cluster)
	harness.Must(t, follower.Kill())
	follower.SetArgs(func(args []string) []string { return append(args, "--config", file) })
	site.restart()
	hq.hasOrders(site)
	site.await(func() error {
		status, err := follower.Status(site.ctx)
		if alarms := strings.Join(status.Alarms, "; "); err == nil && !strings.Contains(alarms, "the file's link wrong: it does not run") {
			err = fmt.Errorf("the alarms are %q", alarms)
		}
		// The role reader may not see the reason.
		if logged, _ := os.ReadFile(follower.LogPath); err == nil && !strings.Contains(string(logged), `invalid: pattern \"a*b\"`) {
			err = fmt.Errorf("the log of %s does not say why", follower.Name)
		}
		return err
	})
}

func TestALeaderWithoutTheSecretSaysSoAndGoesOnWhenItComes(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	hq, site := newLinked(t, "hq", 1), newLinked(t, "site", 3)
	token := hq.do("tokens create site")
	give := func(n *cluster.Node) {
		harness.Must(t, os.MkdirAll(filepath.Join(n.DataDir, "secrets"), 0o700))
		harness.Must(t, os.WriteFile(filepath.Join(n.DataDir, "secrets", "hq.token"), []byte(token), 0o600))
	}
	for _, n := range site.Nodes() {
		give(n)
	}
	site.link("hq", hq.address(), "--token hq.token "+bothWays)
	site.order(10)
	hq.hasOrders(site)

	first := harness.Leader(t, site.Cluster)
	rest := site.Followers(first)
	for _, n := range rest {
		harness.Must(t, os.RemoveAll(filepath.Join(n.DataDir, "secrets")))
	}
	harness.Must(t, first.Kill())
	site.awaitLink("hq", client.LinkStopped, "hq.token")
	site.order(10)
	site.awaitAlarm("hq.token")
	hq.hasExactly(site, numbersFrom(1, 10))

	for _, n := range rest {
		give(n)
	}
	hq.hasOrders(site)
	site.awaitLink("hq", client.LinkConnected, "")
}

// Each side in turn is restored to a backup from before both cursors. Its own later orders are lost
// there, and stay at the other side.
func TestALinkIsResumedAfterARestore(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for _, side := range []string{"edge", "hq"} {
		t.Run(side, func(t *testing.T) {
			t.Parallel()
			hq, edge := newLinked(t, "hq", 1), newLinked(t, "edge", 1)
			restored, other := edge, hq
			if side == "hq" {
				restored, other = hq, edge
			}
			exchange := func() {
				edge.order(100)
				hq.order(100)
				edge.hasOrders(hq)
				hq.hasOrders(edge)
			}
			edge.link("hq", hq.address(), bothWays)
			exchange()
			backup := filepath.Join(t.TempDir(), "backup.edri")
			restored.do("backup --quiet " + backup)
			exchange()

			harness.Must(t, restored.KillAll())
			harness.Must(t, os.RemoveAll(restored.Nodes()[0].DataDir))
			restoreInto(t, restored.Cluster, backup)
			restored.client = linkedOf(t, side, restored.Cluster).client
			restored.order(150) // beyond the other side's cursor
			other.order(100)
			if side == "edge" {
				edge.awaitLink("hq", client.LinkPaused, "restored")
			} else {
				edge.awaitLink("hq", client.LinkStopped, "restored")
				edge.awaitAlarm("restored")
			}
			restored.hasExactly(other, numbersFrom(1, 100))
			other.hasExactly(restored, numbersFrom(1, 200))

			edge.do("links resume hq")
			restored.hasOrders(other)
			other.hasOrders(restored, other)
			restored.hasExactly(restored, slices.Concat(numbersFrom(1, 100), numbersFrom(201, 350)))
		})
	}
}

func TestARestoredCopyBesideItsOriginalDisturbsNoLink(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	hq := newLinked(t, "hq", 1)
	file := linksFile(t, "{name: hq, to: '%s', send: order.*, receive: order.*}", hq.address())
	edge := newLinked(t, "edge", 1, "--config", file)
	edge.awaitLink("hq", client.LinkConnected, "")
	edge.order(10)
	backup := filepath.Join(t.TempDir(), "backup.edri")
	edge.do("backup --quiet " + backup)
	c := harness.Prepare(t, 1, "--config", linksFile(t, "{name: hq, to: '%s', send: order.*, rate: 1MiB}", hq.address()))
	restoreInto(t, c, backup)
	trial := linkedOf(t, "trial", c)
	trial.order(10)
	trial.await(func() error { // the node's file does not resume the link
		if l := trial.awaitLink("hq", client.LinkPaused, "restored"); l.Config.Rate == 0 {
			return errors.New("the link of the file is not defined")
		}
		return nil
	})
	trial.do("links rm hq") // a test's clean-up must not reach the original's link

	edge.order(10)
	hq.order(10)
	hq.hasOrders(edge)
	edge.hasOrders(hq)
	hq.hasExactly(trial, nil)
	trial.hasExactly(hq, nil)
}

// linksFile writes a node's file with the given entries of links.
func linksFile(t *testing.T, format string, args ...any) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "edri.yaml")
	harness.Must(t, os.WriteFile(file, fmt.Appendf(nil, "links: ["+format+"]\n", args...), 0o600))
	return file
}

// restoreInto restores a backup as the only node of a cluster, and starts it.
func restoreInto(t *testing.T, c *cluster.Cluster, backup string) {
	t.Helper()
	n := c.Nodes()[0]
	if out := harness.Edri(t, "", nil, "restore", backup, "--data-dir", n.DataDir, "--node-id", n.Name, "--raft-advertise", n.Raft, "--quiet"); out.Code != 0 {
		t.Fatalf("restore: exit code %d, %s", out.Code, out.Stderr)
	}
	ctx := harness.Within(t, time.Minute)
	harness.Must(t, c.StartAll(ctx))
	harness.Must(t, c.WaitReady(ctx))
}
