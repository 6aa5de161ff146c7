package manual_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
)

// Three machines get the page's configuration and commands. One of them loses its data disk. Later all three are
// replaced by empty machines, which get only the saved secrets and the archive.
func TestTheProductionClusterIsRestoredFromItsArchiveAndSecrets(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	typed := func(title string) []string {
		return onHosts(harness.ChapterOf(t, productionPage, title).Blocks, harness.OnHost)
	}
	setUp, restore := typed(threeMachines), typed("Restore after losing all disks")
	install := slices.IndexFunc(setUp, startsWith("on n1 'install "))
	start := slices.IndexFunc(setUp, startsWith("on n1 'systemctl "))
	disaster := slices.IndexFunc(restore, startsWith("on n1 'edri restore "))
	if install < 0 || start < install || disaster < 0 {
		t.Fatal("the page has other commands than this test expects")
	}
	installSecrets := slices.Concat([]string{
		"for n in n1 n2 n3; do cp -r certs/$n hosts/$n/home/tls && cp backup.key hosts/$n/home; done",
	}, setUp[install:start])
	const (
		allReady = "until edri cluster ready && [ $(edri cluster status | grep -c '^n.* yes  ') = 3 ]; do sleep 0.2; done"
		order    = "edri events append --tls trust --token-file shop.token --type order.placed --stream order/1 --data "
		read     = "edri events query --tls trust --token-file ann.token --stream order/1 --consistency linearizable"
	)
	commands := slices.Concat(setUp[:install], installSecrets, setUp[start:len(setUp)-1], withItsActs(setUp[len(setUp)-1]),
		typed("Check the backup"), typed("Create tokens"),
		[]string{order + "first-order", anonymousIsRefused, "lose n3"},
		incident(t, "lost-disk.md", ""), // the secrets have survived
		[]string{
			allReady,
			"grep -rq first-order hosts/n1/lib && grep -q AGE-SECRET-KEY backup.key",
			"! grep -rlF -e AGE-SECRET-KEY -e 'PRIVATE KEY' -f shop.token -f ann.token hosts/*/lib /mnt/backup",
			order + "last-order", // only the stop takes it to the archive in time
		},
		restore[:disaster],
		[]string{
			"! grep -rl -e first-order -e last-order hosts/*/lib /mnt/backup",
			"cp hosts/n1/etc/edri.yaml n1.yaml && cp hosts/n2/etc/edri.yaml n2.yaml && cp hosts/n3/etc/edri.yaml n3.yaml",
			"rm -r hosts/*/{etc,lib,home}/* && for n in n1 n2 n3; do mv $n.yaml hosts/$n/etc/edri.yaml; done",
			"! edri restore --archive /mnt/backup/edri --data-dir without-key",
		},
		installSecrets, restore[disaster:],
		[]string{
			read + " | grep first-order", read + " | grep last-order", anonymousIsRefused,
			allReady,
			"until edri archive status | grep '^state  *writing'; do sleep 0.2; done",
			"mv /mnt/backup/edri /mnt/backup/unmounted", order + "stranded-order",
		},
		leaderLast([]string{harness.OnHost("n1", "systemctl stop edri"), harness.OnHost("n2", "systemctl stop edri"), harness.OnHost("n3", "systemctl stop edri")}),
		[]string{"on $leader 'systemctl is-failed edri'"},
	)
	inOwnMount := strings.NewReplacer("/mnt/backup", "/run/backup") // testdata/machines.sh mounts /run for all hosts
	for i := range commands {
		commands[i] = inOwnMount.Replace(commands[i])
	}
	harness.NewMachines(t, inOwnMount.Replace(productionConfig(t))).RunOnMachines(t, commands)
}

// leaderLast takes commands that the function on has made, and puts those of the leader after all others.
func leaderLast(commands []string) []string {
	followers := []string{`until leader=$(edri cluster status | awk -F. '/ leader /{print $1}' | grep -x 'n.'); do sleep 0.2; done`}
	var leader []string
	for _, command := range commands {
		host := strings.Fields(command)[1]
		followers = append(followers, "[ $leader = "+host+" ] || "+command)
		leader = append(leader, "[ $leader != "+host+" ] || "+command)
	}
	return append(followers, leader...)
}
