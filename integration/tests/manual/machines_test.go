package manual_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/integration/guide"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
)

const threeMachines = "Three machines"

// The deployment commands of the page on security are typed as they stand, on hosts with their own addresses.
// Then the cluster does some work, loses a node, and is repaired and restored by the commands of
// the pages on these incidents.
func TestThreeSecureNodesWorkOnThreeMachines(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	typed := slices.Concat(harness.ChapterOf(t, securityPage, threeSecureNodes).Commands(), []string{
		"export EDRI_URL=10.0.0.1,10.0.0.2,10.0.0.3 EDRI_TLS=certs/admin",
		"until edri cluster ready; do sleep 0.2; done",
		"edri subscriptions create billing --type order.placed",
		"edri events append --type order.placed --stream order/1",
		"./bin/hello &",
		"./bin/hello world",
		"lose n3",
		"edri subscriptions consume billing --limit 1 | grep order/1",
		"./bin/hello again",
	}, incident(t, "lost-disk.md", ""), []string{
		"edri backup sunday.edri && edri backup monday.edri --since sunday.edri",
		"lose n1 && lose n2 && lose n3 && cp *.edri hosts/n1/home",
	}, incident(t, "restore.md", "Restore the cluster"))
	var commands []string
	for _, command := range typed {
		commands = append(commands, withItsActs(command)...)
	}
	harness.NewMachines(t, configWithoutArchive(t)).RunOnMachines(t, append(commands,
		"crash n1", // the nodes that joined have it all
		"edri events query --stream order/1 | grep order.placed",
		"./bin/hello all | grep 'hello, all'",
		"test $(edri workflow ls --status completed -o jsonl | wc -l) = 3",
		anonymousIsRefused,
	))
}

const anonymousIsRefused = "test $(curl -s -o /dev/null -w '%{http_code}' --cacert certs/admin/ca.crt https://10.0.0.2:7420/v1/events) = 401"

// incident returns the commands that a chapter about an incident shows, and waits for the cluster.
func incident(t *testing.T, page, title string) []string {
	t.Helper()
	blocks := harness.ChapterOf(t, "../docs/incidents/"+page, title).Blocks
	shown := slices.DeleteFunc(blocks, func(b guide.Block) bool { return b.Hidden })
	return append(onHosts(shown, harness.OnHost), "until edri cluster ready; do sleep 0.2; done")
}

// withItsActs returns a command of a page with the acts that the text around it asks for.
func withItsActs(command string) (commands []string) {
	switch {
	case strings.Contains(command, "edri certs create "):
		return []string{command, "for n in n1 n2 n3; do cp -r certs/$n hosts/$n/etc/tls; done"}
	case strings.HasPrefix(command, "edri-server run "):
		for _, host := range harness.Machines {
			commands = append(commands, harness.OnHost(host, "serve "+harness.SettingsOf(host, command)))
		}
		return commands
	case strings.Contains(command, "edri cluster status"): // it tells how things are, and does not wait for a process
		return []string{"until curl -fs --cacert certs/admin/ca.crt https://10.0.0.1:7420/livez; do sleep 0.1; done", command}
	}
	return []string{command}
}

// A cluster that lets everybody in must not be put on a network by mistake.
func TestAnOpenClusterLeavesItsMachineOnlyIfTold(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	const node = "edri-server run --node-id n1 --data-dir /var/lib/edri --tls /etc/edri/tls " +
		"--listen 10.0.0.1:7420 --raft-listen 10.0.0.1:7421 --peers n1=10.0.0.1:7421"
	harness.NewMachines(t, "").RunOnMachines(t, []string{
		"edri certs create n1=10.0.0.1 && cp -r certs/n1 hosts/n1/etc/tls",
		"export EDRI_URL=10.0.0.1 EDRI_TLS=certs/admin",
		harness.OnHost("n1", "serve "+node+" --insecure"),
		"edri events append --type t --stream s && crash n1",
		harness.OnHost("n1", node+" 2>node.log") + "; test $? = 2 && grep 'edri roles unbind anonymous admin' hosts/n1/home/node.log",
		harness.OnHost("n1", "serve "+node+" --insecure"),
		"edri roles unbind anonymous admin && crash n1", // the state on disk may still be open
		harness.OnHost("n1", "serve "+node),
		"edri events query --stream s",
	})
}

func startsWith(prefix string) func(string) bool {
	return func(s string) bool { return strings.HasPrefix(s, prefix) }
}

// onHosts returns the commands of blocks. If a block names hosts, on makes the command for each.
func onHosts(blocks []guide.Block, on func(host, command string) string) (commands []string) {
	for _, b := range blocks {
		if b.Hosts() == nil {
			commands = append(commands, b.Commands()...)
		}
		for _, host := range b.Hosts() {
			for _, command := range b.Commands() {
				commands = append(commands, on(host, command))
			}
		}
	}
	return commands
}
